#include "control/agent/dns/settings.h"

#include <assert.h>

static_assert(sizeof(struct ttl_rule) == sizeof(struct config_service_ttl) &&
                  offsetof(struct ttl_rule, ttl_s) == offsetof(struct config_service_ttl, ttl_s),
              "the publisher's rules are laid out as the configuration's");

// The default of max_stale, ten years, stands for no limit.
#define UNLIMITED_AGE_MS (UINT64_C(365) * 24 * 3600 * 1000)

// Whether the operator has set a limit to the age of answers.
static bool limits_age(const struct config_dns *dns)
{
        return !dns->allow_stale || dns->max_stale_ms < UNLIMITED_AGE_MS ||
               (dns->cache_age_ms != 0 && dns->cache_age_ms < UNLIMITED_AGE_MS);
}

void agent_publisher_settings(const struct config *config, struct publisher_config *out)
{
        *out = (struct publisher_config){
            .service_ttl = (const struct ttl_rule *)(const void *)config->dns.service_ttls,
            .service_ttl_count = config->dns.service_ttl_count,
            .only_passing = config->dns.only_passing,
            .keeps_failover = !limits_age(&config->dns),
            .translate_wan = config->translate_wan_addresses};
        config_zone(config, &out->zone);
        // A followed Consul may have queries that it does not list.
        out->zone.query_templates = config->follow.url != NULL;
        out->zone.datacenters = true;
}

void agent_recursor_settings(const struct config *config, struct recursor_config *out)
{
        *out = (struct recursor_config){.servers = config->recursors,
                                        .hosts = config->recursor_hosts,
                                        .server_count = config->recursor_count,
                                        .timeout_ms = config->recursor_timeout_ms,
                                        .random_order = config->recursor_random};
}
