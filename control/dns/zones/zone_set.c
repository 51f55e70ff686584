// From dns_config.zones to a set of zones with their static records.

#include "control/dns/zones/zone_set.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/text/duration.h"
#include "control/config/config.h"
#include "control/config/settings.h"
#include "lictor/units.h"

#define DEFAULT_TTL "10s"

static const struct zone *find_zone(const struct zone_set *set, const struct dns_name *apex,
                                    const char *view)
{
        for (const struct zone *zone = set->zones; zone < set->zones + set->count; zone++)
                if (zone->auth.apex.length == apex->length &&
                    memcmp(zone->auth.apex.wire, apex->wire, apex->length) == 0 &&
                    strcmp(zone->view, view) == 0)
                        return zone;
        return NULL;
}

static bool is_within(const struct dns_name *name, const char *domain)
{
        struct dns_name wire;

        if (dns_name_from_text(&wire, domain) < 0)
                return false;
        dns_name_lower(&wire);
        return auth_name_below(name->wire, &wire) >= 0;
}

static bool has_view(const struct config *config, const char *name)
{
        for (size_t i = 0; i < config->dns.policy.view_count; i++)
                if (strcmp(config->dns.policy.views[i].name, name) == 0)
                        return true;
        return false;
}

// returns  what is wrong with the settings, or NULL.
static const char *add_zone(struct zone_set *set, const struct config *config, const json_t *given)
{
        const char *wildcards = setting_string(given, "wildcards", "standard");
        struct zone *zone = &set->zones[set->count];
        struct auth_zone *auth = &zone->auth;
        int64_t ttl_ns;

        zone->settings = given;
        zone->name = setting_string(given, "name", "");
        zone->view = setting_string(given, "view", "");
        if (dns_name_from_text(&auth->apex, zone->name) < 0 || strpbrk(zone->name, " *\\") != NULL)
                return "name must be a domain name";
        dns_name_lower(&auth->apex);
        if (config->domain[0] == '\0' || is_within(&auth->apex, config->domain) ||
            is_within(&auth->apex, config->alt_domain))
                return "name is within domain or alt_domain, which are the catalog's";
        if (*zone->view != '\0' && !has_view(config, zone->view))
                return "view is not one of dns_config.views";
        if (find_zone(set, &auth->apex, zone->view) != NULL)
                return "there is another zone of this name and view";
        if (duration_parse(setting_string(given, "ttl", DEFAULT_TTL), &ttl_ns) != 0 || ttl_ns < 0 ||
            ttl_ns / NS_PER_S > INT32_MAX)
                return "ttl must be a duration between 0s and 2147483647s";
        zone->ttl_s = (uint32_t)(ttl_ns / NS_PER_S);
        auth->longest_prefix = strcmp(wildcards, "longest_prefix") == 0;
        if (!auth->longest_prefix && strcmp(wildcards, "standard") != 0)
                return "wildcards must be standard or longest_prefix";
        auth->layers[0] = (uint16_t)(AUTH_ZONES_MAX + set->count);
        auth->layers[1] = (uint16_t)set->count++;
        auth->static_count = 1;
        auth->has_registrations = json_array_size(json_object_get(given, "services")) > 0;
        if (!auth->has_registrations && json_array_size(json_object_get(given, "tags")) > 0)
                return "tags needs services";
        // An instance that recovers must not stay hidden for as long as a file's SOA says.
        auth->negative_ttl_max_s = auth->has_registrations ? zone->ttl_s : UINT32_MAX;
        return NULL;
}

static int read_records(struct zone_load *load, const char *path)
{
        const json_t *records = json_object_get(load->zone->settings, "records");
        const char *file = setting_string(load->zone->settings, "file", NULL);
        int ret = file != NULL ? zone_read_file(load, file) : 0;

        // Such a file is being written, or its export has failed.
        if (ret == 0 && file != NULL && load->records.count == 0)
                return error_set(load->error, load->error_size, "%s: has no records", file);
        for (size_t i = 0; ret == 0 && i < json_array_size(records); i++) {
                char name[96];

                snprintf(name, sizeof(name), "%s.records[%zu]", path, i);
                ret = zone_read_text(load, name, json_string_value(json_array_get(records, i)));
        }
        return ret;
}

