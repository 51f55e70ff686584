#include "dataplane/guard/rules.h"

#include <stdlib.h>
#include <string.h>

#define ADDRESS_BITS 128u
#define MAPPED_BITS  96u
#define NS_PER_S     1000000000u

static uint64_t top_bits(unsigned count)
{
        return count >= 64 ? UINT64_MAX : ~(UINT64_MAX >> count);
}

static struct guard_address mask_of(unsigned length)
{
        return (struct guard_address){top_bits(length), top_bits(length > 64 ? length - 64 : 0)};
}

static bool is_below(struct guard_address a, struct guard_address b)
{
        return a.high != b.high ? a.high < b.high : a.low < b.low;
}

static struct guard_address first_of(const struct guard_prefix *prefix)
{
        const struct guard_address mask = mask_of(prefix->length);

        return (struct guard_address){prefix->address.high & mask.high,
                                      prefix->address.low & mask.low};
}

static struct guard_address last_of(const struct guard_prefix *prefix)
{
        const struct guard_address mask = mask_of(prefix->length);

        return (struct guard_address){prefix->address.high | ~mask.high,
                                      prefix->address.low | ~mask.low};
}

// Each prefix comes before those inside it; of equal ones a denial comes first.
static int compare_prefixes(const void *left, const void *right)
{
        const struct guard_prefix *a = left, *b = right;
        const int order = is_below(first_of(b), first_of(a)) - is_below(first_of(a), first_of(b));

        if (order != 0)
                return order;
        return a->length != b->length ? a->length - b->length : a->allows - b->allows;
}

static void begin_range(struct guard_rules *rules, struct guard_address first, bool allows)
{
        if (rules->range_count > 0 && !is_below(rules->ranges[rules->range_count - 1].first, first))
                rules->range_count--;
        if (rules->range_count == 0 || rules->ranges[rules->range_count - 1].allows != allows)
                rules->ranges[rules->range_count++] = (struct guard_range){first, allows};
}

static void end_prefix(struct guard_rules *rules, const struct guard_prefix *prefix,
                       const struct guard_prefix *outer)
{
        struct guard_address next = last_of(prefix);

        if (++next.low != 0 || ++next.high != 0)
                begin_range(rules, next, outer->allows);
}

// Sweep over sorted prefixes, with a stack of those that cover the present one.
static void make_ranges(struct guard_rules *rules, const struct guard_prefix sorted[], size_t count)
{
        struct guard_prefix everybody = {.allows = true};
        const struct guard_prefix *open[ADDRESS_BITS + 2] = {&everybody};
        unsigned depth = 0;

        for (size_t i = 0; i < count; i++)
                everybody.allows &= !sorted[i].allows;
        begin_range(rules, everybody.address, everybody.allows);
        for (const struct guard_prefix *p = sorted; p < sorted + count; p++) {
                for (; depth > 0 && is_below(last_of(open[depth]), first_of(p)); depth--)
                        end_prefix(rules, open[depth], open[depth - 1]);
                if (depth > 0 && open[depth]->length == p->length)
                        continue;
                open[++depth] = p;
                begin_range(rules, first_of(p), p->allows);
        }
        for (; depth > 0; depth--)
                end_prefix(rules, open[depth], open[depth - 1]);
}

static size_t find_range(const struct guard_rules *rules, struct guard_address address)
{
        size_t at = 0;

        for (size_t count = rules->range_count; count > 1; count -= count / 2)
                if (!is_below(address, rules->ranges[at + count / 2].first))
                        at += count / 2;
        return at;
}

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
        struct guard_rules *rules =
            calloc(1, sizeof(*rules) + (2 * count + 1) * sizeof(rules->ranges[0]));
        struct guard_prefix *sorted = calloc(count + 1, sizeof(*sorted));

        if (rules == NULL || sorted == NULL) {
                free(sorted);
                free(rules);
                return NULL;
        }
        for (size_t i = 0; i < count; i++)
                sorted[i] = settings->prefixes[i];
        qsort(sorted, count, sizeof(*sorted), compare_prefixes);
        make_ranges(rules, sorted, count);
        free(sorted);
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
        rules->ipv6_mask = mask_of(settings->ipv6_prefix);
        rules->ipv4_mask = mask_of(MAPPED_BITS + settings->ipv4_prefix);
        return rules;
}

bool guard_rules_allow(const struct guard_rules *rules, struct guard_address address)
{
        return rules->ranges[find_range(rules, address)].allows;
}

struct guard_span guard_rules_allowed_span(const struct guard_rules *rules,
                                           struct guard_address address)
{
        const size_t at = find_range(rules, address);
        uint64_t first = address.low >> 32 << 32, end = first + (UINT64_C(1) << 32);

        if (!guard_address_is_ipv4(address) || !rules->ranges[at].allows)
                return (struct guard_span){0};
        if (guard_address_is_ipv4(rules->ranges[at].first))
                first = rules->ranges[at].first.low;
        if (at + 1 < rules->range_count && guard_address_is_ipv4(rules->ranges[at + 1].first))
                end = rules->ranges[at + 1].first.low;
        return (struct guard_span){first, end - first};
}
