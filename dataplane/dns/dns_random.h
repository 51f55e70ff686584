#ifndef LICTOR_DNS_RANDOM_H
#define LICTOR_DNS_RANDOM_H

/* Which instances an answer holds, and in which order: uniform, cheap, and repeatable by seed. */

#include <stdint.h>

#include "dataplane/dns/dns_burst.h"
#include "lictor/random.h"

/* Small choices draw from all records; large ones from a window of this many neighbours. */
#define DNS_CHOICE_WINDOW 4096u

/* Each message of a burst draws from a sequence of its own, whichever is answered first. */
static inline struct dns_random dns_random_of_message(struct dns_random burst, size_t i)
{
        return (struct dns_random){burst.state + i * UINT64_C(0xd1342543de82ef95)};
}

/* 0 <= result < n; the bias of n in 2^32 is not worth a division. */
static inline uint32_t dns_random_below(struct dns_random *random, uint32_t n)
{
        return (uint32_t)((random_next(&random->state) >> 32) * n >> 32);
}

/* One random word serves so many draws below DNS_CHOICE_WINDOW, and has 16 bits to spare. */
#define DNS_DRAWS_PER_WORD 4u

/* Take a number below n from a random word, and leave the rest of its randomness there. */
static inline uint32_t dns_random_take(uint64_t *word, uint32_t n)
{
        const uint32_t number = (uint32_t)(__extension__(unsigned __int128) * word * n >> 64);

        // Multiplied again, as GCC takes both halves of one product through the stack.
        *word *= n;
        return number;
}

/** The first three picks of dns_choose(), without a branch. With n = 2 the third is 2. */
static inline void dns_choose_three(struct dns_random *random, uint32_t n, uint32_t picks[3])
{
        uint64_t word = random_next(&random->state);
        const uint32_t first = dns_random_take(&word, n);
        const uint32_t second = 1 + dns_random_take(&word, n - 1);
        const uint32_t third = 2 + dns_random_take(&word, n - 2);

        picks[0] = first;
        picks[1] = second * (second != first);
        picks[2] =
            third * ((third != first) & (third != second)) + ((third == second) & (first != 1));
}

/**
 * Draw k distinct indexes below n, in random order.
 *
 * Every sequence is equally likely up to k = 8 or n = DNS_CHOICE_WINDOW. Beyond both, the k come
 * from a window of DNS_CHOICE_WINDOW consecutive indexes that starts anywhere and wraps around:
 * each index is as likely as any other, but neighbours come together more often.
 * Up to that n, more picks from the same seed begin with the fewer.
 *
 * @k      0..min(n, DNS_CHOICE_WINDOW), asserted.
 * @picks  room for k.
 */
void dns_choose(struct dns_random *random, uint32_t n, uint32_t k, uint32_t picks[]);

#endif
