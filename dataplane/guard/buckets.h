#ifndef LICTOR_GUARD_BUCKETS_H
#define LICTOR_GUARD_BUCKETS_H

/**
 * Token buckets in a fixed table, each holding a second's worth. A bucket is one word: the time at
 * which it is full again (the generic cell rate algorithm) above 16 bits of its key's hash. A new
 * key replaces the fuller bucket of a pair, so that a flood of forged sources neither starves
 * anybody nor pushes out those who are being limited. Zeroed, the table is empty.
 */

#include <stdbool.h>
#include <stdint.h>

#define BUCKET_PAIR_BITS 12
#define BUCKET_TAG_BITS  16
#define BUCKET_DEPTH_NS  1000000000u

struct buckets {
        _Alignas(16) uint64_t pairs[1u << BUCKET_PAIR_BITS][2];
};

static inline uint64_t *buckets_pair(struct buckets *table, uint64_t hash)
{
        return table->pairs[hash >> (64 - BUCKET_PAIR_BITS)];
}

#define BUCKET_DEPTH ((uint64_t)BUCKET_DEPTH_NS << BUCKET_TAG_BITS)

/* Times in the form of a bucket's word. They wrap, so only differences count. */
struct bucket_clock {
        uint64_t empty; /* of a bucket that is empty now */
        uint64_t cost;  /* of a token */
};

/** @interval_ns  after which a token comes back. */
static inline struct bucket_clock bucket_clock(uint64_t interval_ns, uint64_t now_ns)
{
        return (struct bucket_clock){(now_ns << BUCKET_TAG_BITS) + BUCKET_DEPTH,
                                     interval_ns << BUCKET_TAG_BITS};
}

/** Take a token. returns  whether there was one; if not, nothing has changed. */
static inline bool buckets_take(struct buckets *table, uint64_t hash, struct bucket_clock clock)
{
        uint64_t *pair = buckets_pair(table, hash);
        const uint64_t empty = clock.empty | (uint16_t)(hash >> 32);

        for (unsigned i = 0; i < 2; i++) {
                const uint64_t credit = empty - pair[i];

                if ((uint16_t)credit != 0)
                        continue;
                if (credit < clock.cost)
                        return false;
                pair[i] = empty - (credit < BUCKET_DEPTH ? credit : BUCKET_DEPTH) + clock.cost;
                return true;
        }
        // Both are written: later loads would wait for a store whose address depends on the pair.
        pair[1] = (clock.empty | UINT16_MAX) - pair[1] > (clock.empty | UINT16_MAX) - pair[0]
                      ? pair[0]
                      : pair[1];
        pair[0] = empty - BUCKET_DEPTH + clock.cost;
        return true;
}

#endif
