// A rule's records, and which names it may take.

#include <errno.h>

#include "control/dns/zones/from_catalog/rule_internal.h"
#include "control/dns/zones/zonefile/zonefile.h"
#include "control/state/records/address.h"

// A name that ends in the zone's is complete even without a final dot.
static int resolve_name(struct rule *rule, const char *text, struct dns_name *out)
{
        const struct dns_name *apex = &rule->zone->auth.apex;
        const bool is_wildcard = text[0] == '*' && (text[1] == '.' || text[1] == '\0');

        *out = *apex;
        if (strcmp(text, "@") == 0)
                return 0;
        for (const char *at = text + is_wildcard; *at != '\0'; at++)
                if (!text_is_letter(*at) && !text_is_digit(*at) && strchr("-_.", *at) == NULL)
                        return rule_fail(rule, "'%.255s' cannot have the character '%c'", text,
                                         *at);
        if (dns_name_from_text(out, text) == 0) {
                dns_name_lower(out);
                if (auth_name_below(out->wire, apex) >= 0)
                        return 0;
                if (text[strlen(text) - 1] == '.')
                        return rule_fail(rule, "'%s' is outside the zone %s", text,
                                         rule->zone->name);
                out->length--;
                if (dns_name_append_wire(out, apex->wire, apex->length) == 0)
                        return 0;
        }
        return rule_fail(rule, "'%.255s' is too long, or has an empty or too long label", text);
}

// At the apex only the types of static records are closed, and A and AAAA count as one.
static bool is_static(const struct rule *rule, const struct dns_name *name, uint16_t type)
{
        const struct auth *auth = &rule->job->set->auth;
        const struct auth_zone *zone = &rule->zone->auth;

        if (type != DNS_TYPE_A && type != DNS_TYPE_AAAA)
                return auth_is_static(auth, zone, name->wire, type);
        return auth_is_static(auth, zone, name->wire, DNS_TYPE_A) ||
               auth_is_static(auth, zone, name->wire, DNS_TYPE_AAAA);
}

// @name  gets @owner in wire format.
static int add_record(struct rule *rule, const char *owner, struct dns_name *name, uint16_t type,
                      const uint8_t *data, size_t length)
{
        const struct auth_record record = {.data = data, .length = (uint16_t)length, .type = type};
        const struct auth_zone *zone = &rule->zone->auth;
        struct rule_job *job = rule->job;

        if (resolve_name(rule, owner, name) < 0)
                return -EINVAL;
        if (++job->attempts > RULE_RECORDS_MAX)
                return rule_fail(rule, "an instance has at most %u records", RULE_RECORDS_MAX);
        if (*owner == '*' && type != DNS_TYPE_NAPTR && rule->flag != 0)
                return rule_fail(rule, "the target '%s' cannot be a wildcard", owner);
        if (auth_zone_of(&job->set->auth, name->wire, rule->zone->view)->layers[0] !=
            zone->layers[0])
                return rule_fail(rule, "'%s' belongs to a zone below %s", owner, rule->zone->name);
        if (is_static(rule, name, type))
                return rule_fail(rule, "static records of %s answer for '%s'", rule->zone->name,
                                 owner);
        record_list_add(&job->records, zone->layers[zone->static_count], name->wire,
                        (size_t)name->length - zone->apex.length, &record, 0);
        return 0;
}

static int add_address(struct rule *rule, const char *host, const struct lictor_address *address)
{
        if (address->family == 0)
                return 0;
        return add_record(rule, host, &rule->host,
                          address->family == 4 ? DNS_TYPE_A : DNS_TYPE_AAAA, address->bytes,
                          address->family == 4 ? 4 : 16);
}

// A target must not be an alias (RFC 2782), so the instance's own host name becomes the target.
static int adopt_host_name(struct rule *rule, const char *name)
{
        for (unsigned key = RULE_NODE; key <= RULE_HOST; key++)
                if (rule->values[key] != NULL)
                        return rule_fail(rule,
                                         "the instance has no IP address for the host's name");
        if (dns_name_from_text(&rule->host, name) < 0)
                return rule_fail(rule, "the instance's address is no IP address or host name");
        dns_name_lower(&rule->host);
        return 0;
}

static int add_host(struct rule *rule)
{
        const struct lictor_instance *instance = &rule->job->instance;
        const char *list = rule->values[RULE_ADDRESS];
        char host[RULE_NAME_MAX], item[RULE_NAME_MAX];

        rule_host_name(rule, host);
        if (list == NULL) {
                if (instance->cname != NULL || instance->ipv4.family + instance->ipv6.family == 0)
                        return adopt_host_name(rule,
                                               instance->cname != NULL ? instance->cname : "");
                if (add_address(rule, host, &instance->ipv4) < 0)
                        return -EINVAL;
                return add_address(rule, host, &instance->ipv6);
        }
        // Otherwise it would join the addresses of the instance's other rules.
        if (rule->values[RULE_HOST] == NULL && rule->values[RULE_INTERFACE] == NULL)
                return rule_fail(rule, "address needs interface or host");
        while (rule_next_item(&list, item)) {
                struct lictor_address address;

                if (!address_parse(item, &address))
                        return rule_fail(rule, "'%.80s' is no IP address", item);
                if (add_address(rule, host, &address) < 0)
                        return -EINVAL;
        }
        return 0;
}

