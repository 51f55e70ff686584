#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/base/text/duration.h"
#include "control/dns/publisher/publisher_internal.h"
#include "control/state/query/query.h"
#include "dataplane/plane/plane.h"
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "lictor/units.h"

// Reads the fields that DNS needs of another datacenter's answers.

// Those that publisher_address.c looks for, sorted as in a text_map.
static const char *const address_tags[] = {"lan_ipv4", "lan_ipv6", "wan", "wan_ipv4", "wan_ipv6"};

#define ADDRESS_TAGS (sizeof(address_tags) / sizeof(address_tags[0]))

struct instance {
        struct node_record node;
        struct service_record service;
        struct text_pair node_addresses[ADDRESS_TAGS];
        struct service_address service_addresses[ADDRESS_TAGS];
};

static int32_t number(const json_t *object, const char *name)
{
        json_int_t value = json_integer_value(json_object_get(object, name));

        if (value < 0)
                return 0;
        return value > INT32_MAX ? INT32_MAX : (int32_t)value;
}

static void read_node(const json_t *json, struct instance *out, struct text_pair meta[])
{
        struct catalog_node *node = &out->node.node;
        const json_t *tagged = json_object_get(json, "TaggedAddresses");
        const char *key;
        json_t *value;
        uint32_t count = 0;

        *node = (struct catalog_node)CATALOG_NODE_INIT;
        node->name = json_text(json, "Node");
        node->address = json_text(json, "Address");
        for (size_t i = 0; i < ADDRESS_TAGS; i++) {
                const char *address = json_text(tagged, address_tags[i]);

                if (json_is_string(json_object_get(tagged, address_tags[i])))
                        out->node_addresses[count++] = (struct text_pair){address_tags[i], address};
        }
        node->tagged_addresses = (struct text_map){out->node_addresses, count};
        count = 0;
        json_object_foreach(json_object_get(json, "Meta"), key, value) meta[count++] =
            (struct text_pair){key, json_is_string(value) ? json_string_value(value) : ""};
        node->meta = (struct text_map){meta, count};
}

static void read_service(const json_t *json, struct instance *out)
{
        struct catalog_service *service = &out->service.service;
        const json_t *tagged = json_object_get(json, "TaggedAddresses");
        const json_t *weights = json_object_get(json, "Weights");
        uint32_t count = 0;

        *service = (struct catalog_service)CATALOG_SERVICE_INIT;
        service->name = json_text(json, "Service");
        service->address = json_text(json, "Address");
        service->port = number(json, "Port");
        service->weight_passing = json_is_object(weights) ? number(weights, "Passing") : 1;
        service->weight_warning = json_is_object(weights) ? number(weights, "Warning") : 1;
        for (size_t i = 0; i < ADDRESS_TAGS; i++) {
                const json_t *own = json_object_get(tagged, address_tags[i]);
                const char *address = json_text(own, "Address");

                if (own != NULL)
                        out->service_addresses[count++] =
                            (struct service_address){address_tags[i], address, number(own, "Port")};
        }
        service->tagged_addresses = (struct service_address_map){out->service_addresses, count};
}

// @selected  by a query, which has ignored the critical checks that are left.
static enum store_health read_health(const json_t *checks, bool selected)
{
        enum store_health health = STORE_PASSING;
        const json_t *check;
        size_t i;

        json_array_foreach(checks, i, check)
        {
                enum store_health own = store_health_of(json_text(check, "Status"));

                if (own == STORE_CRITICAL && !selected)
                        return own;
                if (own == STORE_WARNING)
                        health = STORE_WARNING;
        }
        return health;
}

static uint32_t ttl_of(const struct publisher *p, const json_t *answer)
{
        int64_t ttl_ns;

        if (duration_parse(json_text(json_object_get(answer, "DNS"), "TTL"), &ttl_ns) == 0 &&
            ttl_ns >= 0 && ttl_ns / NS_PER_S <= INT32_MAX)
                return (uint32_t)(ttl_ns / NS_PER_S);
        return publisher_service_ttl_s(&p->config, json_text(answer, "Service"), false);
}

static size_t count_meta(const json_t *nodes)
{
        const json_t *node;
        size_t count = 0, i;

        json_array_foreach(nodes, i, node) count +=
            json_object_size(json_object_get(json_object_get(node, "Node"), "Meta"));
        return count;
}

static struct svc_entry *compile_instances(struct publisher *p, struct lictor_service set,
                                           const json_t *answer, bool translate)
{
        const json_t *nodes = json_object_get(answer, "Nodes"), *item;
        const char *datacenter = json_text(answer, "Datacenter");
        struct text_pair *meta = memory_get((count_meta(nodes) + 1) * sizeof(*meta));
        bool selected = set.kind == LICTOR_QUERY;
        bool wan = translate && strcmp(datacenter, p->config.zone.datacenter) != 0;
        struct svc_entry *entry;
        size_t meta_count = 0, i;

        p->instances.count = 0;
        json_array_foreach(nodes, i, item)
        {
                enum store_health health = read_health(json_object_get(item, "Checks"), selected);
                struct instance instance;

                if (!selected && !publisher_serves(health, p->config.only_passing))
                        continue;
                read_node(json_object_get(item, "Node"), &instance, meta + meta_count);
                read_service(json_object_get(item, "Service"), &instance);
                meta_count += instance.node.node.meta.count;
                publisher_instance_fill(
                    &instance.service, &instance.node, health, wan,
                    dirty_list_add(&p->instances, sizeof(struct lictor_instance)));
        }
        set.ttl_s =
            selected ? ttl_of(p, answer) : publisher_service_ttl_s(&p->config, set.name, true);
        set.instances = p->instances.items;
        set.instance_count = p->instances.count;
        set.datacenter = *datacenter ? datacenter : NULL;
        entry = plane_compile_service(p->dp, &set);
        free(meta);
        return entry;
}

struct svc_entry *publisher_compile_answer(struct publisher *p, const char *name,
                                           const json_t *answer)
{
        const struct lictor_service set = {.kind = LICTOR_QUERY, .name = name, .tag = ""};

        return compile_instances(p, set, answer, p->config.translate_wan);
}

static struct svc_entry *compile_node(struct publisher *p, const json_t *json, bool wan)
{
        struct instance instance;
        struct lictor_node node;
        struct svc_entry *entry;
        struct text_pair *meta;

        if (!json_is_object(json))
                return NULL;
        meta = memory_get((json_object_size(json_object_get(json, "Meta")) + 1) * sizeof(*meta));
        read_node(json, &instance, meta);
        publisher_node_fill(&instance.node, wan, &node);
        entry = plane_compile_node(p->dp, &node);
        free(meta);
        return entry;
}

struct svc_entry *publisher_compile_rows(struct publisher *p, const struct publisher_name *name,
                                         const json_t *rows, bool wan)
{
        const struct lictor_service set = {.kind = name->kind == PUBLISHER_QUERY ? LICTOR_QUERY
                                                                                 : LICTOR_SERVICE,
                                           .name = name->name,
                                           .tag = name->kind == PUBLISHER_SERVICE ? name->tag : ""};

        if (name->kind != PUBLISHER_NODE)
                return compile_instances(p, set, rows, wan);
        return compile_node(p, json_object_get(json_object_get(rows, "NodeServices"), "Node"), wan);
}

bool publisher_query_fails_over(const struct query_record *query)
{
        json_t *definition = json_read_text(query->query.raw_json);
        bool fails_over = query_fails_over(definition);

        json_decref(definition);
        return fails_over;
}
