#ifndef LICTOR_PREFIX_MAP_H
#define LICTOR_PREFIX_MAP_H

/** Longest-prefix match over both families: prefixes flattened into ranges, searched by halving. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lictor/bytes.h"

#define PREFIX_MAP_MAX     65536u /* prefixes in a map, so that a search takes 18 steps at most */
#define PREFIX_MAPPED_BITS 96u    /* in front of an IPv4 address */

/* An address as a number of 128 bits; IPv4 is mapped into ::ffff:0:0/96. */
struct flat_address {
        uint64_t high, low;
};

struct prefix {
        struct flat_address address;
        uint8_t length; /* of the 128 bits */
        uint16_t value;
};

/* The addresses from `first` up to the next range. */
struct prefix_range {
        struct flat_address first;
        uint16_t value;
};

struct prefix_map {
        struct prefix_range *ranges; /* ascending from address 0 */
        size_t count;
};

/** The bytes of ranges that a map of @count prefixes may need. */
static inline size_t prefix_map_size(size_t count)
{
        return (2 * count + 1) * sizeof(struct prefix_range);
}

/**
 * Fill a map whose ranges point to prefix_map_size() bytes. Of equal prefixes the one with the
 * lowest value counts.
 * @others  the value of addresses in no prefix. returns  false without memory.
 */
bool prefix_map_fill(struct prefix_map *map, const struct prefix prefixes[], size_t count,
                     uint16_t others);

/** The range that holds an address. */
const struct prefix_range *prefix_map_find(const struct prefix_map *map,
                                           struct flat_address address);

/** The address whose first @length bits are set. */
struct flat_address prefix_mask(unsigned length);

static inline struct flat_address flat_address_of(const void *bytes, bool is_ipv4)
{
        const uint8_t *at = bytes;

        if (is_ipv4)
                return (struct flat_address){0, UINT64_C(0xffff00000000) | load_be32(at)};
        return (struct flat_address){(uint64_t)load_be32(at) << 32 | load_be32(at + 4),
                                     (uint64_t)load_be32(at + 8) << 32 | load_be32(at + 12)};
}

static inline bool flat_address_is_ipv4(struct flat_address address)
{
        return (address.high | (address.low >> 32 ^ 0xffff)) == 0;
}

#endif
