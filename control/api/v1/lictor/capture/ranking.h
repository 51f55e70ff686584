#ifndef LICTOR_LICTOR_CAPTURE_RANKING_H
#define LICTOR_LICTOR_CAPTURE_RANKING_H

/**
 * The most frequent keys of a stream in fixed memory, by the Space-Saving algorithm: a new key
 * replaces the rarest one and inherits its count. A key with more than 1/RANKING_SIZE of the total
 * is always present. Pure.
 */

#include <stddef.h>
#include <stdint.h>

#define RANKING_SIZE     256u
#define RANKING_KEY_SIZE 1024u

struct ranked {
        uint64_t count; /* since it came in: at most total / RANKING_SIZE too low, never too high */
        char key[RANKING_KEY_SIZE];
};

/* Zeroed: empty. */
struct ranking {
        size_t used;
        uint64_t hashes[RANKING_SIZE], upper_bounds[RANKING_SIZE];
        struct ranked entries[RANKING_SIZE];
};

/** Count a key @weight times. @key  copied. */
void ranking_add(struct ranking *ranking, const char *key, uint64_t weight);

/** Sort the entries, the most frequent first. Nothing may be added afterwards. */
void ranking_finish(struct ranking *ranking);

#endif