static int add_srv(struct rule *rule, const char *owner, struct dns_name *name)
{
        uint8_t data[6 + DNS_NAME_MAX];
        char text[RULE_NAME_MAX];

        store_be16(data, rule->priority);
        store_be16(data + 2, rule->job->instance.weight);
        store_be16(data + 4, rule->port);
        memcpy(data + 6, rule->host.wire, rule->host.length);
        rule_srv_name(rule, owner, text);
        return add_record(rule, text, name, DNS_TYPE_SRV, data, 6u + rule->host.length);
}

static int add_naptr(struct rule *rule, const char *owner)
{
        const char flag[] = {rule->flag, '\0'};
        const char *const strings[] = {flag, rule->values[RULE_SERVICE],
                                       rule->flag == 'u' ? rule->values[RULE_REGEXP] : ""};
        uint8_t data[4 + ARRAY_LEN(strings) * (1 + UINT8_MAX) + DNS_NAME_MAX];
        struct dns_name name, replacement = rule->host;
        const char *fault;
        size_t at = 4;

        if (resolve_name(rule, owner, &name) < 0 ||
            (rule->flag == 's' && add_srv(rule, owner, &replacement) < 0))
                return -EINVAL;
        store_be16(data, rule->order);
        store_be16(data + 2, rule->preference);
        for (size_t i = 0; i < ARRAY_LEN(strings); i++) {
                const size_t length = strlen(strings[i]);

                if (length > UINT8_MAX)
                        return rule_fail(rule, "service and regexp have at most 255 characters");
                data[at] = (uint8_t)length;
                memcpy(data + at + 1, strings[i], length);
                at += 1 + length;
        }
        memcpy(data + at, replacement.wire, replacement.length);
        fault = zonefile_naptr_fault(data);
        if (fault != NULL)
                return rule_fail(rule, "%s", fault);
        return add_record(rule, owner, &name, DNS_TYPE_NAPTR, data, at + replacement.length);
}

static bool admits(const struct zone *zone, const char *service)
{
        const json_t *patterns = json_object_get(zone->settings, "services");

        for (size_t i = 0; i < json_array_size(patterns); i++) {
                const char *pattern = json_string_value(json_array_get(patterns, i));
                const size_t length = strlen(pattern);
                const bool is_prefix = length > 0 && pattern[length - 1] == '*';

                // By letter case, as ACLs are: the right to register "PGW" is not that for "pgw".
                if (strncmp(pattern, service, is_prefix ? length - 1 : length + 1) == 0)
                        return true;
        }
        return false;
}

static bool selects(const struct zone *zone, const struct catalog_service *service)
{
        const json_t *tags = json_object_get(zone->settings, "tags");

        for (size_t i = 0; i < json_array_size(tags); i++)
                if (text_list_has(&service->tags, json_string_value(json_array_get(tags, i))))
                        return true;
        return json_array_size(tags) == 0;
}

// @wanted  NULL, or the first labels of a zone's name.
static bool is_wanted(const struct zone *zone, const char *wanted)
{
        struct dns_name labels;

        return wanted == NULL ||
               (dns_name_from_text(&labels, wanted) == 0 &&
                labels.length <= zone->auth.apex.length &&
                dns_equals_lower(labels.wire, zone->auth.apex.wire, labels.length - 1u));
}

int rule_apply(struct rule_job *job, const char *text)
{
        struct rule rule = {.job = job, .host.length = 1};
        const size_t count = job->records.count;
        int ret = rule_parse(&rule, text);

        for (size_t i = 0; ret == 0 && i < job->set->count; i++) {
                const struct zone *zone = &job->set->zones[i];

                if (!admits(zone, job->service->name) || !is_wanted(zone, rule.values[RULE_ZONE]))
                        continue;
                rule.zone = zone;
                if (!selects(zone, job->service))
                        continue;
                if (rule.flag != 'u')
                        ret = add_host(&rule);
                if (ret == 0)
                        ret = rule_each_owner(&rule, add_naptr);
        }
        if (ret == 0 && rule.zone == NULL)
                ret = rule_fail(&rule, "no %szone has this service in its services",
                                rule.values[RULE_ZONE] != NULL ? "such " : "");
        if (ret < 0)
                job->records.count = count;
        return ret;
}
