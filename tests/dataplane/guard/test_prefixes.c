#include <criterion/criterion.h>
#include <stdlib.h>

#include "dataplane/guard/rules.h"

// Four bits that matter: at both ends of an address, and on both sides of its middle. The fifth
// makes it IPv4.
static struct flat_address spread(unsigned bits)
{
        if (bits & 16)
                return flat_address_of((uint8_t[4]){bits & 2 ? 255 : 0, 0, 0, bits & 1}, true);
        return (struct flat_address){(bits & 8 ? UINT64_MAX << 1 : 0) | (bits >> 2 & 1),
                                     (bits & 2 ? UINT64_MAX << 1 : 0) | (bits & 1)};
}

static bool covers(const struct prefix *prefix, struct flat_address address)
{
        const uint64_t differing[] = {prefix->address.high ^ address.high,
                                      prefix->address.low ^ address.low};

        for (unsigned bit = 0; bit < prefix->length; bit++)
                if (differing[bit / 64] >> (63 - bit % 64) & 1)
                        return false;
        return true;
}

static bool model_allows(const struct guard_settings *settings, struct flat_address address)
{
        bool has_allow = false;
        int best = -1;

        for (size_t i = 0; i < settings->prefix_count; i++) {
                const struct prefix *prefix = &settings->prefixes[i];
                const int rank = 2 * prefix->length + !prefix->value;

                has_allow |= prefix->value;
                if (covers(prefix, address) && rank > best)
                        best = rank;
        }
        return best < 0 ? !has_allow : best % 2 == 0;
}

static bool is_in_span(struct guard_span span, struct flat_address around,
                       struct flat_address address)
{
        if (flat_address_is_ipv4(around))
                return address.high == 0 && address.low - span.first < span.count;
        return address.high - span.first < span.count;
}

Test(prefixes, the_longest_decides_as_in_a_naive_model)
{
        static const uint8_t lengths[] = {0, 1, 63, 64, 65, 96, 97, 127, 128};

        for (unsigned seed = 1; seed <= 5000; seed++) {
                struct prefix prefixes[12];
                struct guard_settings settings = {.prefixes = prefixes, .prefix_count = seed % 13};
                struct guard_rules *rules;
                struct guard_span span;
                unsigned state = seed;

                for (size_t i = 0; i < settings.prefix_count; i++) {
                        const unsigned r = (unsigned)rand_r(&state);

                        prefixes[i] = (struct prefix){
                            spread(r), lengths[(r >> 8) % sizeof(lengths)], r >> 5 & 1};
                }
                rules = guard_rules_compile(&settings, &(struct guard_seed){0});
                span = guard_rules_allowed_span(rules, spread(seed % 20));
                for (unsigned bits = 0; bits < 20; bits++) {
                        const struct flat_address address = spread(bits);
                        const bool allows = model_allows(&settings, address);

                        if (guard_rules_allow(rules, address) != allows ||
                            (!allows && is_in_span(span, spread(seed % 20), address)))
                                cr_assert_fail("seed %u, address %u", seed, bits);
                }
                free(rules);
        }
}
