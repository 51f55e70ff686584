#ifndef CONTROL_WIRE_RELAY_RELAY_SERVER_H
#define CONTROL_WIRE_RELAY_RELAY_SERVER_H

/**
 * The answering side of relay.h: takes connections and calls, and sends the answers.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/base/log/log.h"
#include "control/wire/relay/relay_codec.h"

struct relay_server;
struct relay_incoming;

struct relay_server_options {
        uv_loop_t *loop; /* borrowed, as all below */
        const struct log *log;
        const struct relay_framing *framing; /* NULL: relay_codec.h's */
        void *arg;
        /* A call, to be answered by one relay_incoming_answer, now or later. @bytes  borrowed
           until return. */
        void (*handle)(void *arg, struct relay_incoming *incoming, enum relay_kind kind,
                       const uint8_t *bytes, size_t len);
        uint64_t sweep_ms; /* between two looks for requests that trickle in; 0: 30000 */
};

/** returns  NULL without memory. */
struct relay_server *relay_server_create(const struct relay_server_options *options);

/** Close all connections and cancel their calls. The memory is freed in the loop's next turns. */
void relay_server_destroy(struct relay_server *take_server);

/** Limit the connections of one address from now on; 0, as at first: no limit. */
void relay_server_set_source_max(struct relay_server *server, unsigned per_source_max);

/** "ip:port" of the caller; borrowed until the call ends. */
const char *relay_incoming_source(const struct relay_incoming *incoming);

/** Take over a connection whose first byte has been read. @take_tcp  from malloc. */
void relay_server_accept(struct relay_server *server, uv_tcp_t *take_tcp, const char *peer);

/**
 * Set what is called when the call is cancelled or its connection closed; @incoming is freed then.
 * @cancel  NULL: nothing.
 */
void relay_incoming_on_cancel(struct relay_incoming *incoming, void (*cancel)(void *arg),
                              void *arg);

/** Set what is called when the asking side allows more bytes of an answer in pieces. */
void relay_incoming_on_more(struct relay_incoming *incoming,
                            void (*more)(void *arg, uint32_t dealt_with), void *arg);

/** Set what is called with each NOTE, which is borrowed until return. */
void relay_incoming_on_note(struct relay_incoming *incoming,
                            void (*note)(void *arg, const uint8_t *bytes, size_t len), void *arg);

/** Send the answer. The buffer is emptied. */
void relay_incoming_answer(struct relay_incoming *take_incoming, struct byte_buffer *take_bytes);

/** Send a part of the result before the answer. returns  0 or a negative errno. */
int relay_incoming_item(struct relay_incoming *incoming, const void *bytes, size_t len);
/** Likewise; the buffer is emptied. */
int relay_incoming_item_buffer(struct relay_incoming *incoming, struct byte_buffer *take_bytes);

/** Whether the caller has taken what was sent so far, so that more would not be queued here. */
bool relay_incoming_has_room(const struct relay_incoming *incoming);

/**
 * Send an item piece by piece, each when there is room, so that a long one is never copied whole.
 * No other item may come between the pieces. If the call ends before the last, the item is cut off.
 * @len  1 to RELAY_PIECE_MAX.
 */
void relay_incoming_item_piece(struct relay_incoming *incoming, const uint8_t *bytes, size_t len,
                               bool is_last);

/** Whether an item of this call still waits for the connection. */
bool relay_incoming_is_queued(const struct relay_incoming *incoming);

/** A number that the calls of one connection share. */
uint64_t relay_incoming_connection(const struct relay_incoming *incoming);

/** Bytes queued for the connection. */
size_t relay_incoming_backlog(const struct relay_incoming *incoming);

struct relay_server_stats {
        unsigned connections;
        uint64_t calls;   /* since the start */
        uint64_t refused; /* connections closed because of an error or a limit */
};

/** Counters since the start, and what is open now. */
void relay_server_stats(const struct relay_server *server, struct relay_server_stats *out);

#endif
