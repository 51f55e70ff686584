#include "control/api/v1/tag_set.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"

void tag_set_add(struct tag_set *set, const struct text_list *tags)
{
        for (uint32_t i = 0; i < tags->count; i++) {
                ARRAY_RESERVE(set->tags, set->count, set->capacity);
                set->tags[set->count++] = tags->items[i];
        }
}

void tag_set_order(struct tag_set *set)
{
        size_t kept = 0;

        if (set->count < 2)
                return;
        qsort(set->tags, set->count, sizeof(*set->tags), text_order);
        for (size_t i = 0; i < set->count; i++) {
                if (kept == 0 || strcmp(set->tags[kept - 1], set->tags[i]) != 0)
                        set->tags[kept++] = set->tags[i];
        }
        set->count = kept;
}
