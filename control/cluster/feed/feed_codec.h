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
 * That is version 0, of releases up to 0.2.0. Their servers answer a request of version 1 with
 * nothing, and the follower asks again in version 0. Version 1 has these items instead:
 *
 *      STATUS    as BEAT up to its last byte, then a feed_status in msgpack. It comes first, every
 *                second, before a change that follows one of the ACLs, and to answer an ASK.
 *      PACKED    as SNAPSHOT, then whether it is the last (1) and a piece of the snapshot in zstd
 *      BATCH     the index before its first change (8) and of its last (8), whether the rest is in
 *                zstd (1), then in msgpack each change's index and its rows as bytes
 *      PART      store_vanished_index (8), the index applied (8), then entries (part_codec.h)
 *
 * Its follower may send a feed_note. An ANSWER that is not empty says that its token is refused.
 *
 * Pure. Bytes may be hostile.
 */

#include "control/state/store/store.h"

#define FEED_VERSION   1u
#define FEED_ITEM_HEAD 17u
/* Changes are compressed only up to this many bytes, which takes a millisecond. */
#define FEED_BATCH_PACKED_MAX ((size_t)256 << 10)
#define FEED_NAME_MAX         512u
#define FEED_ERROR_MAX        256u

enum feed_item_kind {
        FEED_SNAPSHOT = 1,
        FEED_DELTA = 2,
        FEED_BEAT = 3,
        FEED_STATUS = 16,
        FEED_PACKED = 17,
        FEED_BATCH = 18,
        FEED_PART = 19,
};

/* The state that a client has already; zeroes: none. */
struct feed_request {
        uint64_t cluster_id, index;
        char datacenter[64]; /* whose catalog; "": that of the server asked */
        uint8_t version;     /* those below are of version 1 */
        bool is_part;        /* only what it will WANT */
        uint64_t rights;     /* feed_filter_rights() that its token must have; 0: any */
};

/** Append an encoding; read one: 0 or -EBADMSG. */
void feed_request_encode(const struct feed_request *in, struct byte_buffer *out);
int feed_request_decode(const uint8_t *bytes, size_t len, struct feed_request *out);

struct feed_item {
        enum feed_item_kind kind;
        uint64_t cluster_id;     /* SNAPSHOT, PACKED */
        uint64_t before;         /* DELTA, BATCH */
        uint64_t index;          /* all */
        uint64_t contact_ms;     /* BEAT, STATUS */
        uint64_t vanished_index; /* PART */
        bool known_leader;       /* BEAT */
        bool is_last;            /* PACKED */
        bool is_packed;          /* BATCH */
        const uint8_t *bytes;    /* the rest, where there is one */
        size_t len;
};

/** Append an item's head: all but its bytes. */
void feed_item_encode(const struct feed_item *in, struct byte_buffer *out);
/** returns  0 or -EBADMSG. @out->bytes is in @bytes. */
int feed_item_decode(const uint8_t *bytes, size_t len, struct feed_item *out);

enum feed_status_flag {
        FEED_KNOWS_LEADER = 1 << 0,
        FEED_IN_STEP = 1 << 1,   /* the follower has been sent all changes so far */
        FEED_CAUGHT_UP = 1 << 2, /* the server has been as far as its leader since it started */
        FEED_SEES_ALL = 1 << 3,  /* no node, service or check is hidden from the follower */
        FEED_HAS_ACLS = 1 << 4,
        FEED_DEFAULT_ALLOWS = 1 << 5,
};

struct feed_status {
        uint64_t flags;
        uint64_t cluster_id;
        uint64_t acl_index; /* of the last change that may have taken a right away; 0: not known */
        uint64_t question;  /* the ASK that is answered; 0: none */
        char error[FEED_ERROR_MAX]; /* "", or why the server cannot tell that it is up to date */
};

/** The rest of a STATUS. Append an encoding; read one: 0 or -EBADMSG. */
void feed_status_encode(const struct feed_status *in, struct byte_buffer *out);
int feed_status_decode(const uint8_t *bytes, size_t len, struct feed_status *out);

/* What a follower of a part can ask for, by name. */
enum feed_subject {
        FEED_SERVICE, /* its instances, with their nodes and checks */
        FEED_NODE,    /* a node and its instances, with their checks */
        FEED_HOST,    /* a node and its own checks */
        FEED_SUBJECT_COUNT
};

struct feed_note {
        enum {
                FEED_ASK,  /* for a STATUS behind all changes that have been acknowledged */
                FEED_WANT, /* a subject from now on */
                FEED_DROP,
        } kind;
        uint64_t question; /* ASK; counted from 1 */
        enum feed_subject subject;
        char name[FEED_NAME_MAX + 1];
};

/** Append an encoding; read one: 0 or -EBADMSG. */
void feed_note_encode(const struct feed_note *in, struct byte_buffer *out);
int feed_note_decode(const uint8_t *bytes, size_t len, struct feed_note *out);

/** Append a BATCH. @changes  as its rest has them; they are compressed where that pays. */
void feed_batch_encode(uint64_t before, uint64_t index, const struct byte_buffer *changes,
                       struct byte_buffer *out);

/**
 * Apply those changes of a BATCH that are newer than @index, which is moved along.
 * returns  how many; -EBADMSG as feed_rows_apply(), and those before the bad one stay.
 */
int feed_batch_apply(struct store *store, const struct feed_item *batch, uint64_t *index);

/** Append what a frame of zstd holds. returns  0; -EBADMSG, also for more than @max bytes. */
int feed_unpack(const uint8_t *bytes, size_t len, size_t max, struct byte_buffer *out);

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
