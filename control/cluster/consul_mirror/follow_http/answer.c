#include "control/cluster/consul_mirror/follow_http/answer.h"

#include <errno.h>
#include <string.h>

#include "control/base/json/json_text.h"
#include "control/cluster/consul_mirror/rows.h"
#include "control/state/records/record_json.h"

bool http_answer_can_name(const char *name)
{
        for (const char *at = name; *at != '\0'; at++) {
                if (*at < ' ' || *at > '~' || *at == '/' || *at == '%')
                        return false;
        }
        return name[strspn(name, ".")] != '\0';
}

// A list or map whose items are all of one type. returns  NULL for none; clears @ok for another.
static json_t *collection(const json_t *object, const char *name, json_type type, json_type of,
                          bool *ok)
{
        json_t *value = json_object_get(object, name), *item;
        const char *key;
        size_t i;

        if (value == NULL || json_is_null(value))
                return NULL;
        *ok = *ok && json_typeof(value) == type;
        json_array_foreach(value, i, item) *ok = *ok && json_typeof(item) == of;
        json_object_foreach(value, key, item) *ok = *ok && json_typeof(item) == of;
        return *ok ? value : NULL;
}

static struct text_map get_map(const json_t *object, const char *name, struct arena *arena,
                               bool *ok)
{
        return record_map(collection(object, name, JSON_OBJECT, JSON_STRING, ok), arena);
}

static const char *get_settings(const json_t *object, const char *name, struct arena *arena)
{
        const json_t *value = json_object_get(object, name);
        const char *text = json_object_size(value) > 0 ? record_json(value, arena) : NULL;

        return text != NULL ? text : "";
}

static bool get_node(const json_t *json, struct arena *arena, void *item)
{
        struct catalog_node *out = item;
        bool ok = json_is_string(json_object_get(json, "Address"));

        *out = (struct catalog_node)CATALOG_NODE_INIT;
        out->id = json_text(json, "ID");
        out->name = json_text(json, "Node");
        out->address = json_text(json, "Address");
        out->datacenter = json_text(json, "Datacenter");
        out->tagged_addresses = get_map(json, "TaggedAddresses", arena, &ok);
        out->meta = get_map(json, "Meta", arena, &ok);
        return ok && *out->name != '\0';
}

static bool get_service(const json_t *json, struct arena *arena, struct catalog_service *out)
{
        const json_t *weights = json_object_get(json, "Weights");
        bool ok = true;

        *out = (struct catalog_service)CATALOG_SERVICE_INIT;
        out->kind = json_text(json, "Kind");
        out->id = json_text(json, "ID");
        out->name = json_text(json, "Service");
        out->address = json_text(json, "Address");
        out->port = record_int(json, "Port");
        out->weight_passing = record_int(weights, "Passing");
        out->weight_warning = record_int(weights, "Warning");
        out->tags = record_list(collection(json, "Tags", JSON_ARRAY, JSON_STRING, &ok), arena);
        out->meta = get_map(json, "Meta", arena, &ok);
        out->tagged_addresses = record_addresses(
            collection(json, "TaggedAddresses", JSON_OBJECT, JSON_OBJECT, &ok), arena);
        if (*out->kind != '\0')
                out->proxy_json = get_settings(json, "Proxy", arena);
        out->connect_json = get_settings(json, "Connect", arena);
        return ok;
}

static bool get_check(const json_t *json, struct arena *arena, void *item)
{
        struct catalog_check *out = item;

        (void)arena;
        *out = (struct catalog_check)CATALOG_CHECK_INIT;
        out->node = json_text(json, "Node");
        out->id = json_text(json, "CheckID");
        out->status = json_text(json, "Status");
        out->service_id = json_text(json, "ServiceID");
        out->service_name = json_text(json, "ServiceName");
        return *out->id != '\0' && json_is_string(json_object_get(json, "Status"));
}

// returns  NULL when @list is none, or one of its items is refused.
static void *get_list(const json_t *list, size_t size,
                      bool (*get)(const json_t *json, struct arena *arena, void *item),
                      struct arena *arena)
{
        char *items = arena_get(arena, (json_array_size(list) + 1) * size);

        for (size_t i = 0; i < json_array_size(list); i++) {
                if (!get(json_array_get(list, i), arena, items + i * size))
                        return NULL;
        }
        return json_is_array(list) ? items : NULL;
}

static bool get_instance(const json_t *json, struct arena *arena, void *item)
{
        const json_t *checks = json_object_get(json, "Checks");
        struct mirror_instance *out = item;

        out->checks = get_list(checks, sizeof(*out->checks), get_check, arena);
        out->check_count = json_array_size(checks);
        // An instance whose checks were left out would count as healthy.
        return (out->checks != NULL || json_is_null(checks)) &&
               get_node(json_object_get(json, "Node"), arena, &out->node) &&
               get_service(json_object_get(json, "Service"), arena, &out->service) &&
               mirror_instance_complete(out) == 0;
}

static int get_names(json_t *body, struct arena *arena, struct mirror_answer *out)
{
        const json_t *tags;
        const char *name;

        out->names = arena_get(arena, (json_object_size(body) + 1) * sizeof(*out->names));
        json_object_foreach(body, name, tags)
        {
                if (!json_is_array(tags) && !json_is_null(tags))
                        return -EBADMSG;
                if (http_answer_can_name(name))
                        out->names[out->count++] = name;
        }
        return json_is_object(body) ? 0 : -EBADMSG;
}

static bool get_query_id(const json_t *json, struct arena *arena, void *item)
{
        const char **id = item;

        (void)arena;
        *id = json_text(json, "ID");
        return **id != '\0';
}

int http_answer_get(enum mirror_kind kind, json_t *body, struct arena *arena,
                    struct mirror_answer *out)
{
        out->count = json_array_size(body);
        switch (kind) {
        case MIRROR_NAMES:
                return get_names(body, arena, out);
        case MIRROR_NODES:
                out->nodes = get_list(body, sizeof(*out->nodes), get_node, arena);
                break;
        case MIRROR_CRITICAL:
        case MIRROR_WARNING:
                out->checks = get_list(body, sizeof(*out->checks), get_check, arena);
                break;
        case MIRROR_QUERIES:
                out->names = get_list(body, sizeof(*out->names), get_query_id, arena);
                out->queries = body;
                break;
        case MIRROR_SERVICE:
                out->instances = get_list(body, sizeof(*out->instances), get_instance, arena);
                break;
        }
        return out->items != NULL ? 0 : -EBADMSG;
}
