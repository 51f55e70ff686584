#ifndef LICTOR_GUARD_INTERNAL_H
#define LICTOR_GUARD_INTERNAL_H

/** What check_query.c and check_response_rrl.c share. Sets of a burst's messages are bits of a
 * word. */

#include "dataplane/guard/edns_edit.h"
#include "dataplane/guard/guard.h"

#define COOKIE_ROOM (DNS_OPTION_HEADER + COOKIE_SIZE)

#define UNLIKELY(condition) __builtin_expect((condition), 0)

/* A loop over a burst, with the registers to itself. */
#define STAGE __attribute__((flatten, noinline)) static

/* Only the upper half of the result is good. The secret factor keeps collisions from being chosen.
 */
static inline uint64_t guard_mix(uint64_t word, uint64_t factor)
{
        return (word ^ word >> 32) * factor;
}

static inline uint32_t upper_half(uint64_t word)
{
        return (uint32_t)(word >> 32);
}

static inline uint32_t set_of_all(size_t n)
{
        return (uint32_t)((UINT64_C(1) << n) - 1);
}

/*
 * Take a token for each key of a set. Apart from the loops that prefetch the buckets, which are
 * rarely in the cache. returns  those that get none.
 */
static inline uint32_t take_tokens(struct buckets *restrict table, const uint32_t keys[],
                                   uint32_t set, struct bucket_clock clock)
{
        uint32_t refused = 0;

        if (clock.cost == 0)
                return 0;
        for (; set != 0; set &= set - 1)
                if (UNLIKELY(!buckets_take(table, keys[__builtin_ctz(set)], clock)))
                        refused |= set & -set;
        return refused;
}

#endif
