#include "control/wire/consul_codec/mesh_wire.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/state/mesh/entries/entry.h"
#include "control/wire/consul_codec/struct_codec.h"

// Both directions go by JSON values whose strings may hold any bytes.

// A byte string of the values in a list.
static json_t *packed(json_t *take_values)
{
        struct byte_buffer b = BYTE_BUFFER_INIT;
        json_t *value;

        for (size_t i = 0; (value = json_array_get(take_values, i)) != NULL; i++)
                wire_put_json(&b, value);
        value = json_stringn_nocheck((const char *)b.bytes, b.len);
        byte_buffer_fini(&b);
        json_decref(take_values);
        return value;
}

// The reverse. returns  NULL for anything else.
static json_t *unpacked(const json_t *string)
{
        struct msgpack_reader r;
        json_t *values, *value;

        if (!json_is_string(string))
                return NULL;
        r = pack_reader_of((struct pack_slice){(const uint8_t *)json_string_value(string),
                                               (uint32_t)json_string_length(string)});
        values = json_array();
        while (!msgpack_at_end(&r)) {
                if (wire_get_binary_json(&r, &value) < 0) {
                        json_decref(values);
                        return NULL;
                }
                json_array_append_new(values, value);
        }
        return values;
}

static json_t *entry_to_wire(const json_t *entry)
{
        json_t *map = schema_to_wire(entry_kind_of(entry)->schema, entry);

        if (!mesh_is(entry, "Kind", ENTRY_PROXY_DEFAULTS))
                return map;
        // Consul's agents take the protocol from a member that its servers derive.
        mesh_put_text(map, "Protocol", json_text(json_object_get(entry, "Config"), "protocol"));
        return packed(json_pack("[o]", map));
}

static json_t *entry_from_wire(const json_t *name, const json_t *value)
{
        const struct entry_kind *kind =
            json_is_string(name) ? entry_kind_find(json_string_value(name), NULL) : NULL;
        struct error ignored;
        json_t *inner, *entry;

        if (kind == NULL || value == NULL)
                return NULL;
        inner = unpacked(value);
        entry =
            schema_decode(kind->schema, inner != NULL ? inner : value, SCHEMA_FROM_WIRE, &ignored);
        mesh_put_text(entry, "Kind", kind->name);
        json_decref(inner);
        return entry;
}

static json_t *frame_entries(enum mesh_framing framing, const json_t *value, json_t *map)
{
        json_t *values = json_array(), *list = json_array(),
               *entry = json_object_get(value, "Entry");

        if (framing == MESH_CHANGE || framing == MESH_ENTRY)
                json_array_append_new(values, json_string(json_text(entry, "Kind")));
        else if (framing != MESH_PACKED)
                json_array_append_new(values, json_integer((json_int_t)json_array_size(
                                                  json_object_get(value, "Entries"))));
        if (entry != NULL && framing == MESH_CHANGE)
                json_object_set_new(map, "Entry", entry_to_wire(entry));
        else if (entry != NULL)
                json_array_append_new(values, entry_to_wire(entry));
        for (size_t i = 0; (entry = mesh_at(value, "Entries", i)) != NULL; i++) {
                if (framing == MESH_MIXED_LIST)
                        json_array_append(list, json_object_get(entry, "Kind"));
                json_array_append_new(list, entry_to_wire(entry));
        }
        if (framing == MESH_LIST) {
                json_array_append_new(values, json_string(json_text(value, "Kind")));
                json_object_set(map, "Entries", list);
        } else {
                json_array_extend(values, list);
        }
        json_decref(list);
        json_array_append(values, map);
        return packed(values);
}

void mesh_wire_put(struct byte_buffer *b, const struct mesh_message *message, const json_t *value)
{
        bool is_bare = message->framing == MESH_VALUE;
        json_t *map = (is_bare ? schema_show : schema_to_wire)(message->schema, value), *item;

        for (size_t i = 0; (item = mesh_at(map, "Matches", i)) != NULL; i++)
                json_array_set(json_object_get(map, "Matches"), i,
                               mesh_has(item, "Intentions") ? json_object_get(item, "Intentions")
                                                            : json_null());
        // The rest of what consul_put_meta() sends with every other read.
        if (mesh_has(map, "Index"))
                json_object_update_new(map, json_pack("{sisssb}", "Backend", 0, "ConsistencyLevel",
                                                      "", "NotModified", false));
        if (message->framing >= MESH_PACKED)
                item = frame_entries(message->framing, value, map);
        else
                item = json_incref(is_bare ? json_object_get(map, "Value") : map);
        wire_put_json(b, item);
        json_decref(item);
        json_decref(map);
}

