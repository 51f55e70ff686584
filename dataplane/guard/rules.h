#ifndef LICTOR_GUARD_RULES_H
#define LICTOR_GUARD_RULES_H

/** The guard's settings, and their compiled form. README.md says what they mean to clients. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lictor/bytes.h"

#define GUARD_PREFIX_MAX  65536u
#define GUARD_RATE_MAX    1000000000u
#define GUARD_SECRET_MAX  2u
#define GUARD_SECRET_SIZE 16u

/* An address as a number of 128 bits; IPv4 is mapped into ::ffff:0:0/96. */
struct guard_address {
        uint64_t high, low;
};

struct guard_prefix {
        struct guard_address address;
        uint8_t length; /* of the 128 bits */
        bool allows;
};

/* All zero: there is no guard. */
struct guard_settings {
        struct guard_prefix *prefixes;
        size_t prefix_count;
        uint32_t client_rate;   /* questions a second from one network; 0: any */
        uint32_t response_rate; /* like answers a second to one network; 0: any */
        uint32_t slip; /* one in so many answers above that rate is truncated, not dropped */
        uint32_t amplification;            /* an answer's size over its question's; 0: any */
        uint32_t ipv4_prefix, ipv6_prefix; /* the bits that make a network */
        bool cookies;
        unsigned secret_count; /* the first signs; 0: the seed's does */
        uint8_t secrets[GUARD_SECRET_MAX][GUARD_SECRET_SIZE];
};

/* Random, and the same for a process's life: buckets and cookies outlast a change of rules. */
struct guard_seed {
        uint64_t hash[4];
        uint8_t secret[GUARD_SECRET_SIZE];
};

/* The addresses from `first` up to the next range. */
struct guard_range {
        struct guard_address first;
        bool allows;
};

/* Immutable. */
struct guard_rules {
        struct guard_settings settings; /* without prefixes, with a secret */
        uint64_t hash[4];
        uint64_t client_interval_ns, response_interval_ns; /* 0: no limit */
        struct guard_address ipv6_mask, ipv4_mask;         /* of networks */
        size_t range_count;
        struct guard_range ranges[]; /* ascending from address 0 */
};

/** Whether any setting is on. */
bool guard_is_wanted(const struct guard_settings *settings);

/** returns  NULL without memory; to be freed with free(). */
struct guard_rules *guard_rules_compile(const struct guard_settings *settings,
                                        const struct guard_seed *seed);

/** Whether an address may ask; 17 steps at most. */
bool guard_rules_allow(const struct guard_rules *rules, struct guard_address address);

/* The IPv4 addresses whose low half is in [first, first + count). */
struct guard_span {
        uint64_t first, count;
};

/** The allowed IPv4 addresses around one; none if it is denied, or IPv6. */
struct guard_span guard_rules_allowed_span(const struct guard_rules *rules,
                                           struct guard_address address);

static inline struct guard_address guard_address_of(const void *bytes, bool is_ipv4)
{
        const uint8_t *at = bytes;

        if (is_ipv4)
                return (struct guard_address){0, UINT64_C(0xffff00000000) | load_be32(at)};
        return (struct guard_address){(uint64_t)load_be32(at) << 32 | load_be32(at + 4),
                                      (uint64_t)load_be32(at + 8) << 32 | load_be32(at + 12)};
}

static inline bool guard_address_is_ipv4(struct guard_address address)
{
        return (address.high | (address.low >> 32 ^ 0xffff)) == 0;
}

#endif
