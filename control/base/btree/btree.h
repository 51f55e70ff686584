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

/* A range of the index, ended by the next change; nothing to close. */
struct btree_cursor {
        const struct btree *index;
        const void *leaf;
        const void *end_leaf;
        uint32_t slot;
        uint32_t end_slot;
        uint64_t generation;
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

/*
 * The entries as they were at one moment, while the index changes: leaves are copied on write. The
 * caller keeps the values; keys may be freed.
 */
struct btree_frozen;

struct btree_frozen_cursor {
        size_t leaf;
        uint32_t slot;
};

/**
 * Freeze the present entries, at the cost of copying one pointer a leaf (up to 63 entries). There
 * may be several frozen states. context  the index's thread, as for releasing. returns  to be
 * released before the index is destroyed.
 */
struct btree_frozen *btree_freeze(struct btree *ix);
/** Leaves that only it used become garbage for btree_collect(). NULL is allowed. */
void btree_frozen_release(struct btree_frozen *take_frozen);

/** Free up to @limit leaves of garbage. returns  the unused part of @limit. */
size_t btree_collect(struct btree *ix, size_t limit);

/**
 * Remove about @limit entries from the end, so that a large index can be freed piece by piece.
 * There must be no frozen state.
 * @fn      called with each value; may be NULL. Keys are not read.
 * returns  the unused part of @limit, above 0 when the index is empty.
 */
size_t btree_strip(struct btree *ix, void (*fn)(void *value), size_t limit);

/** The number of entries. context  any thread. */
size_t btree_frozen_count(const struct btree_frozen *f);

/**
 * The next value in ascending order of the keys, NULL at the end.
 * @c       all zeroes to begin with.
 * context  any thread, also while the index is changed.
 */
void *btree_frozen_next(const struct btree_frozen *f, struct btree_frozen_cursor *c);

#endif
