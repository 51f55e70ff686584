#include "control/base/btree/btree_internal.h"
#include "control/base/bytes/memory.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

// The room that makes a leaf worth taking entries of a full neighbour.
#define LEAF_SPARE 8

struct separator btree_separator_make(struct btree *ix, const struct btree_entry *left,
                                      const struct btree_entry *right)
{
        uint32_t shared = 0;
        struct separator s;

        while (shared < left->key_len && shared < right->key_len &&
               left->key[shared] == right->key[shared])
                shared++;
        assert(shared < right->key_len);
        s.key_len = shared + 1;
        s.key = memory_get(s.key_len);
        memcpy(s.key, right->key, s.key_len);
        ix->memory_bytes += s.key_len;
        return s;
}

static void drop_separator(struct btree *ix, struct separator *s)
{
        ix->memory_bytes -= s->key_len;
        free(s->key);
}

static void grow_root(struct btree *ix, struct separator s, void *right)
{
        struct inner *root = btree_inner_get(ix);

        assert(ix->depth < DEPTH_MAX);
        root->count = 2;
        root->children[0] = ix->root;
        root->children[1] = right;
        root->separators[0] = s;
        ix->root = root;
        ix->depth++;
}

static void insert_child(struct inner *node, uint32_t slot, struct separator s, void *right)
{
        memmove(&node->children[slot + 2], &node->children[slot + 1],
                (node->count - slot - 1) * sizeof(node->children[0]));
        memmove(&node->separators[slot + 1], &node->separators[slot],
                (node->count - slot - 1) * sizeof(node->separators[0]));
        node->children[slot + 1] = right;
        node->separators[slot] = s;
        node->count++;
}

// Splits a full inner node; the separator between the halves moves to the parent.
static struct inner *split_inner(struct btree *ix, struct inner *node, uint32_t keep,
                                 struct separator *middle)
{
        struct inner *right = btree_inner_get(ix);

        *middle = node->separators[keep - 1];
        right->count = node->count - keep;
        memcpy(right->children, &node->children[keep], right->count * sizeof(node->children[0]));
        memcpy(right->separators, &node->separators[keep],
               (right->count - 1) * sizeof(node->separators[0]));
        node->count = keep;
        return right;
}

static void insert_up(struct btree *ix, struct path *path, struct separator s, void *right)
{
        for (uint32_t level = ix->depth; level-- > 0;) {
                struct inner *node = path->inners[level];
                uint32_t slot = path->slots[level];

                insert_child(node, slot, s, right);
                if (node->count < INNER_MAX)
                        return;
                // Insertions in ascending order leave full nodes behind instead of half-empty ones.
                right = split_inner(
                    ix, node, slot + 2 == INNER_MAX ? INNER_MAX - INNER_MIN : INNER_MAX / 2, &s);
        }
        grow_root(ix, s, right);
}

static void remove_child(struct btree *ix, struct inner *node, uint32_t slot)
{
        drop_separator(ix, &node->separators[slot]);
        memmove(&node->separators[slot], &node->separators[slot + 1],
                (node->count - slot - 2) * sizeof(node->separators[0]));
        memmove(&node->children[slot + 1], &node->children[slot + 2],
                (node->count - slot - 2) * sizeof(node->children[0]));
        node->count--;
}

// Makes a child writable, for a change of its entries.
static void *own_child(struct btree *ix, struct inner *parent, uint32_t slot)
{
        struct node *child = btree_own(ix, &parent->children[slot]);

        child->largest = LARGEST_UNKNOWN;
        return child;
}

// Merges the leaves on both sides of a separator, or balances them.
static void level_leaves(struct btree *ix, const struct path *path, uint32_t slot)
{
        struct inner *parent = path->inners[ix->depth - 1];
        struct leaf *left = own_child(ix, parent, slot);
        struct leaf *right = parent->children[slot + 1];
        uint32_t total = left->count + right->count;
        uint32_t keep = total / 2;

        if (total < LEAF_MAX) {
                memcpy(&left->entries[left->count], right->entries,
                       right->count * sizeof(struct btree_entry));
                left->count = total;
                btree_leaf_free(ix, right);
                remove_child(ix, parent, slot);
                return;
        }
        right = own_child(ix, parent, slot + 1);
        if (left->count < keep) {
                uint32_t moved = keep - left->count;

                memcpy(&left->entries[left->count], right->entries,
                       moved * sizeof(struct btree_entry));
                memmove(right->entries, &right->entries[moved],
                        (right->count - moved) * sizeof(struct btree_entry));
        } else {
                uint32_t moved = left->count - keep;

                memmove(&right->entries[moved], right->entries,
                        right->count * sizeof(struct btree_entry));
                memcpy(right->entries, &left->entries[keep], moved * sizeof(struct btree_entry));
        }
        left->count = keep;
        right->count = total - keep;
        drop_separator(ix, &parent->separators[slot]);
        parent->separators[slot] =
            btree_separator_make(ix, &left->entries[keep - 1], &right->entries[0]);
}

