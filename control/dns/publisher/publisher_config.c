#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/dns/publisher/publisher_internal.h"
#include <stdlib.h>
#include <string.h>

// From here on keeping instances is cheaper than gathering and compiling them all.
#define LARGE_SERVICE 64u

static char *copy_text(const char *text)
{
        size_t len = strlen(text) + 1;

        return memcpy(memory_get(len), text, len);
}

// Answers have the domain in lower case, without a final dot.
static char *copy_domain(const char *domain)
{
        char *copy = copy_text(domain);
        size_t len = strlen(copy);

        text_put_lower((uint8_t *)copy, domain);
        if (len > 1 && copy[len - 1] == '.')
                copy[len - 1] = 0;
        return copy;
}

void publisher_config_copy(const struct publisher_config *config, struct publisher_config *out)
{
        struct ttl_rule *rules = memory_get(config->service_ttl_count * sizeof(*rules));

        *out = *config;
        if (out->large_service == 0)
                out->large_service = LARGE_SERVICE;
        out->zone.domain = copy_domain(config->zone.domain);
        out->zone.datacenter = copy_text(config->zone.datacenter);
        if (config->zone.alt_domain)
                out->zone.alt_domain = copy_domain(config->zone.alt_domain);
        for (size_t i = 0; i < config->service_ttl_count; i++)
                rules[i] = (struct ttl_rule){copy_text(config->service_ttl[i].pattern),
                                             config->service_ttl[i].ttl_s};
        out->service_ttl = rules;
}

void publisher_config_fini(struct publisher_config *config)
{
        for (size_t i = 0; i < config->service_ttl_count; i++)
                free((void *)config->service_ttl[i].pattern);
        free((void *)config->service_ttl);
        free((void *)config->zone.domain);
        free((void *)config->zone.alt_domain);
        free((void *)config->zone.datacenter);
}

bool publisher_config_keeps_large(const struct publisher_config *a,
                                  const struct publisher_config *b)
{
        return a->is_wan == b->is_wan && a->zone.node_ttl_s == b->zone.node_ttl_s &&
               a->zone.node_meta_txt == b->zone.node_meta_txt &&
               text_equal_fold(a->zone.alt_domain ? a->zone.alt_domain : "",
                               b->zone.alt_domain ? b->zone.alt_domain : "") &&
               strcmp(a->zone.domain, b->zone.domain) == 0 &&
               strcmp(a->zone.datacenter, b->zone.datacenter) == 0;
}

// returns  how many bytes of the name a rule matches, -1 when it does not apply.
static int match_len(const char *pattern, const char *service, bool as_asked, bool *exact)
{
        int len = 0;

        for (; pattern[len] && !(pattern[len] == '*' && pattern[len + 1] == 0); len++)
                if ((uint8_t)pattern[len] !=
                    (as_asked ? text_lower_byte((uint8_t)service[len]) : (uint8_t)service[len]))
                        return -1;
        *exact = pattern[len] == 0;
        return *exact && service[len] != 0 ? -1 : len;
}

uint32_t publisher_service_ttl_s(const struct publisher_config *config, const char *service,
                                 bool as_asked)
{
        uint32_t ttl_s = 0;
        int longest = -1;

        for (size_t i = 0; i < config->service_ttl_count; i++) {
                bool exact = false;
                int len = match_len(config->service_ttl[i].pattern, service, as_asked, &exact);

                if (len >= 0 && exact)
                        return config->service_ttl[i].ttl_s;
                if (len > longest) {
                        longest = len;
                        ttl_s = config->service_ttl[i].ttl_s;
                }
        }
        return ttl_s;
}
