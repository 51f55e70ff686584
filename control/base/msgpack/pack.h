#ifndef LICTOR_MSGPACK_PACK_H
#define LICTOR_MSGPACK_PACK_H

/**
 * Msgpack as Serf, memberlist and Consul's RPC speak it: structures are maps from field names,
 * texts and bytes share the one "raw" family of the first msgpack specification (no str 8, no bin),
 * and a receiver skips names it does not know. Reading accepts the second specification too.
 *
 * Pure. Bytes read may be hostile: every bound is checked, nothing is allocated, nesting is walked
 * with a counter. wire_struct.h reads and writes whole structures, wire_json.h JSON values.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "control/base/msgpack/msgpack.h"

/* Borrowed bytes or text, without a NUL at the end. */
struct pack_slice {
        const uint8_t *bytes; /* may be NULL when length is 0 */
        uint32_t length;
};

/** A slice of a NUL-terminated text. */
struct pack_slice pack_slice_of(const char *text);
bool pack_slice_equal(struct pack_slice a, struct pack_slice b);
/** A reader of the slice's bytes. */
struct msgpack_reader pack_reader_of(struct pack_slice s);

/** Append one value, or the head of a map or array whose items follow. */
void pack_put_uint(struct byte_buffer *b, uint64_t value);
void pack_put_int(struct byte_buffer *b, int64_t value);
void pack_put_bool(struct byte_buffer *b, bool value);
void pack_put_nil(struct byte_buffer *b);
void pack_put_float(struct byte_buffer *b, double value);
void pack_put_raw(struct byte_buffer *b, struct pack_slice value);
void pack_put_text(struct byte_buffer *b, const char *text);
void pack_put_map(struct byte_buffer *b, uint32_t pair_count);
void pack_put_array(struct byte_buffer *b, uint32_t count);

/**
 * Read one value. nil reads as zero, false or empty, as Go's decoder takes it. All return 0 or
 * -EBADMSG; the reader is of no use after that.
 */
int pack_get_uint(struct msgpack_reader *r, uint64_t max, uint64_t *out);
int pack_get_int(struct msgpack_reader *r, int64_t *out);
int pack_get_bool(struct msgpack_reader *r, bool *out);
int pack_get_float(struct msgpack_reader *r, double *out);
/** Text or bytes of either specification. @out  points into the reader's bytes. */
int pack_get_raw(struct msgpack_reader *r, struct pack_slice *out);
/** A count is never more than the bytes left can hold. */
int pack_get_map(struct msgpack_reader *r, uint32_t *pair_count);
int pack_get_array(struct msgpack_reader *r, uint32_t *count);

enum pack_type {
        PACK_IS_NIL,
        PACK_IS_BOOL,
        PACK_IS_UINT,
        PACK_IS_INT, /* may be negative */
        PACK_IS_FLOAT,
        PACK_IS_RAW,
        PACK_IS_ARRAY,
        PACK_IS_MAP,
        PACK_IS_OTHER, /* an extension */
        PACK_IS_BROKEN /* or the end */
};

/** The type of the next value, which is not consumed. */
enum pack_type pack_peek(const struct msgpack_reader *r);

/** Skip one value with all that is in it. */
int pack_skip(struct msgpack_reader *r);

#endif
