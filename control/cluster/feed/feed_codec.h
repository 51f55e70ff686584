#ifndef LICTOR_FEED_CODEC_H
#define LICTOR_FEED_CODEC_H

/**
 * A server's catalog as others follow it: its whole state at one index, then what each command
 * changed. Items of a FOLLOW call (control/wire/relay/relay_codec.h) start with a byte that says
 * which:
 *
 *      SNAPSHOT  the cluster (8 bytes, big-endian, as all numbers), the index (8), then the bytes
 *                of store_snapshot_encode_catalog
 *      DELTA     the index of the one before (8) and its own (8), then rows in msgpack
 *      BEAT      the index applied (8), milliseconds since the leader was heard (8), and whether
 *                there is one (1)
 *
 * Pure. Bytes may be hostile.
 */

#include "control/state/store/store.h"

#define FEED_ITEM_HEAD 17u

enum feed_item_kind { FEED_SNAPSHOT = 1, FEED_DELTA = 2, FEED_BEAT = 3 };

/* The state that a client has already; zeroes: none. */
struct feed_request {
        uint64_t cluster_id, index;
        char datacenter[64]; /* whose catalog; "": that of the server asked */
};

/** Append an encoding; read one: 0 or -EBADMSG. */
void feed_request_encode(const struct feed_request *in, struct byte_buffer *out);
int feed_request_decode(const uint8_t *bytes, size_t len, struct feed_request *out);

struct feed_item {
        enum feed_item_kind kind;
        uint64_t cluster_id;  /* SNAPSHOT */
        uint64_t before;      /* DELTA */
        uint64_t index;       /* all */
        uint64_t contact_ms;  /* BEAT */
        bool known_leader;    /* BEAT */
        const uint8_t *bytes; /* the rest, where there is one */
        size_t len;
};

/** Append an item's head: all but its bytes. */
void feed_item_encode(const struct feed_item *in, struct byte_buffer *out);
/** returns  0 or -EBADMSG. @out->bytes is in @bytes. */
int feed_item_decode(const uint8_t *bytes, size_t len, struct feed_item *out);

/**
 * Append a command's changes of the catalog.
 * returns  how many there were.
 */
size_t feed_rows_encode(const struct store_change changes[], size_t count, struct byte_buffer *out);

/**
 * Apply a DELTA's rows to a client's store, as one command.
 * @index   greater than any applied there.
 * returns  0; -EBADMSG for bytes that are no changes, or do not fit the store, which is then
 *          unchanged.
 */
int feed_rows_apply(struct store *store, uint64_t index, const uint8_t *bytes, size_t len);

/** The last index that changed the followed tables. */
uint64_t feed_catalog_index(const struct store *store);

#endif
