#ifndef LICTOR_CONSUL_CLIENT_SESSION_H
#define LICTOR_CONSUL_CLIENT_SESSION_H

/* A connection to one of Consul's servers, within this module: transport.c moves its bytes,
   streams.c puts calls on streams and takes their answers. */

#include <sys/queue.h>

#include "control/base/bytes/id_table.h"
#include "control/wire/consul_rpc/rpc_codec.h"
#include "control/wire/relay/relay.h"
#include "control/wire/yamux/yamux.h"

// A yamux stream, and the call on it.
struct rpc_stream {
        struct id_node node; // in session->calls, while a call is on it
        TAILQ_ENTRY(rpc_stream) entry;
        struct session *session;
        struct yamux_stream *yamux;
        struct rpc_reader reader;
        bool is_busy;
        bool is_finished; // closed by this side
};

TAILQ_HEAD(rpc_streams, rpc_stream);

// A call that waits for a stream.
struct pending {
        TAILQ_ENTRY(pending) entry;
        uint64_t id;
        size_t len;
        uint8_t bytes[];
};

TAILQ_HEAD(pendings, pending);

struct session {
        struct connection *connection;
        struct relay_stream_events events;
        struct yamux *yamux;
        struct id_table calls;
        struct rpc_streams idle, others;
        unsigned idle_count;
        struct pendings pending;
        struct byte_buffer stash, scratch;
        const char *broken; // why it ended, reported at the loop's next turn
        bool is_ended, is_closing;
};

/** There is output, or an end to be reported: do so before the loop waits. */
void session_touch(struct session *session);
/** End the session; that is reported at the loop's next turn. @why  "" for an ordinary end. */
void session_break(struct session *session, const char *why);
/** Whether the session has ended. */
bool session_is_over(const struct session *session);

/** Send a call as soon as there is a stream for it. returns  0 or a negative errno. */
int rpc_streams_put(struct session *session, uint64_t id, const uint8_t *bytes, size_t len);
/** Cancel a call; the server is told. */
void rpc_streams_cancel(struct session *session, uint64_t id);
/** Handle an event of yamux. */
void rpc_streams_handle(struct session *session, const struct yamux_event *event);
/** Free all streams and calls. */
void rpc_streams_fini(struct session *session);

#endif