// @values  end with the map.
static bool add_entries(enum mesh_framing framing, const json_t *values, json_t *out)
{
        size_t last = json_array_size(values) - 1;
        const json_t *first = json_array_get(values, 0), *second = json_array_get(values, 1),
                     *map = json_array_get(values, last), *item;
        json_t *list;
        bool ok = true;

        if (framing == MESH_PACKED || (framing == MESH_ENTRY && last == 1))
                return true;
        if (framing == MESH_CHANGE || framing == MESH_ENTRY)
                return json_object_set_new(
                           out, "Entry",
                           entry_from_wire(first, framing == MESH_ENTRY
                                                      ? second
                                                      : json_object_get(map, "Entry"))) == 0;
        list = json_array();
        for (size_t i = 0; (item = mesh_at(map, "Entries", i)) != NULL; i++)
                ok = ok && json_array_append_new(list, entry_from_wire(second, item)) == 0;
        for (size_t i = 1; framing == MESH_MIXED_LIST && i + 1 < last; i += 2)
                ok = ok && json_array_append_new(
                               list, entry_from_wire(json_array_get(values, i),
                                                     json_array_get(values, i + 1))) == 0;
        ok = ok && json_is_integer(first) &&
             (size_t)json_integer_value(first) == json_array_size(list);
        return json_object_set_new(out, "Entries", list) == 0 && ok;
}

json_t *mesh_wire_get(struct pack_slice bytes, const struct mesh_message *message)
{
        struct msgpack_reader r = wire_reader_of(bytes);
        json_t *whole, *values, *map, *item, *out = NULL;
        struct error ignored;

        if (wire_get_binary_json(&r, &whole) < 0)
                return NULL;
        if (message->framing >= MESH_PACKED)
                values = unpacked(whole);
        else if (message->framing == MESH_VALUE)
                values = json_pack("[{sO}]", "Value", whole);
        else
                values = json_pack("[O]", whole);
        map = json_array_get(values, json_array_size(values) - 1);
        for (size_t i = 0; (item = mesh_at(map, "Matches", i)) != NULL; i++)
                json_array_set_new(json_object_get(map, "Matches"), i,
                                   json_pack("{sO}", "Intentions", item));
        if (map != NULL)
                out = schema_decode(message->schema, map, SCHEMA_FROM_WIRE, &ignored);
        if (out != NULL && message->framing >= MESH_PACKED &&
            !add_entries(message->framing, values, out)) {
                json_decref(out);
                out = NULL;
        }
        json_decref(values);
        json_decref(whole);
        return out;
}

bool mesh_wire_entry_put(struct byte_buffer *b, const struct document_record *record)
{
        json_t *request;

        if (entry_kind_find(record->document.kind, NULL) == NULL)
                return false;
        request = json_pack("{so}", "Entry", mesh_document_load(record));
        mesh_wire_put(b, &mesh_entry_apply.args, request);
        json_decref(request);
        return true;
}

static int check_kind(struct pack_slice value, struct arena *arena)
{
        struct msgpack_reader r = wire_reader_of(value);
        const struct entry_kind *kind;
        const char *name;

        if (pack_get_raw(&r, &value) < 0)
                return -EBADMSG;
        r = wire_reader_of(value);
        if (wire_get_text(&r, arena, &name) < 0)
                return -EBADMSG;
        kind = entry_kind_find(name, NULL);
        return kind != NULL && kind->write != ENTRY_BY_NOBODY ? 0 : -ENOTSUP;
}

int mesh_wire_entry_get(struct pack_slice value, struct arena *arena, struct document *out,
                        uint64_t *create_index, uint64_t *modify_index)
{
        int ret = check_kind(value, arena);
        json_t *request = ret == 0 ? mesh_wire_get(value, &mesh_entry_apply.args) : NULL;
        const json_t *entry = json_object_get(request, "Entry");
        const char *name = entry_name(entry);
        char *text = *name != '\0' ? entry_dump(entry) : NULL;

        if (text != NULL) {
                *out = (struct document){entry_kind_of(entry)->name,
                                         arena_text(arena, name, strlen(name)),
                                         arena_text(arena, text, strlen(text))};
                *create_index = (uint64_t)mesh_int(entry, "CreateIndex");
                *modify_index = (uint64_t)mesh_int(entry, "ModifyIndex");
        } else if (ret == 0) {
                ret = -EBADMSG;
        }
        free(text);
        json_decref(request);
        return ret;
}
