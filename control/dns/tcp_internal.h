#ifndef CONTROL_DNS_TCP_INTERNAL_H
#define CONTROL_DNS_TCP_INTERNAL_H

#include <stdbool.h>

#include "control/dns/dns_tcp.h"
#include "control/dns/resolver.h"
#include "control/wire/socket/listener.h"
#include "dataplane/runtime/runtime.h"
#include "dataplane/runtime/runtime_capture.h"

#define TCP_PREFIX      2u /* RFC 1035, 4.2.2: the length before each message */
#define TCP_MESSAGE_MAX 65535u
#define TCP_INPUT_SMALL 2048u        /* larger queries get a buffer of their own */
#define TCP_OUTPUT_MAX  (256u << 10) /* unread bytes at which a client is not read from */
#define TCP_JOBS_MAX    64u          /* a client's outstanding jobs */

/* A client, in a list sorted by the time of the last complete query. */
struct tcp_connection {
        uv_tcp_t handle;
        struct dns_tcp *tcp;
        struct tcp_connection *older, *newer;
        uint64_t deadline_ms;
        struct flat_address client;
        struct capture_flow flow;
        uint8_t *input; /* points to small, or is allocated */
        uint32_t input_capacity;
        uint32_t input_length;
        bool reading;
        bool ending; /* the client has closed its side: close after the last answer */
        bool closing;
        struct tcp_job *jobs; /* with the resolver */
        unsigned job_count;
        uint8_t small[TCP_INPUT_SMALL];
};

struct dns_tcp {
        uv_loop_t *loop;
        struct dns_resolver *resolver;
        struct runtime *runtime; /* whose guard applies; may be NULL */
        struct listener *listeners;
        uv_timer_t timer;
        unsigned handle_count; /* open ones; the last one's end frees this */
        unsigned connection_limit;
        unsigned idle_timeout_ms;
        size_t unsent_limit;
        size_t unsent; /* bytes of all clients' unread answers */
        unsigned connection_count;
        struct tcp_connection *oldest, *newest;
        bool stopping;
        struct dns_tcp_stats stats;
        /* Queries of one burst, answered in place. */
        uint8_t scratch[SVC_BURST_MAX][TCP_PREFIX + TCP_MESSAGE_MAX];
};

/** Take a client from the listener. @arg  the server. */
void tcp_connection_accept(void *arg, int take_fd, const struct sockaddr_storage *peer);

/** Close a connection; the loop's next turn frees it. */
void tcp_connection_close(struct tcp_connection *connection);

/**
 * Hand a copy of a job to the resolver. Its answer is sent when it comes, whatever the order.
 * @take_kept  of capture_keep_tcp().
 * returns  0, or a negative error that ends the connection.
 */
int tcp_connection_resolve(struct tcp_connection *connection, const struct dns_job *begun,
                           const struct guard_ticket *ticket, struct capture_record *take_kept);

/** Drop the answers of outstanding jobs. */
void tcp_connection_forget_jobs(struct tcp_connection *connection);

/** Send an answer. @answer  with TCP_PREFIX writable bytes before it. returns  as uv_write. */
int tcp_connection_send(struct tcp_connection *connection, struct dns_message *answer,
                        const struct guard_ticket *ticket);

/** Go on reading, or close, after a job has ended. */
void tcp_connection_continue(struct tcp_connection *connection);

/** Count a closed handle; the last one frees the server. */
void tcp_release_handle(struct dns_tcp *tcp);

#endif
