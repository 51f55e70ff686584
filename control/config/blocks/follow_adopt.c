// The DNS settings of a followed Consul as this agent's defaults.

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/config/blocks/follow.h"
#include "control/config/internal.h"
#include "lictor/bytes.h"

#define LABEL_MAX  63u
#define DOMAIN_MAX 128u

enum block { TOP, DNS, SOA };

// How stale an answer may be is not taken over: this agent is there for when Consul is away.
static const struct {
        const char *theirs;
        enum block block;
        const char *key;
} adopted[] = {
    {"Config.Datacenter", TOP, "datacenter"},
    {"DebugConfig.DNSDomain", TOP, "domain"},
    {"DebugConfig.DNSAltDomain", TOP, "alt_domain"},
    {"DebugConfig.DNSRecursors", TOP, "recursors"},
    {"DebugConfig.TranslateWANAddrs", TOP, "translate_wan_addrs"},
    {"DebugConfig.DNSARecordLimit", DNS, "a_record_limit"},
    {"DebugConfig.DNSCacheMaxAge", DNS, "cache_max_age"},
    {"DebugConfig.DNSDisableCompression", DNS, "disable_compression"},
    {"DebugConfig.DNSEnableTruncate", DNS, "enable_truncate"},
    {"DebugConfig.DNSNodeMetaTXT", DNS, "enable_additional_node_meta_txt"},
    {"DebugConfig.DNSNodeTTL", DNS, "node_ttl"},
    {"DebugConfig.DNSOnlyPassing", DNS, "only_passing"},
    {"DebugConfig.DNSRecursorStrategy", DNS, "recursor_strategy"},
    {"DebugConfig.DNSRecursorTimeout", DNS, "recursor_timeout"},
    {"DebugConfig.DNSServiceTTL", DNS, "service_ttl"},
    {"DebugConfig.DNSUDPAnswerLimit", DNS, "udp_answer_limit"},
    {"DebugConfig.DNSUseCache", DNS, "use_cache"},
    {"DebugConfig.DNSSOA.Expire", SOA, "expire"},
    {"DebugConfig.DNSSOA.Minttl", SOA, "min_ttl"},
    {"DebugConfig.DNSSOA.Refresh", SOA, "refresh"},
    {"DebugConfig.DNSSOA.Retry", SOA, "retry"},
};

json_t *config_follow_learn(const json_t *self)
{
        json_t *top = json_pack("{s:{s:{}}}", "dns_config", "soa");
        json_t *dns = json_object_get(top, "dns_config");
        json_t *const blocks[] = {[TOP] = top, [DNS] = dns, [SOA] = json_object_get(dns, "soa")};

        for (size_t i = 0; top != NULL && i < ARRAY_LEN(adopted); i++) {
                const json_t *value = setting_get(self, adopted[i].theirs);

                if (value != NULL && !json_is_null(value))
                        json_object_set_new(blocks[adopted[i].block], adopted[i].key,
                                            json_deep_copy(value));
        }
        return top;
}

// A name in lower case without its final dot. returns  NULL for one that DNS cannot carry.
static char *name_of(const json_t *merged, const char *key, const char *fallback)
{
        const char *text = setting_string(merged, key, fallback);
        size_t len = strlen(text), label_len = 0;
        char *name;

        for (size_t i = 0; i < len; i++) {
                if (text[i] == '.' ? label_len == 0 : label_len == LABEL_MAX)
                        return NULL;
                label_len = text[i] == '.' ? 0 : label_len + 1;
        }
        if (len > DOMAIN_MAX)
                return NULL;
        name = strndup(text, len > 0 && label_len == 0 ? len - 1 : len);
        if (name != NULL)
                text_put_lower((uint8_t *)name, name);
        return name;
}

static int build_zone(struct build *build)
{
        struct config *config = build->config;
        int ret = settings_check_durations(build->merged, &build->errors);

        if (ret < 0 || build->errors.count > 0)
                return ret;
        config->datacenter = name_of(build->merged, "datacenter", "");
        config->domain = name_of(build->merged, "domain", "consul");
        config->alt_domain = name_of(build->merged, "alt_domain", "");
        config->translate_wan_addresses = setting_bool(build->merged, "translate_wan_addrs", false);
        if (config->datacenter == NULL || !config_follow_is_datacenter(config->datacenter) ||
            config->domain == NULL || *config->domain == '\0' || config->alt_domain == NULL)
                return lines_add(&build->errors, "datacenter and domains must be DNS names");
        return build_dns(build);
}

static void take_name(char **running, char **fresh)
{
        char *old = *running;

        if (strcmp(old, *fresh) == 0)
                return;
        *running = *fresh;
        *fresh = old;
}

static void take_zone(struct config *running, struct config *fresh)
{
        fresh->dns.max_stale_ms = running->dns.max_stale_ms;
        fresh->dns.policy = running->dns.policy;
        running->dns.policy = (struct dns_policy_settings){0};
        config_swap_dns(running, fresh);
        running->translate_wan_addresses = fresh->translate_wan_addresses;
        take_name(&running->datacenter, &fresh->datacenter);
        take_name(&running->domain, &fresh->domain);
        take_name(&running->alt_domain, &fresh->alt_domain);
}

int config_follow_adopt(struct config *config, const json_t *learned, char *error,
                        size_t error_size)
{
        struct build build = {.config = calloc(1, sizeof(*config))};
        char *problem = NULL;
        json_t *checked = settings_check(learned, false, &build.warnings, NULL, &problem);
        json_t *merged = json_deep_copy(checked);
        int ret = -ENOMEM;

        build.merged = merged;
        // Unlike between files, a list of this agent's replaces Consul's.
        if (build.config != NULL && merged != NULL &&
            json_object_update_recursive(merged, config->follow.settings) == 0)
                ret = build_zone(&build);
        if (problem != NULL || build.errors.count > 0)
                ret = error_set(error, error_size, "%s",
                                problem != NULL ? problem : build.errors.items[0]);
        else if (ret < 0)
                error_set(error, error_size, "out of memory");
        else
                take_zone(config, build.config);
        config_destroy(build.config);
        lines_fini(&build.errors);
        lines_fini(&build.warnings);
        json_decref(checked);
        json_decref(merged);
        free(problem);
        return ret;
}
