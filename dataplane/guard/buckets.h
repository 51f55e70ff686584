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
        uint64_t pairs[1u << BUCKET_PAIR_BITS][2];
};

/* The time until a bucket is full. Times wrap, so that one in the past looks far ahead. */
static inline uint64_t bucket_debt_ns(uint64_t bucket, uint64_t now_ns)
{
        const uint64_t debt_ns = (bucket - (now_ns << BUCKET_TAG_BITS)) >> BUCKET_TAG_BITS;

        return debt_ns <= BUCKET_DEPTH_NS ? debt_ns : 0;
}

/** Take a token that comes back after @interval_ns. returns  whether there was one. */
static inline bool buckets_take(struct buckets *table, uint64_t hash, uint64_t interval_ns,
                                uint64_t now_ns)
{
        uint64_t *pair = table->pairs[hash >> (64 - BUCKET_PAIR_BITS)];
        const uint16_t tag = (uint16_t)(hash >> 32);
        const uint64_t first_ns = bucket_debt_ns(pair[0], now_ns),
                       second_ns = bucket_debt_ns(pair[1], now_ns);
        // Masks in place of branches, which many keys would make unpredictable.
        const uint64_t in_first = (uint16_t)pair[0] == tag, in_second = (uint16_t)pair[1] == tag;
        const uint64_t debt_ns = interval_ns + ((first_ns & -in_first) | (second_ns & -in_second));

        if (debt_ns > BUCKET_DEPTH_NS)
                return false;
        pair[~in_first & (in_second | (second_ns < first_ns))] =
            (now_ns + debt_ns) << BUCKET_TAG_BITS | tag;
        return true;
}

#endif
