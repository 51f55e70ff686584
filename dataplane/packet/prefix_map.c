#include "dataplane/packet/prefix_map.h"

#include <stdlib.h>

#define ADDRESS_BITS 128u

static uint64_t top_bits(unsigned count)
{
        return count >= 64 ? UINT64_MAX : ~(UINT64_MAX >> count);
}

struct flat_address prefix_mask(unsigned length)
{
        return (struct flat_address){top_bits(length), top_bits(length > 64 ? length - 64 : 0)};
}

static bool is_below(struct flat_address a, struct flat_address b)
{
        // As one number, without a branch: a search would mispredict every other.
        __extension__ typedef unsigned __int128 number;

        return ((number)a.high << 64 | a.low) < ((number)b.high << 64 | b.low);
}

static struct flat_address first_of(const struct prefix *prefix)
{
        const struct flat_address mask = prefix_mask(prefix->length);

        return (struct flat_address){prefix->address.high & mask.high,
                                     prefix->address.low & mask.low};
}

static struct flat_address last_of(const struct prefix *prefix)
{
        const struct flat_address mask = prefix_mask(prefix->length);

        return (struct flat_address){prefix->address.high | ~mask.high,
                                     prefix->address.low | ~mask.low};
}

// Each prefix comes before those inside it; of equal ones the lowest value comes first.
static int compare_prefixes(const void *left, const void *right)
{
        const struct prefix *a = left, *b = right;
        const int order = is_below(first_of(b), first_of(a)) - is_below(first_of(a), first_of(b));

        if (order != 0)
                return order;
        return a->length != b->length ? a->length - b->length : a->value - b->value;
}

static void begin_range(struct prefix_map *map, struct flat_address first, uint16_t value)
{
        if (map->count > 0 && !is_below(map->ranges[map->count - 1].first, first))
                map->count--;
        if (map->count == 0 || map->ranges[map->count - 1].value != value)
                map->ranges[map->count++] = (struct prefix_range){first, value};
}

static void end_prefix(struct prefix_map *map, const struct prefix *prefix,
                       const struct prefix *outer)
{
        struct flat_address next = last_of(prefix);

        if (++next.low != 0 || ++next.high != 0)
                begin_range(map, next, outer->value);
}

// Sweep over sorted prefixes, with a stack of those that cover the present one.
static void make_ranges(struct prefix_map *map, const struct prefix sorted[], size_t count,
                        uint16_t others)
{
        const struct prefix everybody = {.value = others};
        const struct prefix *open[ADDRESS_BITS + 2] = {&everybody};
        unsigned depth = 0;

        map->count = 0;
        begin_range(map, everybody.address, everybody.value);
        for (const struct prefix *p = sorted; p < sorted + count; p++) {
                for (; depth > 0 && is_below(last_of(open[depth]), first_of(p)); depth--)
                        end_prefix(map, open[depth], open[depth - 1]);
                if (depth > 0 && open[depth]->length == p->length)
                        continue;
                open[++depth] = p;
                begin_range(map, first_of(p), p->value);
        }
        for (; depth > 0; depth--)
                end_prefix(map, open[depth], open[depth - 1]);
}

bool prefix_map_fill(struct prefix_map *map, const struct prefix prefixes[], size_t count,
                     uint16_t others)
{
        struct prefix *sorted = calloc(count + 1, sizeof(*sorted));

        if (sorted == NULL)
                return false;
        for (size_t i = 0; i < count; i++)
                sorted[i] = prefixes[i];
        qsort(sorted, count, sizeof(*sorted), compare_prefixes);
        make_ranges(map, sorted, count, others);
        free(sorted);
        return true;
}

const struct prefix_range *prefix_map_find(const struct prefix_map *map,
                                           struct flat_address address)
{
        const struct prefix_range *at = map->ranges;

        for (size_t count = map->count; count > 1; count -= count / 2) {
                const struct prefix_range *middle = at + count / 2;

                at = is_below(address, middle->first) ? at : middle;
        }
        return at;
}
