#include "control/base/hosts/cache.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

struct hosts_entry {
        uint64_t until_ms;
        struct host_answer *answer;
        char name[];
};

static size_t set_of(const char *name)
{
        return XXH3_64bits(name, strlen(name)) & (HOSTS_CACHE_SETS - 1);
}

static void free_entry(struct hosts_entry *entry)
{
        if (entry != NULL)
                free(entry->answer);
        free(entry);
}

static struct hosts_entry *make_entry(const char *name, const struct host_answer *answer,
                                      uint64_t until_ms)
{
        size_t size = strlen(name) + 1;
        struct hosts_entry *entry = malloc(sizeof(*entry) + size);

        if (entry == NULL)
                return NULL;
        entry->until_ms = until_ms;
        entry->answer = host_answer_copy(answer, 0);
        memcpy(entry->name, name, size);
        if (entry->answer != NULL)
                return entry;
        free(entry);
        return NULL;
}

void hosts_cache_put(struct hosts_cache *cache, const char *name, const struct host_answer *answer,
                     uint64_t until_ms)
{
        struct hosts_entry **set = cache->sets[set_of(name)], **place = &set[0];

        for (size_t i = 0; i < HOSTS_CACHE_WAYS; i++) {
                if (set[i] != NULL && strcmp(set[i]->name, name) == 0) {
                        place = &set[i];
                        break;
                }
                if (*place != NULL && (set[i] == NULL || set[i]->until_ms < (*place)->until_ms))
                        place = &set[i];
        }
        free_entry(*place);
        *place = make_entry(name, answer, until_ms);
}

const struct host_answer *hosts_cache_find(const struct hosts_cache *cache, const char *name,
                                           uint64_t now_ms)
{
        struct hosts_entry *const *set = cache->sets[set_of(name)];

        for (size_t i = 0; i < HOSTS_CACHE_WAYS; i++) {
                if (set[i] != NULL && set[i]->until_ms > now_ms && strcmp(set[i]->name, name) == 0)
                        return set[i]->answer;
        }
        return NULL;
}

void hosts_cache_clear(struct hosts_cache *cache)
{
        for (size_t i = 0; i < HOSTS_CACHE_SETS; i++) {
                for (size_t j = 0; j < HOSTS_CACHE_WAYS; j++) {
                        free_entry(cache->sets[i][j]);
                        cache->sets[i][j] = NULL;
                }
        }
}
