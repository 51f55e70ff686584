#ifndef LICTOR_BTREE_INTERNAL_H
#define LICTOR_BTREE_INTERNAL_H

/**
 * The tree. All leaves are at the same depth and linked in key order. A node never stays full: it
 * is split as soon as its count reaches its capacity, and so an insertion always finds room.
 *
 * child[i] of an inner node has the keys below separator[i], child[i + 1] those from it on. A
 * separator is the shortest one possible and is owned by the tree.
 */

#include "control/base/btree/btree.h"

#define LEAF_MAX  64
#define LEAF_MIN  (LEAF_MAX / 4)
#define INNER_MAX 64
#define INNER_MIN (INNER_MAX / 4)
#define DEPTH_MAX 16 /* at least INNER_MIN children each: more than 2^60 entries */

struct leaf {
        struct leaf *next;
        uint32_t count;
        uint32_t version; /* of the index when the leaf was made */
        struct btree_entry entries[LEAF_MAX];
};

struct separator {
        uint8_t *key;
        uint32_t key_len;
};

struct inner {
        uint32_t count; /* of children */
        void *children[INNER_MAX];
        struct separator separators[INNER_MAX - 1];
};

struct btree {
        void *root;     /* a leaf when depth is 0 */
        uint32_t depth; /* of inner nodes above the leaves */
        size_t count;   /* of entries */
        size_t leaf_count;
        size_t memory_bytes;
        uint64_t generation; /* moves with every change */
        uint32_t version;    /* moves with every freeze */
        struct btree_frozen *newest;
        struct leaf *garbage; /* retired leaves that no frozen state uses */
};

struct btree_frozen {
        struct btree *index;
        struct btree_frozen *older, *newer;
        struct leaf *retired, *last_retired; /* leaves kept for this state and older ones */
        size_t entry_count;
        size_t leaf_count;
        uint32_t version; /* leaves up to this version are shared with it */
        const struct leaf *leaves[];
};

/* The path from the root to a leaf. */
struct path {
        struct inner *inners[DEPTH_MAX];
        uint32_t slots[DEPTH_MAX]; /* the child taken in each node */
        struct leaf *leaf;
};

enum bound {
        BOUND_KEY,   /* the first key not below the probe */
        BOUND_PREFIX /* the first key after all that begin with the probe */
};

/** The leaf whose range of keys contains the bound. @path  may be NULL. */
struct leaf *btree_descend(const struct btree *ix, const uint8_t *probe, size_t probe_len,
                           enum bound bound, struct path *path);

/** The first slot at or after the bound; the leaf's count when there is none. */
uint32_t btree_leaf_slot(const struct leaf *leaf, const uint8_t *probe, size_t probe_len,
                         enum bound bound);

/** Make an empty leaf; give one up, which frozen states may still use. */
struct leaf *btree_leaf_get(struct btree *ix);
void btree_leaf_free(struct btree *ix, struct leaf *leaf);

/**
 * Make a leaf writable: a shared one is replaced by a copy.
 * @slot    in the path's lowest inner node; without one the root is the leaf.
 */
struct leaf *btree_leaf_own(struct btree *ix, const struct path *path, uint32_t slot);

/** The shortest separator of two neighbours: above the left key, not above the right one. */
struct separator btree_separator_make(struct btree *ix, const struct btree_entry *left,
                                      const struct btree_entry *right);

/** Split the path's leaf, which is full. @slot  of the last insertion. */
void btree_split(struct btree *ix, struct path *path, uint32_t slot);

/** Refill or merge the path's leaf if it has become too small. */
void btree_shrink(struct btree *ix, struct path *path);

#endif
