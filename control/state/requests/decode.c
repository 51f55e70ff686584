#include "control/state/requests/decode.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>

#include "control/base/bytes/arena.h"
#include "control/base/text/duration.h"
#include "control/state/records/record_json.h"

void api_decode_service_checks(const json_t *services, struct arena *arena,
                               struct catalog_session *out)
{
        size_t count = json_array_size(services);
        const char **ids = arena_get(arena, count * sizeof(*ids));
        const char **namespaces = arena_get(arena, count * sizeof(*namespaces));

        for (size_t i = 0; i < count; i++) {
                ids[i] = json_text(json_array_get(services, i), "ID");
                namespaces[i] = json_text(json_array_get(services, i), "Namespace");
        }
        out->service_checks = (struct text_list){ids, (uint32_t)count};
        out->service_check_namespaces = (struct text_list){namespaces, (uint32_t)count};
}

void api_decode_node(const json_t *body, struct arena *arena, struct catalog_node *out)
{
        *out = (struct catalog_node)CATALOG_NODE_INIT;
        record_read(&node_table, body, arena, out);
}

int api_decode_service(const json_t *body, struct arena *arena, struct catalog_service *out)
{
        *out = (struct catalog_service)CATALOG_SERVICE_INIT;
        return record_read(&service_table, body, arena, out);
}

static bool is_given(const json_t *definition, const char *name)
{
        return json_text(definition, name)[0] != '\0';
}

// The Type of a check that has none: the kind of check its definition describes.
static const char *type_of_definition(const json_t *definition)
{
        bool repeats = json_schema_int(definition, "Interval") > 0;
        bool has_script = json_array_size(json_object_get(definition, "ScriptArgs")) > 0;
        const struct {
                const char *type;
                bool is;
        } types[] = {
            {"grpc", repeats && is_given(definition, "GRPC")},
            {"http", repeats && is_given(definition, "HTTP")},
            {"ttl", json_schema_int(definition, "TTL") > 0},
            {"tcp", repeats && is_given(definition, "TCP")},
            {"alias", is_given(definition, "AliasNode") || is_given(definition, "AliasService")},
            {"docker", repeats && has_script && is_given(definition, "DockerContainerID")},
            {"script", has_script},
            {"h2ping", repeats && is_given(definition, "H2PING")},
            {"udp", repeats && is_given(definition, "UDP")},
        };

        for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
                if (types[i].is)
                        return types[i].type;
        }
        return "";
}

// Removes members with zero values, which Consul does not show.
static void drop_unset(json_t *definition)
{
        const char *key;
        json_t *value;
        void *next;

        json_object_foreach_safe(definition, next, key, value)
        {
                bool is_zero = json_is_integer(value) && json_integer_value(value) == 0;
                bool is_empty = json_is_string(value) && json_string_length(value) == 0;
                bool has_none = (json_is_array(value) && json_array_size(value) == 0) ||
                                (json_is_object(value) && json_object_size(value) == 0);

                if (is_zero || is_empty || has_none || json_is_false(value))
                        json_object_del(definition, key);
        }
}

// A definition as Consul shows it: durations as text, but for the TTL.
static const char *shown_definition(const json_t *definition, struct arena *arena)
{
        static const char *const durations[] = {"Interval", "Timeout",
                                                "DeregisterCriticalServiceAfter"};
        json_t *shown = json_copy((json_t *)(uintptr_t)definition);
        const char *text;

        if (shown == NULL)
                return definition == NULL ? "" : NULL;
        drop_unset(shown);
        for (size_t i = 0; i < sizeof(durations) / sizeof(durations[0]); i++) {
                json_int_t ns = json_schema_int(shown, durations[i]);
                char duration[DURATION_TEXT_MAX];

                if (ns != 0)
                        json_object_set_new(shown, durations[i],
                                            json_string(duration_format(ns, duration)));
        }
        text = record_json(json_object_size(shown) > 0 ? shown : NULL, arena);
        json_decref(shown);
        return text;
}

int api_decode_check(const json_t *body, struct arena *arena, struct catalog_check *out)
{
        *out = (struct catalog_check)CATALOG_CHECK_INIT;
        record_read(&check_table, body, arena, out);
        out->definition_json = shown_definition(json_object_get(body, "Definition"), arena);
        return out->definition_json != NULL ? 0 : -EINVAL;
}

