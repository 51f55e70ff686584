#ifndef CONTROL_DNS_DNS_TCP_H
#define CONTROL_DNS_DNS_TCP_H

/**
 * DNS over TCP on the control thread's loop (RFC 7766), with pipelining and limits on connections,
 * memory and time.
 *
 * A connection is closed after idle_timeout_ms without a complete query. At connection_limit the
 * one idle longest makes room for a new one. A client that does not read its answers is not read
 * from; when all clients' unread answers reach unsent_limit, the client whose answer no longer fits
 * is closed.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <uv.h>

struct dns_resolver;
struct dns_tcp;
struct runtime;

struct dns_tcp_config {
        const struct sockaddr_storage *addresses; /* port 0 takes a free one */
        size_t address_count;
        unsigned connection_limit;     /* 0: 1024 */
        unsigned idle_timeout_ms;      /* 0: 10000 */
        struct dns_resolver *resolver; /* borrowed until dns_tcp_stop */
        size_t unsent_limit;           /* bytes of all clients' unread answers; 0: 64 MiB */
};

struct dns_tcp_stats {
        uint64_t accepted;
        uint64_t evicted;   /* closed to make room */
        uint64_t overrun;   /* closed at unsent_limit */
        uint64_t timed_out; /* closed after idle_timeout_ms */
        uint64_t received;  /* queries */
        uint64_t answered;
        uint64_t dropped; /* queries without an answer, which ends their connection */
};

/**
 * Listen and serve.
 * @error   on failure one line for the operator.
 * returns  0 or a negative errno.
 * context  the control thread.
 */
int dns_tcp_start(uv_loop_t *loop, const struct dns_tcp_config *config, struct dns_tcp **out,
                  char *error, size_t error_size);

/** Put a runtime's guard in front of all queries. @runtime  borrowed until dns_tcp_stop. */
void dns_tcp_guard(struct dns_tcp *tcp, struct runtime *runtime);

/** Close everything; the loop's next turns free it. NULL is allowed. */
void dns_tcp_stop(struct dns_tcp *take_tcp);

/** Port of the i-th address, in host order. */
uint16_t dns_tcp_port(const struct dns_tcp *tcp, size_t i);

/** Connections open now. */
unsigned dns_tcp_connections(const struct dns_tcp *tcp);

/** Counters since the start. */
void dns_tcp_stats(const struct dns_tcp *tcp, struct dns_tcp_stats *out);

/** Accept no more. returns  whether all clients have gone. */
bool dns_tcp_drain(struct dns_tcp *tcp);

#endif
