#ifndef LICTOR_BTREE_INTERNAL_H
#define LICTOR_BTREE_INTERNAL_H

/**
 * The tree. All leaves are at the same depth. A node never stays full: it
 * is split as soon as its count reaches its capacity, and so an insertion always finds room.
 *
 * child[i] of an inner node has the keys below separator[i], child[i + 1] those from it on. A
 * separator is the shortest one possible and is owned by its node.
 */

#include "control/base/btree/btree.h"

#define LEAF_MAX  64
#define LEAF_MIN  (LEAF_MAX / 4)
#define INNER_MAX 64
#define INNER_MIN (INNER_MAX / 4)
#define DEPTH_MAX BTREE_DEPTH_MAX /* at least INNER_MIN children each: more than 2^60 entries */

#define LARGEST_UNKNOWN UINT64_MAX

/* The beginning of leaves and inner nodes. */
struct node {
        struct node *next_retired;
        uint64_t version;         /* of the index when the node was made */
        uint64_t retired_version; /* and when it was replaced or removed */
        uint64_t largest;         /* stamp; unknown only during a change, or if none are kept */
        bool is_leaf;
};

struct leaf {
        struct node head;
        uint32_t count;
        struct btree_entry entries[LEAF_MAX];
};

struct separator {
        uint8_t *key;
        uint32_t key_len;
};

struct inner {
        struct node head;
        uint32_t count; /* of children */
        void *children[INNER_MAX];
        struct separator separators[INNER_MAX - 1];
};

struct btree {
        void *root;     /* a leaf when depth is 0 */
        uint32_t depth; /* of inner nodes above the leaves */
        size_t count;   /* of entries */
        size_t memory_bytes;
        uint64_t generation; /* moves with every change */
        uint64_t version; /* moves with every freeze; a frozen state has the nodes up to its own */
        btree_stamp_fn stamp;
        struct frozen *newest;
        struct node *garbage; /* retired nodes that a released frozen state has left */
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

/** Make an empty node. */
struct leaf *btree_leaf_get(struct btree *ix);
struct inner *btree_inner_get(struct btree *ix);
/** Give up a leaf, which frozen states may still use. */
void btree_leaf_free(struct btree *ix, struct leaf *leaf);
/** Free a node with its separators. */
void btree_node_free(struct node *take_node);

/** Make the node at @link writable: a shared one is replaced by a copy. returns  that node. */
void *btree_own(struct btree *ix, void **link);
/** Likewise all nodes of a path. */
void btree_own_path(struct btree *ix, struct path *path);

/** Note that a value of the path's leaf has been replaced. @old, @new  either may be NULL. */
void btree_largest_note(const struct btree *ix, const struct path *path, const void *old,
                        const void *new);
/** Have the largest stamps of a path's nodes found again, by the second function. */
void btree_largest_forget(const struct btree *ix, const struct path *path);
void btree_largest_refresh(struct btree *ix);

/** The child of an inner node whose range of keys contains the bound. */
uint32_t btree_child_slot(const struct inner *node, const uint8_t *probe, size_t probe_len,
                          enum bound bound);

/** The shortest separator of two neighbours: above the left key, not above the right one. */
struct separator btree_separator_make(struct btree *ix, const struct btree_entry *left,
                                      const struct btree_entry *right);

/** Split the path's leaf, which is full. @slot  of the last insertion. */
void btree_split(struct btree *ix, struct path *path, uint32_t slot);

/** Refill or merge the path's leaf if it has become too small. */
void btree_shrink(struct btree *ix, struct path *path);

#endif
