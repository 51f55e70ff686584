#ifndef CONTROL_WIRE_RELAY_RELAY_STREAM_H
#define CONTROL_WIRE_RELAY_RELAY_STREAM_H

/**
 * Messages over one TCP connection of a loop. Messages longer than a frame may be go out in turns,
 * a piece each, so that none holds up the others.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/wire/relay/relay_codec.h"

struct connection;
struct relay_stream;

struct relay_stream_events {
        void *arg;
        /* A whole message, borrowed until return. May close the stream. */
        void (*message)(void *arg, enum relay_kind kind, uint64_t id, const uint8_t *bytes,
                        size_t len);
        /* The connection broke, or the other side violated the protocol: close the stream. Called
           at most once. @what  for the log, "" for an ordinary end. */
        void (*ended)(void *arg, const char *what);
        /* Some of the queue was written while reading is paused. May be NULL. */
        void (*drained)(void *arg);
        size_t message_max; /* the largest message to be taken */
        size_t partial_max; /* bytes of all incomplete messages */
};

/**
 * Send and receive messages on a connection; reading begins at the loop's next turn.
 * @take_connection  connected; its events are replaced.
 * @framing          static.
 * returns  NULL without memory; the connection is closed then.
 */
struct relay_stream *relay_stream_create(struct connection *take_connection,
                                         const struct relay_framing *framing,
                                         const struct relay_stream_events *events);

/** Close the connection; no event comes any more, also when called from within one. */
void relay_stream_close(struct relay_stream *take_stream);

/** Send the first byte of a connection, which tells the other side the protocol. */
void relay_stream_begin(struct relay_stream *stream);

/**
 * Queue a message.
 * @bytes   copied.
 * returns  0; -ENOTCONN; -ENOMEM.
 */
int relay_stream_send(struct relay_stream *stream, enum relay_kind kind, uint64_t id,
                      const void *bytes, size_t len);

/** Likewise; the buffer is emptied, also on failure. */
int relay_stream_send_buffer(struct relay_stream *stream, enum relay_kind kind, uint64_t id,
                             struct byte_buffer *take_bytes);

/** Whether nothing is queued, and the kernel has taken nearly all that was sent. */
bool relay_stream_has_room(const struct relay_stream *stream);

/**
 * Send the next piece of a message, while there is room. The call sends nothing else until the
 * last.
 * @head  its length is 1 to the framing's piece_max.
 */
void relay_stream_send_piece(struct relay_stream *stream, const struct relay_head *head,
                             const uint8_t *bytes);

/** Whether a message of a call waits for its turn. */
bool relay_stream_is_queued(const struct relay_stream *stream, uint64_t id);

/** Drop the queued messages of a call of which nothing has been sent. */
void relay_stream_cancel(struct relay_stream *stream, uint64_t id);

/** Drop a call's request if none of it has been sent. returns  whether that was so. */
bool relay_stream_withdraw(struct relay_stream *stream, uint64_t id);

/** Stop or resume reading. */
void relay_stream_pause(struct relay_stream *stream, bool paused);

/**
 * Whether a message has been incomplete since the last call, while no other ended and less than a
 * piece arrived.
 */
bool relay_stream_is_trickling(struct relay_stream *stream);

/** Bytes queued and not taken by the kernel yet. */
size_t relay_stream_backlog(const struct relay_stream *stream);

#endif
