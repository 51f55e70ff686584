#ifndef CONTROL_WIRE_RELAY_RELAY_CODEC_H
#define CONTROL_WIRE_RELAY_RELAY_CODEC_H

/**
 * The protocol between Lictor's agents: a client calls the servers of its datacenter, a server
 * those of others. Any number of calls share a connection. It starts with RELAY_BYTE; then frames
 * follow, each a head of RELAY_HEAD_SIZE bytes (numbers big-endian) and a piece of a message:
 *
 *      0  4  length of the piece
 *      4  1  RELAY_VERSION
 *      5  1  kind
 *      6  1  1 when the message ends with this piece, else 0
 *      7  1  0
 *      8  8  the call's id, chosen by the caller
 *
 * Pieces of different messages may alternate; those of one call are in order. Messages, and the
 * ANSWER that ends the call:
 *
 *      REQUEST    a relay_request: a relay_answer. If the request allows pieces, ITEMs may come
 *                 before: a relay_answer without its body, then the body. The ANSWER is empty then,
 *                 unless the body is incomplete.
 *      MORE       a relay_more: so many more bytes of a body in ITEMs may be sent. RELAY_WINDOW
 *                 bytes may be sent without it.
 *      NOTE       more input for an open call, as its kind defines. Releases up to 0.2.0 close the
 *                 connection, so it is sent only after an ITEM that shows a later one.
 *      PROPOSE    an encoded command: an encoded fsm_result
 *      INDEX      nothing: a relay_index
 *      FOLLOW     a feed_request: ITEMs (control/cluster/feed/feed_codec.h) until it ends
 *      DNS        1 byte, bit 0 for TCP and bit 1 for WAN addresses; the longest answer allowed (2
 *                 bytes); the query: a DNS message or nothing
 *      CALL       a method of Consul's RPC (control/wire/consul_codec/relayed.h): its outcome
 *      ENVELOPE   a kind (1 byte), an ACL token and a NUL, a message of that kind: as that kind
 *      LOADS      changed loads (control/cluster/loads/load_table.h): those of the server
 *      SUBSCRIBE  a SubscribeRequest (control/cluster/subscribe/subscribe_codec.h): ITEMs with
 *                 events as gRPC frames them, until it ends with a msgpack status code and text
 *      CANCEL     nothing: no ANSWER is to be sent any more
 *      PING       nothing: a PONG instead of an ANSWER
 *
 * Pure. Bytes may be hostile: every bound is checked.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "control/base/bytes/byte_buffer.h"

#define RELAY_BYTE        0x52 /* DEMUX_RELAY */
#define RELAY_VERSION     1
#define RELAY_HEAD_SIZE   16u
#define RELAY_PIECE_MAX   65536u
#define RELAY_REQUEST_MAX ((size_t)64 << 20)
#define RELAY_ANSWER_MAX  ((size_t)1 << 30) /* room for a catalog of ten million instances */
#define RELAY_HEADER_MAX  32u
#define RELAY_HOP_MAX     3u /* how often a request may be passed on */
#define RELAY_TEXT_MAX    1024u
#define RELAY_WINDOW      (1u << 20)

enum relay_kind {
        RELAY_REQUEST = 1,
        RELAY_PROPOSE = 2,
        RELAY_INDEX = 3,
        RELAY_FOLLOW = 4,
        RELAY_CANCEL = 5,
        RELAY_PING = 6,
        RELAY_DNS = 7,
        RELAY_CALL = 8,
        RELAY_SUBSCRIBE = 9,
        RELAY_MORE = 10,
        RELAY_LOADS = 11,
        RELAY_ENVELOPE = 12,
        RELAY_NOTE = 13,
        RELAY_ANSWER = 0x81,
        RELAY_ITEM = 0x82,
        RELAY_PONG = 0x86,
};

struct relay_head {
        uint32_t length;
        uint8_t kind;
        bool last;
        uint64_t id;
};

