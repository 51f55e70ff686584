#ifndef CONTROL_WIRE_GRPC_GRPC_SERVER_H
#define CONTROL_WIRE_GRPC_GRPC_SERVER_H

/**
 * Connections that carry gRPC: those of the server port that begin with DEMUX_GRPC, or a
 * listener's.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/base/log/log.h"
#include "control/wire/grpc/grpc_call.h"
#include "control/wire/server_port/demux.h"

struct grpc_server;
struct tls_context;

struct grpc_server_options {
        uv_loop_t *loop;                   /* borrowed, as all below */
        struct demux *demux;               /* outlives it; may be NULL */
        struct tls_context *tls;           /* for grpc_server_accept_tls() */
        const struct log *log;             /* may be NULL */
        const struct grpc_method *methods; /* with their owners */
        size_t method_count;
        unsigned connections_max;     /* in all, shared as grpc_source.h says; 0: 8192 */
        unsigned per_source_max;      /* connections of one address; 0: 100 */
        unsigned keepalive_s;         /* of silence before TCP probes a connection; 0: 60 */
        unsigned keepalive_timeout_s; /* for an answer to its probes; 0: the system's */
        uint64_t patience_ms; /* for HTTP/2 to begin, a request to end, bytes to go; 0: 60000 */
        /* Asked before each call. returns  NULL, or why it is over a limit. May be NULL. */
        const char *(*limit)(void *limit_arg, const char *path, const char *source,
                             const char *token);
        void *limit_arg;
};

/** Create it and take its byte from the demux. returns  0 or -ENOMEM. */
int grpc_server_create(const struct grpc_server_options *options, struct grpc_server **out);

/** Serve a connection; a demux_accept_fn. @arg  the server. */
void grpc_server_accept(void *arg, uv_tcp_t *take_connection, const char *peer);
/** Likewise, after a handshake on the terms of tls.grpc. */
void grpc_server_accept_tls(void *arg, uv_tcp_t *take_connection, const char *peer);

struct grpc_server_stats {
        uint64_t connections; /* taken, since the start */
        uint64_t refused;     /* over a limit */
        uint64_t broken;      /* ended for bad bytes, or for not reading */
        unsigned connections_open;
        unsigned calls_open;
};

/** Counters since the start, and open connections and calls. */
void grpc_server_stats(const struct grpc_server *server, struct grpc_server_stats *out);

/**
 * Unregister from the demux and end every connection; the loop's next turns free them. Open calls
 * are cancelled before return. NULL is allowed and does nothing.
 */
void grpc_server_destroy(struct grpc_server *take_server);

/** Change the option, for new connections. */
void grpc_server_set_source_max(struct grpc_server *server, unsigned per_source_max);

/** As tls_terms.timeout_ms, for new connections. */
void grpc_server_set_handshake_timeout(struct grpc_server *server, uint64_t timeout_ms);

#endif
