#ifndef LICTOR_HEARTBEAT_DIRTY_SET_H
#define LICTOR_HEARTBEAT_DIRTY_SET_H

/**
 * A set of numbers that any thread adds to and one thread takes from: a wait-free bitmap with a
 * summary. Unlike a ring it cannot overflow, and a number added twice is taken once. What was
 * written before a number was added is visible to its taker. Zeroed memory is an empty set.
 */

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define DIRTY_SET_SIZE (1u << 21)

struct dirty_set {
        atomic_bool is_signalled;
        _Atomic uint64_t summary[DIRTY_SET_SIZE / 64 / 64]; /* a bit for each word */
        _Atomic uint64_t words[DIRTY_SET_SIZE / 64];
        /* The taker's sweep, and the bits it has claimed but not yet returned. */
        uint32_t summary_index, word_index;
        uint64_t summary_bits, word_bits;
};

/** returns  true if the taker has to be woken. */
bool dirty_set_add(struct dirty_set *set, uint32_t number);

/** Take up to n numbers. returns  how many; after n, call again without waiting to be woken. */
unsigned dirty_set_take(struct dirty_set *set, uint32_t out[], unsigned n);

#endif