/** Write a head. */
void relay_head_encode(const struct relay_head *head, uint8_t out[RELAY_HEAD_SIZE]);

/** Read and check a head. returns  0; -EPROTONOSUPPORT; -EMSGSIZE; -EBADMSG. */
int relay_head_decode(const uint8_t in[RELAY_HEAD_SIZE], struct relay_head *out);

/* A call with the token in whose name it is made. */
struct relay_envelope {
        enum relay_kind kind;
        const char *token; /* "": anonymous */
        const uint8_t *bytes;
        size_t len;
};

/** Unwrap an ENVELOPE; other kinds come out as they are. A malformed one gets the kind 0. */
struct relay_envelope relay_envelope_open(enum relay_kind kind, const uint8_t *bytes, size_t len);

/* How a protocol puts messages in frames. */
struct relay_framing {
        uint8_t first_byte; /* of a connection */
        bool keeps_head;    /* the head is part of the message */
        size_t head_size;
        size_t piece_max; /* bytes of a message in one frame */
        /* Append a frame. */
        void (*put)(struct byte_buffer *out, const struct relay_head *head, const uint8_t *bytes);
        /* Read and check a head. returns  0; -EPROTONOSUPPORT; -EMSGSIZE; -EBADMSG. */
        int (*get_head)(const uint8_t *in, struct relay_head *out);
};

/** The frames described above. */
extern const struct relay_framing relay_own_framing;

/* Borrowed bytes. */
struct relay_text {
        const char *text; /* not NUL-terminated when decoded */
        size_t len;
};

struct relay_header {
        struct relay_text name, value;
};

/* Which answers may come in pieces instead of whole. */
enum relay_pieces {
        RELAY_WHOLE,     /* none */
        RELAY_STREAMS,   /* those produced while they are sent, which are never compressed */
        RELAY_LONG_ONES, /* all long ones */
        RELAY_PIECES_END
};

/* A request of the HTTP API. */
struct relay_request {
        uint64_t method; /* enum http_method */
        uint64_t hops;   /* how often it was passed on */
        uint64_t pieces; /* enum relay_pieces */
        struct relay_text target;
        struct relay_text origin; /* name of the node whose agent was asked */
        struct relay_header headers[RELAY_HEADER_MAX];
        uint32_t header_count;
        struct relay_text body; /* any bytes */
};

struct relay_answer {
        uint64_t status; /* HTTP's */
        struct relay_text content_type;
        struct relay_header headers[RELAY_HEADER_MAX];
        uint32_t header_count;
        struct relay_text body; /* any bytes */
};

/** Add the header of an ACL token, which is borrowed; none for NULL and "". */
void relay_request_add_token(struct relay_request *request, const char *token);

/** Append an encoding. */
void relay_request_encode(const struct relay_request *in, struct byte_buffer *out);
void relay_answer_encode(const struct relay_answer *in, struct byte_buffer *out);

/** Read one; texts stay in @bytes. returns  0 or -EBADMSG. */
int relay_request_decode(const uint8_t *bytes, size_t len, struct relay_request *out);
int relay_answer_decode(const uint8_t *bytes, size_t len, struct relay_answer *out);

/** A MORE message. Append an encoding; read one: 0 or -EBADMSG. */
void relay_more_encode(uint32_t dealt_with, struct byte_buffer *out);
int relay_more_decode(const uint8_t *bytes, size_t len, uint32_t *dealt_with);

/* The index of a server's catalog once it shows all changes acknowledged before the question. */
struct relay_index {
        char error[RELAY_TEXT_MAX]; /* "", or why there is no index */
        uint64_t catalog_index;
};

/** Append an encoding; read one: 0 or -EBADMSG. */
void relay_index_encode(const struct relay_index *in, struct byte_buffer *out);
int relay_index_decode(const uint8_t *bytes, size_t len, struct relay_index *out);

#endif
