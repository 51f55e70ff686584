#include "dataplane/dns/dns_zone.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/dns/dns_query.h"

// The longest name made from the domain alone is the SOA's mailbox.
#define LONGEST_PREFIX "\12hostmaster"

static unsigned count_labels(const struct dns_name *name)
{
        unsigned count = 0;

        for (unsigned at = 0; name->wire[at] != 0; at += name->wire[at] + 1u)
                count++;
        return count;
}

static int domain_init(struct dns_domain *domain, const char *text, bool main)
{
        size_t head_length;
        bool root = main && (text[0] == '\0' || strcmp(text, ".") == 0);

        if (root)
                domain->name = (struct dns_name){.length = 1};
        if ((!root && dns_name_from_text(&domain->name, text) < 0) ||
            domain->name.length + strlen(LONGEST_PREFIX) > DNS_NAME_MAX)
                return -EINVAL;
        dns_name_lower(&domain->name);
        domain->length = (uint8_t)domain->name.length;
        domain->label_count = (uint8_t)count_labels(&domain->name);
        domain->main = main;
        head_length = domain->length < 8 ? domain->length : 8u;
        memcpy(&domain->head, domain->name.wire, head_length);
        memset(&domain->head_mask, 0xff, head_length);
        return 0;
}

static bool ends_in(const struct dns_name *name, const struct dns_name *end)
{
        return name->length >= end->length &&
               memcmp(name->wire + name->length - end->length, end->wire, end->length) == 0;
}

// @datacenter  its label, or "" for names without one.
static void plain_suffix_init(struct dns_plain_suffix *suffix, const struct dns_zone *zone,
                              const char *kind, const char *datacenter)
{
        const struct dns_domain *main = dns_zone_main(zone);
        const struct dns_domain *other = &zone->domains[1 - zone->main_domain];
        struct dns_name name = {.length = 0};

        suffix->length = UINT16_MAX;
        // When the other domain ends in the main one, a name with this suffix may belong to either.
        if (zone->domain_count == 2 && ends_in(&other->name, &main->name))
                return;
        if (datacenter[0] != '\0' && dns_label_has_meaning(zone->datacenter.wire))
                return;
        if (dns_name_append(&name, kind) < 0 || dns_name_append(&name, datacenter) < 0 ||
            dns_name_append_wire(&name, main->name.wire, main->length) < 0 ||
            name.length > DNS_PLAIN_SUFFIX_MAX)
                return;
        dns_name_lower(&name);
        suffix->length = name.length;
        memcpy(suffix->bytes, name.wire, name.length);
        for (size_t i = 0; i < name.length; i++)
                suffix->mask[i] = name.wire[i] >= 'a' && name.wire[i] <= 'z' ? 0xDF : 0xFF;
}

static int zone_set_names(struct dns_zone *zone, const struct lictor_zone *config)
{
        struct dns_domain *domains = zone->domains;
        int ret;

        ret = domain_init(&domains[0], config->domain, true);
        if (ret < 0)
                return ret;
        zone->domain_count = 1;
        if (config->alt_domain != NULL && config->alt_domain[0] != '\0') {
                ret = domain_init(&domains[1], config->alt_domain, false);
                if (ret < 0)
                        return ret;
                zone->domain_count = 2;
        }
        if (zone->domain_count == 2 && domains[1].length > domains[0].length) {
                struct dns_domain shorter = domains[0];

                domains[0] = domains[1];
                domains[1] = shorter;
                zone->main_domain = 1;
        }
        if (config->datacenter[0] == '\0' || strchr(config->datacenter, '.') != NULL)
                return -EINVAL;
        ret = dns_name_append(&zone->datacenter, config->datacenter);
        if (ret < 0)
                return ret;
        dns_name_lower(&zone->datacenter);
        plain_suffix_init(&zone->plain_suffix, zone, "service", "");
        plain_suffix_init(&zone->datacenter_suffix, zone, "service", config->datacenter);
        plain_suffix_init(&zone->query_suffix, zone, "query", "");
        return 0;
}

// What the fast path needs for answers without records.
static void prepare_denials(struct dns_zone *zone)
{
        static const uint8_t fields[] = "\0\6\0\1TTL.\0\46\2ns..\12hostmaster";
        const struct dns_domain *main = dns_zone_main(zone);
        uint8_t *record = zone->soa_record;

        memcpy(record, fields, sizeof(fields));
        store_be32(record + DNS_RECORD_TTL - DNS_RECORD_TYPE, zone->soa.min_ttl_s);
        store_be32(record + DNS_SOA_SERIAL + 4, zone->soa.refresh_s);
        store_be32(record + DNS_SOA_SERIAL + 8, zone->soa.retry_s);
        store_be32(record + DNS_SOA_SERIAL + 12, zone->soa.expire_s);
        store_be32(record + DNS_SOA_SERIAL + 16, zone->soa.min_ttl_s);
        if (main->length > DNS_PLAIN_SUFFIX_MAX)
                return;
        zone->exact_domain.length = main->length;
        memcpy(zone->exact_domain.bytes, main->name.wire, main->length);
        memset(zone->exact_domain.mask, 0xFF, main->length);
}

int dns_zone_create(const struct lictor_zone *config, struct dns_zone **out)
{
        struct dns_zone *zone = calloc(1, sizeof(*zone));
        int ret;

        if (zone == NULL)
                return -ENOMEM;
        ret = zone_set_names(zone, config);
        if (ret < 0) {
                free(zone);
                return ret;
        }
        zone->enable_truncate = config->enable_truncate;
        zone->disable_compression = config->disable_compression;
        zone->node_meta_txt = config->node_meta_txt;
        zone->recursion = config->recursion;
        zone->query_templates = config->query_templates;
        zone->datacenters = config->datacenters;
        zone->unready = config->unready;
        zone->stale = config->stale;
        zone->answer_flags = config->recursion ? DNS_FLAG_QR | DNS_FLAG_RA : DNS_FLAG_QR;
        zone->udp_answer_limit = config->udp_answer_limit < DNS_UDP_ANSWERS_MAX
                                     ? config->udp_answer_limit
                                     : DNS_UDP_ANSWERS_MAX;
        zone->a_record_limit = config->a_record_limit == 0 ? UINT32_MAX : config->a_record_limit;
        zone->has_fast_path = !zone->disable_compression && zone->udp_answer_limit > 0;
        zone->node_ttl_s = config->node_ttl_s;
        zone->soa = config->soa;
        prepare_denials(zone);
        *out = zone;
        return 0;
}

void dns_zone_destroy(struct dns_zone *take_zone)
{
        free(take_zone);
}

bool dns_zone_is_of(const struct dns_zone *zone, const uint8_t *label)
{
        return zone->datacenter.length == label[0] + 1u &&
               memcmp(zone->datacenter.wire, label, zone->datacenter.length) == 0;
}
