#ifndef LICTOR_HOSTS_CACHE_H
#define LICTOR_HOSTS_CACHE_H

// Answers about names until they expire. When a name's set of entries is full, the one that expires
// first makes room. Pure: time is an argument.

#include <stdint.h>

#include "control/base/hosts/answer.h"

#define HOSTS_CACHE_SETS 128u // a power of two
#define HOSTS_CACHE_WAYS 4u

struct hosts_entry;

// Begins zeroed.
struct hosts_cache {
        struct hosts_entry *sets[HOSTS_CACHE_SETS][HOSTS_CACHE_WAYS];
};

/**
 * Keep an answer in place of an older one. Without memory it is not kept.
 * @name      compared byte by byte.
 * @until_ms  when it expires.
 */
void hosts_cache_put(struct hosts_cache *cache, const char *name, const struct host_answer *answer,
                     uint64_t until_ms);

/** returns  an answer borrowed until the cache is changed, or NULL. */
const struct host_answer *hosts_cache_find(const struct hosts_cache *cache, const char *name,
                                           uint64_t now_ms);

/** Forget everything and free its memory. */
void hosts_cache_clear(struct hosts_cache *cache);

#endif
