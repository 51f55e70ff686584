#ifndef CONTROL_WIRE_GRPC_GRPC_CALL_H
#define CONTROL_WIRE_GRPC_GRPC_CALL_H

/**
 * One call of gRPC, as a method sees it: one request, any number of messages back, a status. It may
 * last for days and costs no thread.
 *
 * context  one thread.
 */

#include "control/wire/grpc/grpc_wire.h"

struct grpc_call;

/* Messages to be sent one after the other; shared by all calls that send them. */
struct grpc_message;

/**
 * Make messages of frames (grpc_frame_begin); the buffer is emptied.
 * @kept    counts the bytes while there are references; outlives them. May be NULL.
 * returns  with one reference; a lack of memory ends the process.
 */
struct grpc_message *grpc_message_create(struct byte_buffer *take_frames, size_t *kept);
void grpc_message_release(struct grpc_message *take_message);
struct grpc_message *grpc_message_share(struct grpc_message *message);

/** The frames. */
const uint8_t *grpc_message_bytes(const struct grpc_message *message, size_t *len);

/**
 * Serve a call. Unless a method finishes it before returning, it must have called
 * grpc_call_on_cancel.
 * @request  the message, borrowed until return.
 */
typedef void grpc_serve_fn(void *owner, struct grpc_call *call, const uint8_t *request,
                           size_t request_len);

struct grpc_method {
        const char *path; /* "/package.Service/Method" */
        grpc_serve_fn *serve;
        void *owner;
};

/** Queue messages; takes a reference of its own. */
void grpc_call_send(struct grpc_call *call, struct grpc_message *message);

/** Queue a copy of one message that has no frame yet. */
void grpc_call_send_one(struct grpc_call *call, const struct byte_buffer *message);

/** A header of the request, "" when it is missing; borrowed until the method returns. */
const char *grpc_call_metadata(const struct grpc_call *call, const char *name);

/** The caller's address, whose port means nothing; borrowed while the call lasts. */
const struct sockaddr *grpc_call_peer(const struct grpc_call *call);

/** Give the answer one header, before anything is sent. Both texts are static. */
void grpc_call_set_metadata(struct grpc_call *call, const char *name, const char *value);

/** Bytes that the other side has not taken yet. */
size_t grpc_call_backlog(const struct grpc_call *call);

/**
 * End a call, after its queued messages.
 * @text  for a status other than OK; may be "".
 */
void grpc_call_finish(struct grpc_call *take_call, enum grpc_code code, const char *text);

/** End a call now: queued messages are dropped, the status is sent. */
void grpc_call_abort(struct grpc_call *take_call, enum grpc_code code, const char *text);

/** Set a function to be called, and to forget the call, when the other side cancels it. */
void grpc_call_on_cancel(struct grpc_call *call, void (*cancel)(void *arg), void *arg);

#endif
