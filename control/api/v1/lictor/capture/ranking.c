#include "control/api/v1/lictor/capture/ranking.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

static size_t place_of(struct ranking *r, const char *key)
{
        const uint64_t hash = XXH3_64bits(key, strlen(key));
        size_t place = 0;

        for (size_t i = 0; i < r->used; i++) {
                if (r->hashes[i] == hash && strcmp(r->entries[i].key, key) == 0)
                        return i;
                if (r->upper_bounds[i] < r->upper_bounds[place])
                        place = i;
        }
        if (r->used < RANKING_SIZE)
                place = r->used++;
        r->hashes[place] = hash;
        r->entries[place].count = 0;
        snprintf(r->entries[place].key, RANKING_KEY_SIZE, "%s", key);
        return place;
}

void ranking_add(struct ranking *ranking, const char *key, uint64_t weight)
{
        const size_t place = place_of(ranking, key);

        ranking->upper_bounds[place] += weight;
        ranking->entries[place].count += weight;
}

static int by_count(const void *left, const void *right)
{
        const struct ranked *a = left, *b = right;

        if (a->count != b->count)
                return a->count > b->count ? -1 : 1;
        return strcmp(a->key, b->key);
}

void ranking_finish(struct ranking *ranking)
{
        qsort(ranking->entries, ranking->used, sizeof(ranking->entries[0]), by_count);
}
