#include "control/base/hosts/cache.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

struct names_entry {
        uint64_t until_ms;
        struct name_answer *answer;
        char name[];
};

static size_t set_of(const char *name)
{
        return XXH3_64bits(name, strlen(name)) & (NAMES_CACHE_SETS - 1);
}

static void free_entry(struct names_entry *entry)
{
        if (entry != NULL)
                free(entry->answer);
        free(entry);
}

static struct names_entry *make_entry(const char *name, const struct name_answer *answer,
                                      uint64_t until_ms)
{
        size_t size = strlen(name) + 1;
        struct names_entry *entry = malloc(sizeof(*entry) + size);

        if (entry == NULL)
                return NULL;
        entry->until_ms = until_ms;
        entry->answer = name_answer_copy(answer, 0);
        memcpy(entry->name, name, size);
        if (entry->answer != NULL)
                return entry;
        free(entry);
        return NULL;
}

void names_cache_put(struct names_cache *cache, const char *name, const struct name_answer *answer,
                     uint64_t until_ms)
{
        struct names_entry **set = cache->sets[set_of(name)], **place = &set[0];

        for (size_t i = 0; i < NAMES_CACHE_WAYS; i++) {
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

const struct name_answer *names_cache_find(const struct names_cache *cache, const char *name,
                                           uint64_t now_ms)
{
        struct names_entry *const *set = cache->sets[set_of(name)];

        for (size_t i = 0; i < NAMES_CACHE_WAYS; i++) {
                if (set[i] != NULL && set[i]->until_ms > now_ms && strcmp(set[i]->name, name) == 0)
                        return set[i]->answer;
        }
        return NULL;
}

void names_cache_clear(struct names_cache *cache)
{
        for (size_t i = 0; i < NAMES_CACHE_SETS; i++) {
                for (size_t j = 0; j < NAMES_CACHE_WAYS; j++) {
                        free_entry(cache->sets[i][j]);
                        cache->sets[i][j] = NULL;
                }
        }
}
