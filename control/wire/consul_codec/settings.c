// The kinds of wire_field for settings that records keep as JSON text.

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_schema.h"
#include "control/base/text/duration.h"
#include "control/wire/consul_codec/struct_codec.h"

// Removes members that Go omits from JSON because they are empty.
static void drop_zeroes(json_t *object)
{
        const char *key;
        json_t *value;
        void *next;

        json_object_foreach_safe(object, next, key, value)
        {
                if (schema_is_zero(value))
                        json_object_del(object, key);
        }
}

static int keep_json(const json_t *value, struct arena *arena, const char **out)
{
        char *text;

        *out = "";
        if (json_object_size(value) == 0)
                return 0;
        text = json_dumps(value, JSON_COMPACT);
        if (text == NULL)
                return -ENOMEM;
        *out = arena_text(arena, text, strlen(text));
        free(text);
        return 0;
}

static const char *const durations[] = {"Interval", "Timeout", "TTL",
                                        "DeregisterCriticalServiceAfter"};

// Keeps the members that are set.
static int get_definition(struct msgpack_reader *r, struct arena *arena, void *out)
{
        json_t *value;
        int ret = wire_get_json(r, &value);

        if (ret < 0)
                return ret;
        drop_zeroes(value);
        for (size_t i = 0; i < sizeof(durations) / sizeof(durations[0]); i++) {
                const json_t *ns = json_object_get(value, durations[i]);
                char text[DURATION_TEXT_MAX];

                if (json_is_integer(ns))
                        ret |= json_object_set_new(
                            value, durations[i],
                            json_string(duration_format(json_integer_value(ns), text)));
        }
        ret = ret == 0 ? keep_json(value, arena, out) : -ENOMEM;
        json_decref(value);
        return ret;
}

void wire_parse_durations(json_t *definition)
{
        for (size_t i = 0; i < sizeof(durations) / sizeof(durations[0]); i++) {
                const char *text = json_string_value(json_object_get(definition, durations[i]));
                int64_t ns;

                if (text != NULL && duration_parse(text, &ns) == 0)
                        json_object_set_new(definition, durations[i], json_integer(ns));
        }
}

// Gives the items of a proxy's lists the members that Consul shows.
static void trim_lists(const json_t *proxy)
{
        json_t *paths = json_object_get(json_object_get(proxy, "Expose"), "Paths"),
               *upstreams = json_object_get(proxy, "Upstreams"), *item;

        for (size_t i = 0; (item = json_array_get(paths, i)) != NULL; i++)
                drop_zeroes(item);
        for (size_t i = 0; (item = json_array_get(upstreams, i)) != NULL; i++) {
                drop_zeroes(json_object_get(item, "MeshGateway"));
                drop_zeroes(item);
                json_object_update_missing_new(item,
                                               json_pack("{s:s, s:s, s:{}}", "DestinationType", "",
                                                         "Datacenter", "", "MeshGateway"));
        }
}

static int get_settings(struct msgpack_reader *r, bool proxy, struct arena *arena, const char **out)
{
        const char *key;
        json_t *value, *member;
        int ret = wire_get_json(r, &value);
        void *next;

        if (ret < 0)
                return ret;
        trim_lists(value);
        // A structure whose members are all empty counts as empty, too.
        json_object_foreach_safe(value, next, key, member)
        {
                if (json_is_object(member) && strcmp(key, "Config") != 0)
                        drop_zeroes(member);
        }
        drop_zeroes(value);
        // Consul shows these three members of every proxy.
        if (proxy && json_object_size(value) > 0)
                ret = json_object_update_missing_new(
                    value, json_pack("{s:s, s:{}, s:{}}", "Mode", "", "MeshGateway", "Expose"));
        ret = ret == 0 ? keep_json(value, arena, out) : -ENOMEM;
        json_decref(value);
        return ret;
}

static int get_proxy(struct msgpack_reader *r, struct arena *arena, void *member)
{
        return get_settings(r, true, arena, member);
}

static int get_connect(struct msgpack_reader *r, struct arena *arena, void *member)
{
        return get_settings(r, false, arena, member);
}

// What is no object, such as the text "", is sent as an empty map.
static void put_object(struct byte_buffer *b, json_t *take_value)
{
        if (json_is_object(take_value))
                wire_put_json(b, take_value);
        else
                pack_put_map(b, 0);
        json_decref(take_value);
}

static void put_settings(struct byte_buffer *b, const void *member)
{
        put_object(b, json_read_text(*(const char *const *)member));
}

static void put_definition(struct byte_buffer *b, const void *member)
{
        json_t *definition = json_read_text(*(const char *const *)member);

        wire_parse_durations(definition);
        put_object(b, definition);
}

const struct wire_kind wire_proxy = {get_proxy, put_settings, wire_text_is_set, false};
const struct wire_kind wire_connect = {get_connect, put_settings, wire_text_is_set, false};
const struct wire_kind wire_definition = {get_definition, put_definition, wire_text_is_set, false};
