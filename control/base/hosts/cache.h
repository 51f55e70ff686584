#ifndef LICTOR_HOSTS_CACHE_H
#define LICTOR_HOSTS_CACHE_H

// Answers about names until they expire. When a name's set of entries is full, the one that expires
// first makes room. Pure: time is an argument.

#include <stdint.h>

#include "control/base/hosts/answer.h"

#define NAMES_CACHE_SETS 128u // a power of two
#define NAMES_CACHE_WAYS 4u

struct names_entry;

// Begins zeroed.
struct names_cache {
        struct names_entry *sets[NAMES_CACHE_SETS][NAMES_CACHE_WAYS];
};

/**
 * Keep an answer in place of an older one. Without memory it is not kept.
 * @name      compared byte by byte.
 * @until_ms  when it expires.
 */
void names_cache_put(struct names_cache *cache, const char *name, const struct name_answer *answer,
                     uint64_t until_ms);

/** returns  an answer borrowed until the cache is changed, or NULL. */
const struct name_answer *names_cache_find(const struct names_cache *cache, const char *name,
                                           uint64_t now_ms);

/** Forget everything and free its memory. */
void names_cache_clear(struct names_cache *cache);

#endif