static bool is_last_leaf(const struct btree *ix, const struct path *path)
{
        for (uint32_t level = 0; level < ix->depth; level++) {
                if (path->slots[level] + 1 < path->inners[level]->count)
                        return false;
        }
        return true;
}

// Passing entries to a neighbour, as in a B*-tree, keeps leaves fuller than splitting at once.
static bool share_with_neighbour(struct btree *ix, const struct path *path)
{
        const struct inner *parent = path->inners[ix->depth - 1];
        const uint32_t slot = path->slots[ix->depth - 1];

        for (uint32_t left = slot > 0 ? slot - 1 : 0; left <= slot && left + 1 < parent->count;
             left++) {
                const struct leaf *neighbour = parent->children[left == slot ? slot + 1 : left];

                if (neighbour->count <= LEAF_MAX - LEAF_SPARE) {
                        level_leaves(ix, path, left);
                        return true;
                }
        }
        return false;
}

void btree_split(struct btree *ix, struct path *path, uint32_t slot)
{
        struct leaf *leaf = path->leaf;
        uint32_t keep = LEAF_MAX / 2;
        struct leaf *right;

        if (slot == LEAF_MAX - 1 && is_last_leaf(ix, path))
                keep = LEAF_MAX - 1;
        else if (ix->depth > 0 && share_with_neighbour(ix, path))
                return;
        right = btree_leaf_get(ix);
        right->count = leaf->count - keep;
        memcpy(right->entries, &leaf->entries[keep], right->count * sizeof(struct btree_entry));
        leaf->count = keep;
        insert_up(ix, path, btree_separator_make(ix, &leaf->entries[keep - 1], &right->entries[0]),
                  right);
}

static void rotate_from_right(struct inner *parent, uint32_t slot)
{
        struct inner *left = parent->children[slot];
        struct inner *right = parent->children[slot + 1];

        left->separators[left->count - 1] = parent->separators[slot];
        left->children[left->count++] = right->children[0];
        parent->separators[slot] = right->separators[0];
        right->count--;
        memmove(right->children, right->children + 1, right->count * sizeof(right->children[0]));
        memmove(right->separators, right->separators + 1,
                (right->count - 1) * sizeof(right->separators[0]));
}

static void rotate_from_left(struct inner *parent, uint32_t slot)
{
        struct inner *left = parent->children[slot];
        struct inner *right = parent->children[slot + 1];

        memmove(right->children + 1, right->children, right->count * sizeof(right->children[0]));
        memmove(right->separators + 1, right->separators,
                (right->count - 1) * sizeof(right->separators[0]));
        right->count++;
        right->children[0] = left->children[--left->count];
        right->separators[0] = parent->separators[slot];
        parent->separators[slot] = left->separators[left->count - 1];
}

static void level_inners(struct btree *ix, struct inner *parent, uint32_t slot)
{
        struct inner *left = own_child(ix, parent, slot);
        struct inner *right = own_child(ix, parent, slot + 1);
        struct separator *between = &parent->separators[slot];

        if (left->count + right->count >= INNER_MAX) {
                if (left->count < right->count)
                        rotate_from_right(parent, slot);
                else
                        rotate_from_left(parent, slot);
                return;
        }
        left->separators[left->count - 1] = *between;
        memcpy(&left->separators[left->count], right->separators,
               (right->count - 1) * sizeof(right->separators[0]));
        memcpy(&left->children[left->count], right->children,
               right->count * sizeof(right->children[0]));
        left->count += right->count;
        free(right);
        ix->memory_bytes -= sizeof(*right);
        // The separator has moved into the merged node.
        *between = (struct separator){NULL, 0};
        remove_child(ix, parent, slot);
}

void btree_shrink(struct btree *ix, struct path *path)
{
        for (uint32_t level = ix->depth; level-- > 0;) {
                struct inner *parent = path->inners[level];
                uint32_t slot = path->slots[level];

                slot = slot > 0 ? slot - 1 : slot;
                if (level + 1 == ix->depth)
                        level_leaves(ix, path, slot);
                else
                        level_inners(ix, parent, slot);
                if (parent->count >= INNER_MIN)
                        return;
        }
        if (ix->depth > 0 && ((struct inner *)ix->root)->count == 1) {
                struct inner *root = ix->root;

                ix->root = root->children[0];
                ix->depth--;
                ix->memory_bytes -= sizeof(*root);
                free(root);
        }
}
