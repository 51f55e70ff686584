// dataplane.allow, deny and limits: who may ask DNS, and how much.

#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "control/config/internal.h"

#define LIMITS "dataplane.limits."

int prefixes_add(struct build *build, const char *key, const json_t *list, uint16_t value,
                 struct prefix **prefixes, size_t *prefix_count)
{
        const size_t count = json_array_size(list);
        struct prefix *grown;

        if (count == 0)
                return 0;
        if (*prefix_count + count > PREFIX_MAP_MAX)
                return lines_add(&build->errors, "%s: at most %u prefixes are supported", key,
                                 PREFIX_MAP_MAX);
        grown = reallocarray(*prefixes, *prefix_count + count, sizeof(*grown));
        if (grown == NULL)
                return -ENOMEM;
        *prefixes = grown;
        for (size_t i = 0; i < count; i++) {
                const char *text = json_string_value(json_array_get(list, i));
                struct net_address read;

                if (!cidr_read(text, &read))
                        return lines_add(
                            &build->errors,
                            "%s[%zu]: invalid prefix: \"%s\"; write it as \"10.0.0.0/8\"", key, i,
                            text);
                grown[(*prefix_count)++] = (struct prefix){
                    .address = flat_address_of(read.bytes, read.family == 4),
                    .length =
                        (uint8_t)(read.prefix_length + (read.family == 4 ? PREFIX_MAPPED_BITS : 0)),
                    .value = value,
                };
        }
        return 0;
}

static int add_prefixes(struct build *build, const char *key, bool allows,
                        struct guard_settings *guard)
{
        return prefixes_add(build, key, setting_get(build->merged, key), allows, &guard->prefixes,
                            &guard->prefix_count);
}

static int set_numbers(struct build *build, struct guard_settings *guard)
{
        const struct {
                const char *key;
                uint32_t fallback, max, *out;
        } numbers[] = {
            {LIMITS "client_rate", 0, GUARD_RATE_MAX, &guard->client_rate},
            {LIMITS "response_rate", 0, GUARD_RATE_MAX, &guard->response_rate},
            {LIMITS "slip", 2, 100, &guard->slip},
            {LIMITS "amplification", 0, 1000, &guard->amplification},
            {LIMITS "ipv4_prefix", 24, 32, &guard->ipv4_prefix},
            {LIMITS "ipv6_prefix", 56, 128, &guard->ipv6_prefix},
        };

        for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
                const int64_t value =
                    setting_int(build->merged, numbers[i].key, numbers[i].fallback);

                if (value < 0 || value > numbers[i].max)
                        return lines_add(&build->errors,
                                         "%s cannot be %lld. Must be between 0 and %u",
                                         numbers[i].key, (long long)value, numbers[i].max);
                *numbers[i].out = (uint32_t)value;
        }
        if (guard->amplification == 1)
                return lines_add(&build->errors, LIMITS "amplification cannot be 1: a cookie alone "
                                                        "makes an answer longer than its question");
        return 0;
}

static int set_cookies(struct build *build, struct guard_settings *guard)
{
        const json_t *list = setting_get(build->merged, LIMITS "cookie_secrets");

        for (size_t i = 0; i < json_array_size(list); i++) {
                const char *text = json_string_value(json_array_get(list, i));
                size_t size = GUARD_SECRET_SIZE;

                if (i == GUARD_SECRET_MAX || strlen(text) != 2 * size ||
                    gnutls_hex2bin(text, 2 * size, guard->secrets[i], &size) < 0 ||
                    size != GUARD_SECRET_SIZE)
                        return lines_add(
                            &build->errors, LIMITS
                            "cookie_secrets must be one or two texts of 32 hexadecimal digits");
                guard->secret_count++;
        }
        guard->cookies = setting_bool(build->merged, LIMITS "cookies",
                                      guard->response_rate > 0 || guard->amplification > 0 ||
                                          guard->secret_count > 0);
        return 0;
}

int build_guard(struct build *build)
{
        struct guard_settings *guard = &build->config->dataplane.guard;
        int ret = add_prefixes(build, "dataplane.allow", true, guard);

        if (ret == 0)
                ret = add_prefixes(build, "dataplane.deny", false, guard);
        if (ret == 0)
                ret = set_numbers(build, guard);
        return ret == 0 ? set_cookies(build, guard) : ret;
}
