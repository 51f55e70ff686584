#include "dataplane/guard/rules.h"

#include <stdlib.h>
#include <string.h>

#include "lictor/units.h"

bool guard_is_wanted(const struct guard_settings *settings)
{
        return settings->prefix_count > 0 || settings->client_rate > 0 ||
               settings->response_rate > 0 || settings->amplification > 0 || settings->cookies;
}

static uint64_t interval_ns(uint32_t rate)
{
        return rate > 0 ? (uint64_t)NS_PER_S / rate : 0;
}

struct guard_rules *guard_rules_compile(const struct guard_settings *settings,
                                        const struct guard_seed *seed)
{
        const size_t count = settings->prefix_count;
        struct guard_rules *rules = calloc(1, sizeof(*rules) + prefix_map_size(count));
        bool allows_others = true;

        if (rules == NULL)
                return NULL;
        for (size_t i = 0; i < count; i++)
                allows_others &= settings->prefixes[i].value == 0;
        rules->sources.ranges = rules->ranges;
        if (!prefix_map_fill(&rules->sources, settings->prefixes, count, allows_others)) {
                free(rules);
                return NULL;
        }
        rules->settings = *settings;
        rules->settings.prefixes = NULL;
        if (settings->secret_count == 0) {
                memcpy(rules->settings.secrets[0], seed->secret, sizeof(seed->secret));
                rules->settings.secret_count = 1;
        }
        for (size_t i = 0; i < ARRAY_LEN(rules->hash); i++)
                rules->hash[i] = seed->hash[i] | 1;
        rules->client_interval_ns = interval_ns(settings->client_rate);
        rules->response_interval_ns = interval_ns(settings->response_rate);
        rules->ipv6_mask = prefix_mask(settings->ipv6_prefix);
        rules->ipv4_mask = prefix_mask(PREFIX_MAPPED_BITS + settings->ipv4_prefix);
        return rules;
}

bool guard_rules_allow(const struct guard_rules *rules, struct flat_address address)
{
        return prefix_map_find(&rules->sources, address)->value != 0;
}

// @next  the range behind, or NULL.
static struct guard_span ipv4_span(const struct prefix_range *range,
                                   const struct prefix_range *next)
{
        const uint64_t mapped = flat_address_of((const uint8_t[4]){0}, true).low;
        const uint64_t first = flat_address_is_ipv4(range->first) ? range->first.low : mapped;
        const uint64_t end = next != NULL && flat_address_is_ipv4(next->first)
                                 ? next->first.low
                                 : mapped + (UINT64_C(1) << 32);

        return (struct guard_span){first, end - first};
}

// The networks of 64 bits that lie wholly in the range, but for the one that holds IPv4.
static struct guard_span ipv6_span(const struct prefix_range *range,
                                   const struct prefix_range *next)
{
        const uint64_t first =
            range->first.high + (range->first.low != 0 || range->first.high == 0);

        if (first == 0 || (next != NULL && next->first.high < first))
                return (struct guard_span){0};
        return (struct guard_span){first, (next != NULL ? next->first.high : 0) - first};
}

struct guard_span guard_rules_allowed_span(const struct guard_rules *rules,
                                           struct flat_address address)
{
        const struct prefix_range *range = prefix_map_find(&rules->sources, address);
        const struct prefix_range *next =
            range + 1 < rules->ranges + rules->sources.count ? range + 1 : NULL;

        if (range->value == 0)
                return (struct guard_span){0};
        return flat_address_is_ipv4(address) ? ipv4_span(range, next) : ipv6_span(range, next);
}
