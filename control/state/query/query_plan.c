#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/state/query/query.h"
#include "control/state/records/record_json.h"

// A query for a peer's instances selects no local ones: it demands a reserved key of node metadata.
// In that form the stored record means the same to older releases.
static struct text_map nodes_of_peer(const char *peer, struct arena *arena)
{
        struct text_pair *pair = arena_get(arena, sizeof(*pair));

        *pair = (struct text_pair){"consul-peer", peer};
        return (struct text_map){pair, 1};
}

void query_definition_read(const json_t *definition, struct arena *arena, struct catalog_query *out)
{
        const json_t *service = json_object_get(definition, "Service");
        const json_t *shape = json_object_get(definition, "Template");

        *out = (struct catalog_query)CATALOG_QUERY_INIT;
        out->id = json_text(definition, "ID");
        out->name = json_text(definition, "Name");
        out->session = json_text(definition, "Session");
        out->token = json_text(definition, "Token");
        out->template_type = json_text(shape, "Type");
        out->template_regexp = json_text(shape, "Regexp");
        out->service = json_text(service, "Service");
        out->near = json_text(service, "Near");
        out->only_passing = json_is_true(json_object_get(service, "OnlyPassing"));
        out->tags = record_list(json_object_get(service, "Tags"), arena);
        out->ignore_check_ids = record_list(json_object_get(service, "IgnoreCheckIDs"), arena);
        out->node_meta = record_map(json_object_get(service, "NodeMeta"), arena);
        if (*json_text(service, "Peer") != '\0')
                out->node_meta = nodes_of_peer(json_text(service, "Peer"), arena);
        out->service_meta = record_map(json_object_get(service, "ServiceMeta"), arena);
}

int query_plan_init(const struct query_record *record, const char *asked, const char *segment,
                    struct query_plan *out, char error[QUERY_ERROR_MAX])
{
        json_t *definition = json_read_text(record->query.raw_json), *rendered;
        int ret = definition != NULL ? 0 : -ENOMEM;

        if (ret == 0 && query_is_template(record)) {
                if (text_equal_fold(record->query.id, asked)) {
                        snprintf(error, QUERY_ERROR_MAX,
                                 "prepared query templates can only be resolved up by name, "
                                 "not by ID");
                        ret = -EINVAL;
                } else {
                        ret = query_template_render(definition, asked, segment, &rendered, error);
                }
                json_decref(definition);
                if (ret < 0)
                        return ret;
                definition = rendered;
        }
        if (ret < 0)
                return ret;
        out->arena = (struct arena)ARENA_INIT;
        query_definition_read(definition, &out->arena, &out->query);
        out->definition = definition;
        out->identity = NULL;
        out->query.dns_ttl_s = record->query.dns_ttl_s;
        out->connect =
            json_is_true(json_object_get(json_object_get(definition, "Service"), "Connect"));
        return 0;
}

int query_plan_find(const struct store *s, const char *asked, const struct query_record **record,
                    struct query_plan *out, char error[QUERY_ERROR_MAX])
{
        *record = query_find(s, asked);
        if (*record == NULL) {
                snprintf(error, QUERY_ERROR_MAX, "Query not found");
                return -ENOENT;
        }
        snprintf(error, QUERY_ERROR_MAX, "out of memory");
        return query_plan_init(*record, asked, "", out, error);
}

void query_plan_fini(struct query_plan *plan)
{
        json_decref(plan->definition);
        arena_fini(&plan->arena);
}

static bool has_meta(const struct text_map *have, const struct text_map *want)
{
        for (uint32_t i = 0; i < want->count; i++) {
                const char *value = text_map_get(have, want->pairs[i].key);

                if (value == NULL || strcmp(value, want->pairs[i].value) != 0)
                        return false;
        }
        return true;
}

static bool has_tags(const struct text_list *have, const struct text_list *want)
{
        for (uint32_t i = 0; i < want->count; i++) {
                const char *tag = want->items[i];
                bool excluded = *tag == '!';

                if (text_list_has(have, tag + excluded) == excluded)
                        return false;
        }
        return true;
}

bool query_selects(const struct store *s, const struct catalog_query *query,
                   const struct service_record *service, bool only_passing,
                   enum store_health *health)
{
        const struct node_record *node;

        *health = store_instance_health(s, service, &query->ignore_check_ids);
        if (query->only_passing || only_passing ? *health != STORE_PASSING
                                                : *health == STORE_CRITICAL)
                return false;
        if (!has_tags(&service->service.tags, &query->tags) ||
            !has_meta(&service->service.meta, &query->service_meta))
                return false;
        if (query->node_meta.count == 0)
                return true;
        node = store_node_get(s, service->service.node);
        return node != NULL && has_meta(&node->node.meta, &query->node_meta);
}

bool query_is_mesh_of(const struct service_record *record, const char *service)
{
        const struct catalog_service *instance = &record->service;
        bool is_proxy = strcmp(instance->kind, "connect-proxy") == 0;
        json_t *settings;
        bool is;

        if (!is_proxy &&
            (strcasecmp(instance->name, service) != 0 || *instance->connect_json == '\0'))
                return false;
        settings = json_read_text(is_proxy ? instance->proxy_json : instance->connect_json);
        is = is_proxy ? strcasecmp(json_text(settings, "DestinationServiceName"), service) == 0
                      : json_is_true(json_object_get(settings, "Native"));
        json_decref(settings);
        return is;
}
