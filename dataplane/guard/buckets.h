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

/* The lower half of a hash, masked, is its pair's offset. The upper half is its tag. */
static inline uint64_t *buckets_pair(struct buckets *table, uint32_t hash)
{
        return (uint64_t *)((char *)table->pairs +
                            (hash & (sizeof(table->pairs) - sizeof(table->pairs[0]))));
}

#define BUCKET_DEPTH ((uint64_t)BUCKET_DEPTH_NS << BUCKET_TAG_BITS)

/* Times in the form of a bucket's word. They wrap, so only differences count. */
struct bucket_clock {
        uint64_t full; /* of a bucket that has just become full */
        uint64_t cost; /* of a token */
};

/** @interval_ns  after which a token comes back. */
static inline struct bucket_clock bucket_clock(uint64_t interval_ns, uint64_t now_ns)
{
        return (struct bucket_clock){now_ns << BUCKET_TAG_BITS, interval_ns << BUCKET_TAG_BITS};
}

/* A time that is further ahead than a bucket is deep has passed. */
static inline bool bucket_take(uint64_t *bucket, uint64_t full, uint64_t cost)
{
        const uint64_t ahead = *bucket - full, debt = (ahead <= BUCKET_DEPTH ? ahead : 0) + cost;

        if (debt > BUCKET_DEPTH)
                return false;
        *bucket = full + debt;
        return true;
}

/** Take a token. returns  whether there was one; if not, nothing has changed. */
static inline bool buckets_take(struct buckets *table, uint32_t hash, struct bucket_clock clock)
{
        uint64_t *pair = buckets_pair(table, hash);
        const uint64_t full = clock.full | hash >> BUCKET_TAG_BITS;
        const uint64_t first = pair[0], second = pair[1];
        const uint64_t beyond = clock.full + BUCKET_DEPTH + UINT16_MAX + 1;

        if ((uint16_t)first == (uint16_t)full)
                return bucket_take(&pair[0], full, clock.cost);
        if ((uint16_t)second == (uint16_t)full)
                return bucket_take(&pair[1], full, clock.cost);
        // Both are written: later loads would wait for a store whose address depends on the pair.
        pair[1] = first - beyond > second - beyond ? first : second;
        pair[0] = full + clock.cost;
        return true;
}

#endif
