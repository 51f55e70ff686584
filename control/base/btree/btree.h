#ifndef LICTOR_BTREE_H
#define LICTOR_BTREE_H

/**
 * An ordered map from byte strings to pointers (a B+tree), compared as memcmp does, shorter first.
 *
 * Keys are borrowed and must live as long as the entry, usually within the value. Replacing a value
 * replaces the pointer to the key, too. Without memory the process ends.
 *
 * context  one thread, frozen states aside; a cursor is valid until the next change.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "control/base/bytes/work_meter.h"

struct btree;

/* An entry for btree_build(); its key is borrowed. */
struct btree_entry {
        const uint8_t *key;
        void *value; /* not NULL */
        uint32_t key_len;
};

/** Compare the keys of two entries. returns  as memcmp(). */
int btree_entry_compare(const struct btree_entry *a, const struct btree_entry *b);

/** Sort entries by key; equal keys are allowed. */
void btree_entries_sort(struct btree_entry entries[], size_t count);

/** Make an index of sorted entries without equal keys, in O(@count). */
struct btree *btree_build(const struct btree_entry entries[], size_t count);

/** Make an empty index. */
struct btree *btree_create(void);
/** Free an index, but not the values. */
void btree_destroy(struct btree *ix);

/** The number of entries. */
size_t btree_count(const struct btree *ix);

/** Bytes of the tree, without keys and values. */
size_t btree_memory(const struct btree *ix);

/** returns the value, or NULL. */
void *btree_get(const struct btree *ix, const uint8_t *key, size_t key_len);

/**
 * Insert or replace.
 * @key    0..UINT32_MAX bytes, borrowed as long as the entry lives.
 * @value  not NULL.
 * returns the value that was replaced, or NULL.
 */
void *btree_set(struct btree *ix, const uint8_t *key, size_t key_len, void *value);

/** returns the value that was removed, or NULL. @key may point into that value. */
void *btree_remove(struct btree *ix, const uint8_t *key, size_t key_len);

/** A number that belongs to a value, such as the time of its making. It never changes. */
typedef uint64_t (*btree_stamp_fn)(const void *value);

/** From now on keep the largest stamp of each node, for btree_largest(). Takes O(count). */
void btree_keep_largest(struct btree *ix, btree_stamp_fn stamp);
/** The largest stamp among the keys that begin with @prefix, in O(log count); 0 without any. */
uint64_t btree_largest(const struct btree *ix, const uint8_t *prefix, size_t prefix_len);

#define BTREE_DEPTH_MAX 16

/* A range of the index, ended by the next change; nothing to close. */
struct btree_cursor {
        const struct btree *index;
        const void *leaf;
        const void *end_leaf;
        uint32_t slot;
        uint32_t end_slot;
        uint64_t generation;
        struct work_meter *meter;     /* counts the entries; NULL unless set after the seek */
        uint8_t way[BTREE_DEPTH_MAX]; /* the child taken in each inner node above the leaf */
};

/** Begin a walk over the keys that begin with @prefix; with 0 bytes over all. */
void btree_seek_prefix(const struct btree *ix, const uint8_t *prefix, size_t prefix_len,
                       struct btree_cursor *c);

/** Begin a walk over the keys from @key on, including it. */
void btree_seek(const struct btree *ix, const uint8_t *key, size_t key_len, struct btree_cursor *c);

/**
 * The next value of the range in ascending order, or NULL at its end.
 * @key, @key_len  the value's key, borrowed as values are; may be NULL.
 */
void *btree_cursor_next(struct btree_cursor *c, const uint8_t **key, size_t *key_len);

/** Go on behind the keys that begin with @prefix, in a walk that btree_seek() has begun. */
void btree_cursor_skip(struct btree_cursor *c, const uint8_t *prefix, size_t prefix_len);

/**
 * Freeze the present entries in constant time: nodes are copied on write. There may be several
 * frozen states. The caller keeps their values and keys.
 * context  the index's thread, as for releasing.
 * returns  an index that any thread may read while @ix changes; to be released before @ix is
 *          destroyed.
 */
const struct btree *btree_freeze(struct btree *ix);
/** Whether a frozen state is of this index, as it is now. */
bool btree_is_frozen_as(const struct btree *ix, const struct btree *frozen);
/** Nodes that only it used become garbage for btree_collect(). NULL is allowed. */
void btree_frozen_release(const struct btree *take_frozen);

/**
 * Make a copy in constant time, which any one thread may change. Until it is merged @ix must not
 * change, and a frozen state of it as it is now must be held.
 */
struct btree *btree_fork(const struct btree *ix);
/** Replace the entries of an index by those of its fork, in constant time. */
void btree_merge(struct btree *ix, struct btree *take_fork);

/** Free up to @limit nodes of garbage. returns  the unused part of @limit. */
size_t btree_collect(struct btree *ix, size_t limit);

/**
 * Remove about @limit entries from the end, so that a large index can be freed piece by piece.
 * There must be no frozen state.
 * @fn      called with each value; may be NULL. Keys are not read.
 * returns  the unused part of @limit, above 0 when the index is empty.
 */
size_t btree_strip(struct btree *ix, void (*fn)(void *value), size_t limit);

#endif
