#ifndef CONTROL_BASE_BYTES_BYTE_CHAIN_H
#define CONTROL_BASE_BYTES_BYTE_CHAIN_H

/**
 * Bytes that wait to be sent: appended at one end and taken at the other. Long ones that many
 * connections send are shared, not copied. Nothing is kept while a chain is empty. One thread.
 */

#include "control/base/bytes/byte_buffer.h"

struct shared_bytes {
        size_t ref_count;
        struct byte_buffer buffer;
};

/** @take_buffer  is emptied. returns  one reference. */
struct shared_bytes *shared_bytes_create(struct byte_buffer *take_buffer);
/** NULL is allowed. */
void shared_bytes_release(struct shared_bytes *take_bytes);

/* All zero: empty. */
struct byte_chain {
        struct byte_chain_link *first, *last;
        size_t len;
};

/** Append a copy of bytes; or shared ones, of which the chain takes a reference of its own. */
void byte_chain_append(struct byte_chain *chain, const void *bytes, size_t len);
void byte_chain_share(struct byte_chain *chain, struct shared_bytes *bytes);
/** Take the first @len bytes, at most chain->len. */
void byte_chain_take(struct byte_chain *chain, uint8_t *out, size_t len);
/** Empty a chain. */
void byte_chain_fini(struct byte_chain *chain);

#endif