// For checks registered directly in the catalog, not by an agent.
static int decode_check(const json_t *body, struct arena *arena, struct catalog_check *out)
{
        int ret = api_decode_check(body, arena, out);

        if (*out->type == '\0')
                out->type = type_of_definition(json_object_get(body, "Definition"));
        return ret;
}

static int decode_checks(const json_t *body, struct arena *arena, struct command_register *out)
{
        const json_t *single = json_object_get(body, "Check");
        const json_t *list = json_object_get(body, "Checks");
        const json_t *check;
        int ret = 0;
        size_t i;

        out->checks = arena_get(arena, (json_array_size(list) + 1) * sizeof(*out->checks));
        json_array_foreach(list, i, check) ret |=
            decode_check(check, arena, &out->checks[out->check_count++]);
        if (single != NULL)
                ret |= decode_check(single, arena, &out->checks[out->check_count++]);
        return ret;
}

static bool is_import(const json_t *part)
{
        return json_text(part, "PeerName")[0] != '\0';
}

bool api_registers_import(const json_t *body)
{
        const json_t *check;
        bool found = is_import(body) || is_import(json_object_get(body, "Service")) ||
                     is_import(json_object_get(body, "Check"));
        size_t i;

        json_array_foreach(json_object_get(body, "Checks"), i, check) found |= is_import(check);
        return found;
}

int api_decode_register(const json_t *body, const char *datacenter, struct arena *arena,
                        struct command *out)
{
        const json_t *service = json_object_get(body, "Service");

        *out = (struct command){.type = COMMAND_REGISTER};
        out->reg.service = (struct catalog_service)CATALOG_SERVICE_INIT;
        api_decode_node(body, arena, &out->reg.node);
        out->reg.node.meta = record_map(json_object_get(body, "NodeMeta"), arena);
        out->reg.node.datacenter = datacenter;
        out->reg.skip_node_update = json_schema_bool(body, "SkipNodeUpdate");
        out->reg.has_service = service != NULL;
        if (service != NULL && api_decode_service(service, arena, &out->reg.service) < 0)
                return -EINVAL;
        return decode_checks(body, arena, &out->reg);
}

static json_t *or_null(const json_t *object, const char *name)
{
        json_t *value = json_object_get(object, name);

        return value != NULL ? json_incref(value) : json_null();
}

static json_t *number_of(const json_t *object, const char *name)
{
        return json_integer(json_schema_int(object, name));
}

// Targets are stored only where there are some, as older releases stored queries.
static json_t *complete_failover(const json_t *failover)
{
        json_t *targets = json_object_get(failover, "Targets");

        if (json_array_size(targets) == 0)
                targets = NULL;
        return json_pack("{s:o, s:o, s:O*}", "NearestN", number_of(failover, "NearestN"),
                         "Datacenters", or_null(failover, "Datacenters"), "Targets", targets);
}

json_t *api_complete_query(const json_t *body, const char *id)
{
        const json_t *service = json_object_get(body, "Service");
        const json_t *shape = json_object_get(body, "Template");
        const json_t *dns = json_object_get(body, "DNS");
        const char *peer = json_text(service, "Peer");

        return json_pack("{s:s, s:s, s:s, s:s, s:{s:s, s:s, s:b},"
                         " s:{s:s, s:o, s:b, s:o, s:s, s:o, s:o, s:o, s:b, s:s*}, s:{s:s}}",
                         "ID", id, "Name", json_text(body, "Name"), "Session",
                         json_text(body, "Session"), "Token", json_text(body, "Token"), "Template",
                         "Type", json_text(shape, "Type"), "Regexp", json_text(shape, "Regexp"),
                         "RemoveEmptyTags", json_schema_bool(shape, "RemoveEmptyTags"), "Service",
                         "Service", json_text(service, "Service"), "Failover",
                         complete_failover(json_object_get(service, "Failover")), "OnlyPassing",
                         json_schema_bool(service, "OnlyPassing"), "IgnoreCheckIDs",
                         or_null(service, "IgnoreCheckIDs"), "Near", json_text(service, "Near"),
                         "Tags", or_null(service, "Tags"), "NodeMeta", or_null(service, "NodeMeta"),
                         "ServiceMeta", or_null(service, "ServiceMeta"), "Connect",
                         json_schema_bool(service, "Connect"), "Peer", *peer != '\0' ? peer : NULL,
                         "DNS", "TTL", json_text(dns, "TTL"));
}
