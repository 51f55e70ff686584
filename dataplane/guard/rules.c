#include "dataplane/guard/rules.h"

#include <stdlib.h>
#include <string.h>

#define NS_PER_S 1000000000u

bool guard_is_wanted(const struct guard_settings *settings)
{
        return settings->prefix_count > 0 || settings->client_rate > 0 ||
               settings->response_rate > 0 || settings->amplification > 0 || settings->cookies;
}

static uint64_t interval_ns(uint32_t rate)
{
        return rate > 0 ? NS_PER_S / rate : 0;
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

struct guard_span guard_rules_allowed_span(const struct guard_rules *rules,
                                           struct flat_address address)
{
        const struct prefix_range *range = prefix_map_find(&rules->sources, address);
        uint64_t first = address.low >> 32 << 32, end = first + (UINT64_C(1) << 32);

        if (!flat_address_is_ipv4(address) || range->value == 0)
                return (struct guard_span){0};
        if (flat_address_is_ipv4(range->first))
                first = range->first.low;
        if (range + 1 < rules->ranges + rules->sources.count &&
            flat_address_is_ipv4(range[1].first))
                end = range[1].first.low;
        return (struct guard_span){first, end - first};
}
