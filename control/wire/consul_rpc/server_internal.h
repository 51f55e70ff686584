#ifndef LICTOR_WIRE_CONSUL_RPC_SERVER_INTERNAL_H
#define LICTOR_WIRE_CONSUL_RPC_SERVER_INTERNAL_H

#include <sys/queue.h>

#include "control/base/bytes/byte_chain.h"
#include "control/base/turns/turn_queue.h"
#include "control/wire/consul_rpc/rpc_codec.h"
#include "control/wire/consul_rpc/rpc_methods.h"
#include "control/wire/consul_rpc/server.h"
#include "control/wire/socket/connection.h"
#include "control/wire/yamux/yamux.h"
#include "lictor/address.h"

struct consul_connection;
struct call_stream;

LIST_HEAD(rpc_calls, rpc_call);
LIST_HEAD(call_streams, call_stream);
TAILQ_HEAD(call_stream_queue, call_stream);
LIST_HEAD(consul_links, consul_connection);

struct rpc_call {
        LIST_ENTRY(rpc_call) entry; /* of the stream's */
        struct call_stream *stream;
        void (*cancel)(void *arg, struct rpc_call *call);
        void *cancel_arg;
        struct pack_slice args; /* until serve returns */
        uint64_t seq;
        uint32_t method_length;
        uint8_t method[];
};

/* A stream of calls: one of a session's, or a whole connection. */
struct call_stream {
        struct consul_connection *link;
        LIST_ENTRY(call_stream) entry;
        TAILQ_ENTRY(call_stream) held_entry;    /* while is_held */
        TAILQ_ENTRY(call_stream) partial_entry; /* while is_partial; the oldest first */
        TAILQ_ENTRY(call_stream) due_entry;     /* while is_due */
        struct yamux_stream *yamux;             /* NULL: the connection itself */
        struct rpc_calls calls;
        struct rpc_reader reader;
        size_t unconsumed;   /* received bytes that the other side may not send anew yet */
        uint64_t partial_ms; /* when the first byte of an incomplete call came */
        bool is_held;        /* reads no calls until there is room for their answers */
        bool is_partial;
        bool is_due;   /* settle it before the loop waits */
        bool is_ended; /* no call is read any more */
        bool is_finished;
        bool is_gone; /* nothing can be sent any more */
        bool peer_finished;
};

/* A connection. */
struct consul_connection {
        struct consul_rpc *rpc;
        LIST_ENTRY(consul_connection) entry;
        struct connection *connection;
        struct yamux *yamux;        /* NULL: one stream of calls */
        struct call_stream *single; /* that one */
        struct byte_chain single_out;
        struct turn_item turn;
        size_t flushed_len; /* in this turn */
        struct call_streams streams;
        struct call_stream_queue held, partial, due;
        unsigned call_count;
        uint64_t first_tick_ms;
        size_t kept;              /* bytes of calls that are not whole, or held */
        struct byte_buffer stash; /* input that waits until output has been taken */
        bool is_closing;
        const char *broken; /* why it will be closed, "" without a complaint; NULL: open */
        struct sockaddr_storage source;
        char source_text[ADDRESS_TEXT_MAX];
};

struct consul_rpc {
        struct consul_rpc_options options;
        struct rpc_methods methods;
        struct consul_links links;
        uv_timer_t timer;
        struct turn_queue *turns; /* of connections that write */
        struct consul_rpc_counters counters;
        struct log_limit log_limit;
        size_t kept; /* bytes of all connections */
        struct byte_buffer scratch;
        bool is_closing;
        unsigned handles_open; /* the timer and the connections, until they are closed */
        void (*closed)(void *arg);
        void *closed_arg;
};

/** Log a complaint, at most one line a while. */
void consul_complain(struct consul_rpc *rpc, const char *source, const char *what);
/** Break the connection that keeps the most bytes, if all together keep too many. */
void consul_make_room(struct consul_rpc *rpc);
/** A handle of a connection or of the service itself is closed. */
void consul_handle_closed(struct consul_rpc *rpc);

/** Take over a connection whose first byte was read. */
void consul_connection_start(struct consul_rpc *rpc, uv_tcp_t *take_tcp, const char *peer,
                             bool is_multiplexed);
/** Have a connection flushed before the loop waits. */
void consul_connection_touch(struct consul_connection *link);
/** Have a connection closed by its next flush. @why  see broken. */
void consul_connection_break(struct consul_connection *link, const char *why);
/** Cancel a connection's calls and close it. */
void consul_connection_close(struct consul_connection *take_link);
/** Send pings and check deadlines. May break the connection. */
void consul_connection_tick(struct consul_connection *link, uint64_t now_ms);
/** Whether calls must be answered, or answers sent, before more calls are read. */
bool consul_connection_is_full(const struct consul_connection *link);
/* Whether one more answer may be queued; if too many wait, the connection is broken. */
bool consul_connection_takes_answer(struct consul_connection *link);

/** returns  NULL without memory. */
struct call_stream *call_stream_create(struct consul_connection *link, struct yamux_stream *yamux);
/** Cancel a stream's calls and free it. */
void call_stream_destroy(struct call_stream *take_stream);
/** Handle received bytes. */
void call_stream_take(struct call_stream *stream, const uint8_t *bytes, size_t len);
/** Handle the end of the stream's input. May free the stream. */
void call_stream_take_end(struct call_stream *stream);
/** Go on reading, or finish the stream. May free it. */
void call_stream_settle(struct call_stream *stream);
/** End a stream whose call takes too long to arrive, or too much memory. Frees it, or breaks the
 * connection. */
void call_stream_refuse(struct call_stream *take_stream, const char *why);

#endif
