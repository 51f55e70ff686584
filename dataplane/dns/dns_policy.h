#ifndef LICTOR_DNS_POLICY_H
#define LICTOR_DNS_POLICY_H

/** How answers depend on who asks, and what EDNS tells beside them (docs/views.md). */

#include "dataplane/packet/prefix_map.h"

#define DNS_VIEWS_MAX     4096u
#define DNS_VIEW_TAGS_MAX 4u
#define DNS_SUBSET_MAX    32u
#define DNS_NSID_MAX      64u

struct dns_view {
        char name[64];
        uint8_t tags[DNS_VIEW_TAGS_MAX][64]; /* lower-cased labels, the preferred one first */
        uint8_t tag_count;
        uint8_t subset; /* records of a service that one client sees; 0: all */
        bool strict;    /* instances without any of the tags are never answered */
};

/* All zero: there is no policy. */
struct dns_policy_settings {
        struct dns_view *views;
        size_t view_count;
        struct prefix *subnets; /* value: 1 + the position of their view */
        size_t subnet_count;
        struct prefix *resolvers; /* whose client subnet option is believed; value: 1 */
        size_t resolver_count;
        uint8_t subset; /* of clients in no view */
        bool extended_errors;
        char nsid[DNS_NSID_MAX + 1];
};

/* Immutable. */
struct dns_policy {
        bool by_client; /* there are views or subsets */
        bool has_tags;  /* in some view */
        bool extended_errors;
        uint8_t nsid_length;
        char nsid[DNS_NSID_MAX];
        struct dns_view *views; /* by number; 0 is for clients in no view */
        struct prefix_map subnets, resolvers;
        struct prefix_range ranges[]; /* of both maps; the views follow */
};

/* Who asks one question. All zero: anybody. */
struct dns_client {
        struct flat_address address;
        uint16_t view;
        uint8_t subset;
        bool by_ecs; /* the address is that of the client subnet option */
};

struct dns_query;

/** returns  NULL without memory; to be freed with free(). */
struct dns_policy *dns_policy_compile(const struct dns_policy_settings *settings);

/** The client of a question that came from @source. @policy  may be NULL. */
struct dns_client dns_policy_client(const struct dns_policy *policy, struct flat_address source,
                                    const struct dns_query *query);

/** The view whose tags select the instances for a question, or NULL. */
const struct dns_view *dns_policy_selector(const struct dns_policy *policy,
                                           const struct dns_client *client,
                                           const struct dns_query *query);

#endif
