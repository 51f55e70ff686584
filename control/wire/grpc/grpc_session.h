#ifndef CONTROL_WIRE_GRPC_GRPC_SESSION_H
#define CONTROL_WIRE_GRPC_GRPC_SESSION_H

/**
 * The server's side of one connection that carries gRPC: HTTP/2 with prior knowledge, by
 * libnghttp2. The caller reads and writes the connection. Received bytes may be hostile: the memory
 * of a stream is bounded, and so is that of all.
 *
 * context  one thread.
 */

#include <stdbool.h>

#include "control/wire/grpc/grpc_call.h"
#include "control/wire/grpc/grpc_source.h"

struct grpc_session;

/* Calls that end before their answer does, at once and each second; more end the session. */
#define GRPC_RESETS_BURST 20000
#define GRPC_RESETS_PER_S 200

struct grpc_session_options {
        const struct grpc_method *methods; /* borrowed */
        size_t method_count;
        /* A call has something to send; called from within grpc_call_*. */
        void (*wake)(void *arg);
        unsigned *calls_open;       /* of all sessions; borrowed */
        unsigned calls_max;         /* of them; those beyond a source's fair share are refused */
        struct grpc_source *source; /* borrowed; counts the calls too */
        void *arg;
        /* As in grpc_server_options. */
        const char *(*limit)(void *arg, const char *path, const char *token);
};

/** returns  0; -ENOMEM, also when the library is missing. */
int grpc_session_create(const struct grpc_session_options *options, struct grpc_session **out);

/** Cancel its calls and free it; not from within a method or a cancel function. */
void grpc_session_destroy(struct grpc_session *take_session);

/**
 * Take received bytes; methods are called meanwhile.
 * returns  0; -EPROTO when bad bytes ended the session: its output says why.
 */
int grpc_session_receive(struct grpc_session *session, const uint8_t *bytes, size_t len);

/** Tell the time, by which the allowance of resets is renewed. */
void grpc_session_set_time(struct grpc_session *session, uint64_t now_ms);

/** Take bytes for the other side. returns  how many; 0 when there are none. */
size_t grpc_session_take_output(struct grpc_session *session, uint8_t *out, size_t size);

/** Whether the session has ended by itself: only its output is left to be sent. */
bool grpc_session_is_over(const struct grpc_session *session);

/** Whether the other side has said that it speaks HTTP/2. */
bool grpc_session_has_begun(const struct grpc_session *session);

/** Whether a request that began by @before_ms has not ended. */
bool grpc_session_has_late_request(struct grpc_session *session, uint64_t before_ms);

/** Tell the other side to go elsewhere; no further calls are taken. */
void grpc_session_go_away(struct grpc_session *session);

#endif