// Give a zone the SOA and NS records that it lacks; the name server is this node.
static int complete_apex(struct zone_load *load, const struct config *config, const char *path)
{
        const struct lictor_soa *soa = &config->dns.soa;
        char server[2 * DNS_NAME_MAX], text[sizeof(server) + 96];
        struct dns_name name;
        int ret = 0;

        snprintf(server, sizeof(server), "%s.node.%s.%s.", config->node_name, config->datacenter,
                 config->domain);
        if (dns_name_from_text(&name, server) < 0 || strpbrk(server, "\"\\\r\n") != NULL)
                snprintf(server, sizeof(server), "ns");
        snprintf(text, sizeof(text), "@ SOA \"%s\" hostmaster 1 %u %u %u %u", server,
                 soa->refresh_s, soa->retry_s, soa->expire_s, load->zone->ttl_s);
        if (!load->has_soa)
                ret = zone_read_text(load, path, text);
        snprintf(text, sizeof(text), "@ NS \"%s\"", server);
        return ret == 0 && !load->has_servers ? zone_read_text(load, path, text) : ret;
}

static int lay_over(struct zone_load *load, const struct auth_zone *general, const char *path)
{
        struct zone *zone = load->zone;
        const struct auth_zone own = zone->auth;

        if (own.has_registrations || json_object_get(zone->settings, "wildcards") != NULL)
                return error_set(load->error, load->error_size,
                                 "%s: without an SOA record a view's zone takes services and "
                                 "wildcards from the zone of all clients",
                                 path);
        zone->auth = *general;
        zone->auth.layers[0] = own.layers[0];
        zone->auth.layers[1] = general->layers[0];
        zone->auth.layers[2] = general->layers[1];
        zone->auth.static_count = 2;
        zone->auth.cut_depths |= own.cut_depths;
        return 0;
}

static int load_zone(struct zone_load load, const struct config *config)
{
        const struct zone *zone = load.zone, *general = find_zone(load.set, &zone->auth.apex, "");
        char path[48];
        int ret;

        snprintf(path, sizeof(path), "dns_config.zones[%td]", zone - load.set->zones);
        ret = read_records(&load, path);
        if (ret == 0)
                ret = general != NULL && general != zone && !load.has_soa
                          ? lay_over(&load, &general->auth, path)
                          : complete_apex(&load, config, path);
        if (ret == 0)
                ret = zone_compile(&load);
        if (ret == 0 && auth_add_zone(&load.set->auth, &zone->auth, zone->view) < 0)
                ret = error_set(load.error, load.error_size, "out of memory");
        record_list_fini(&load.records);
        return ret;
}

static int fill(struct zone_set *set, const struct config *config, char *error, size_t error_size)
{
        struct zone_load load = {.set = set, .error = error, .error_size = error_size};

        if (set->settings == NULL || svc_table_create(0, &set->auth.table) < 0)
                return error_set(error, error_size, "out of memory");
        for (size_t i = 0; i < json_array_size(set->settings); i++) {
                const char *fault = add_zone(set, config, json_array_get(set->settings, i));

                if (fault != NULL)
                        return error_set(error, error_size, "dns_config.zones[%zu]: %s", i, fault);
        }
        // Zones of views come second: they may lie over the others.
        for (int of_view = 0; of_view <= 1; of_view++)
                for (load.zone = set->zones; load.zone < set->zones + set->count; load.zone++)
                        if ((*load.zone->view != '\0') == of_view && load_zone(load, config) < 0)
                                return -EINVAL;
        return 0;
}

int zone_set_load(const struct config *config, struct zone_set **out, char *error,
                  size_t error_size)
{
        const json_t *settings = setting_get(config->merged, "dns_config.zones");
        const size_t count = json_array_size(settings);
        struct zone_set *set;
        int ret;

        *out = NULL;
        if (count == 0)
                return 0;
        if (count > AUTH_ZONES_MAX)
                return error_set(error, error_size, "dns_config.zones: at most %u are supported",
                                 AUTH_ZONES_MAX);
        set = memory_get_zeroed(1, sizeof(*set) + count * sizeof(set->zones[0]));
        set->settings = json_deep_copy(settings);
        ret = fill(set, config, error, error_size);
        if (ret < 0)
                zone_set_destroy(set);
        else
                *out = set;
        return ret;
}

void zone_set_destroy(struct zone_set *take_set)
{
        if (take_set == NULL)
                return;
        svc_table_destroy(take_set->auth.table);
        json_decref(take_set->settings);
        free(take_set);
}
