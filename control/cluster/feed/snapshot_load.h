#ifndef LICTOR_FEED_SNAPSHOT_LOAD_H
#define LICTOR_FEED_SNAPSHOT_LOAD_H

/**
 * Takes a snapshot into a store without holding up the loop: another thread decodes it, then it
 * takes the former state's place and listeners are told piece by piece.
 *
 * context  the loop's thread.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/state/store/store.h"

struct snapshot_load;

/** @result  0: the store has the snapshot's state; a negative errno: it is unchanged. */
typedef void (*snapshot_load_done_fn)(void *arg, int result);

/** @store  borrowed. returns  NULL without memory. */
struct snapshot_load *snapshot_load_create(uv_loop_t *loop, struct store *store,
                                           snapshot_load_done_fn done, void *arg);

/** Give up what is under way; done is not called. Memory goes with the loop's next turns. */
void snapshot_load_destroy(struct snapshot_load *take_snapshot_load);

/**
 * Begin to take in a snapshot; none may be under way. The store must not be written until done is
 * called, which is never before return.
 * @bytes   copied.
 * returns  0 or a negative errno.
 */
int snapshot_load_begin(struct snapshot_load *snapshot_load, const uint8_t *bytes, size_t len);

/** Likewise for one in zstd. The buffer is emptied. */
int snapshot_load_begin_packed(struct snapshot_load *snapshot_load, struct byte_buffer *take_bytes);

/** Whether a snapshot is being taken in. */
bool snapshot_load_is_busy(const struct snapshot_load *snapshot_load);

#endif
