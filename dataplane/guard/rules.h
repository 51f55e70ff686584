#ifndef LICTOR_GUARD_RULES_H
#define LICTOR_GUARD_RULES_H

/** The guard's settings, and their compiled form. docs/limits.md says what they mean. */

#include "dataplane/packet/prefix_map.h"

#define GUARD_RATE_MAX    1000000000u
#define GUARD_SECRET_MAX  2u
#define GUARD_SECRET_SIZE 16u

/* All zero: there is no guard. */
struct guard_settings {
        struct prefix *prefixes; /* value: whether they may ask */
        size_t prefix_count;
        uint32_t client_rate;   /* questions a second from one network; 0: any */
        uint32_t response_rate; /* RRL: like responses a second to one network; 0: any */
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

/* Immutable. */
struct guard_rules {
        struct guard_settings settings; /* without prefixes, with a secret */
        uint64_t hash[4];
        uint64_t client_interval_ns, response_interval_ns; /* 0: no limit */
        struct flat_address ipv6_mask, ipv4_mask;          /* of networks */
        struct prefix_map sources;
        struct prefix_range ranges[]; /* of sources */
};

/** Whether any setting is on. */
bool guard_is_wanted(const struct guard_settings *settings);

/** returns  NULL without memory; to be freed with free(). */
struct guard_rules *guard_rules_compile(const struct guard_settings *settings,
                                        const struct guard_seed *seed);

/** Whether an address may ask. */
bool guard_rules_allow(const struct guard_rules *rules, struct flat_address address);

/* The IPv4 addresses whose low half, or IPv6 addresses whose high half, is in [first, first +
 * count). */
struct guard_span {
        uint64_t first, count;
};

/** Allowed addresses of one's family around it; none if it is denied. */
struct guard_span guard_rules_allowed_span(const struct guard_rules *rules,
                                           struct flat_address address);

#endif
