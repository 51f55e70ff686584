#include "control/cluster/snapshot/consul_rows.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/msgpack/wire_struct.h"
#include "control/base/text/duration.h"
#include "control/cluster/server/autopilot/autopilot_json.h"
#include "control/state/query/query.h"
#include "control/state/records/record_json.h"
#include "control/state/requests/decode.h"
#include "lictor/bytes.h"

static uint64_t index_of(const struct consul_rows *rows, const json_t *object, const char *name)
{
        json_int_t value = json_integer_value(json_object_get(object, name));
        uint64_t number = value > 0 ? (uint64_t)value : 0;

        // The state's index is the last: nothing may be later.
        return number < rows->last_index ? number : rows->last_index;
}

#define INDEXES(rows, object)                                                                      \
        index_of(rows, object, "CreateIndex"), index_of(rows, object, "ModifyIndex")

static int load_node(struct consul_rows *rows, const json_t *value, struct command *command)
{
        struct catalog_node *node = &command->reg.node;

        if (json_object_get(value, "Service") != NULL || json_object_get(value, "Check") != NULL ||
            json_array_size(json_object_get(value, "Checks")) > 0) {
                // Only a node's first record is its row; later ones carry its services and checks.
                if (store_node_get(rows->store, node->name) != NULL)
                        return 0;
        }
        return store_load(rows->store, &node_record_create(node, INDEXES(rows, value))->head);
}

static int load_service(struct consul_rows *rows, const json_t *value,
                        struct catalog_service *service)
{
        return store_load(rows->store, &service_record_create(service, INDEXES(rows, value))->head);
}

static int load_parts(struct consul_rows *rows, const json_t *value, struct command *command)
{
        const json_t *checks = json_object_get(value, "Checks"), *check;
        size_t listed = json_array_size(checks);
        int ret = load_node(rows, value, command);

        if (ret == 0 && command->reg.has_service)
                ret = load_service(rows, json_object_get(value, "Service"), &command->reg.service);
        for (uint32_t i = 0; ret == 0 && i < command->reg.check_count; i++) {
                check = i < listed ? json_array_get(checks, i) : json_object_get(value, "Check");
                ret = store_load(
                    rows->store,
                    &check_record_create(&command->reg.checks[i], INDEXES(rows, check))->head);
        }
        return ret;
}

static int apply_schema(const struct schema_field *schema, const json_t *value, json_t **out)
{
        char error[SCHEMA_ERROR_MAX];

        return schema_apply(schema, SCHEMA_IGNORE_UNKNOWN, value, out, error);
}

int consul_rows_register(struct consul_rows *rows, const json_t *value)
{
        struct arena arena = ARENA_INIT;
        struct fsm_result refusal;
        struct command command;
        json_t *body = NULL;
        int ret;

        // Services that a peered cluster exports are none of this one.
        if (json_string_length(json_object_get(value, "PeerName")) > 0)
                return -EINVAL;
        ret = apply_schema(api_register_schema, value, &body);
        fsm_result_init(&refusal);
        if (ret == 0)
                ret = api_decode_register(body, rows->datacenter, &arena, &command);
        if (ret == 0 && json_string_value(json_object_get(value, "Datacenter")) != NULL)
                command.reg.node.datacenter =
                    json_string_value(json_object_get(value, "Datacenter"));
        if (ret == 0)
                ret = command_prepare(&command, &refusal);
        if (ret == 0)
                ret = load_parts(rows, value, &command);
        fsm_result_fini(&refusal);
        json_decref(body);
        arena_fini(&arena);
        return ret;
}

static void fill_lists(const json_t *value, struct arena *arena, struct catalog_session *out)
{
        const json_t *services = json_object_get(value, "ServiceChecks");
        const json_t *node_checks = json_object_get(value, "NodeChecks");

        api_decode_service_checks(services, arena, out);
        out->service_checks_given = services != NULL;
        out->node_checks_null = node_checks == NULL;
        out->node_checks = record_list(node_checks, arena);
        out->checks = record_list(json_object_get(value, "Checks"), arena);
}

static bool is_text_list(const json_t *list)
{
        const json_t *item;
        size_t i;

        json_array_foreach(list, i, item)
        {
                if (!json_is_string(item))
                        return false;
        }
        return list == NULL || json_is_array(list);
}

int consul_rows_session(struct consul_rows *rows, const json_t *value)
{
        struct catalog_session session = CATALOG_SESSION_INIT;
        struct arena arena = ARENA_INIT;
        struct error error;
        int ret;

        session.id = json_text(value, "ID");
        session.name = json_text(value, "Name");
        session.node = json_text(value, "Node");
        session.behavior = json_text(value, "Behavior");
        session.ttl = json_text(value, "TTL");
        session.lock_delay_ns = json_integer_value(json_object_get(value, "LockDelay"));
        if (store_session_check_id(session.id, &error) < 0 ||
            !is_text_list(json_object_get(value, "NodeChecks")) ||
            !is_text_list(json_object_get(value, "Checks")))
                return -EINVAL;
        fill_lists(value, &arena, &session);
        ret = store_load(rows->store, &session_record_create(&session, INDEXES(rows, value))->head);
        arena_fini(&arena);
        return ret;
}

static int load_query(struct consul_rows *rows, const json_t *value, const json_t *definition)
{
        const char *ttl = json_text(json_object_get(definition, "DNS"), "TTL");
        struct arena arena = ARENA_INIT;
        struct catalog_query query;
        char error[QUERY_ERROR_MAX];
        int64_t ttl_ns = 0;
        int ret = -EINVAL;

        query_definition_read(definition, &arena, &query);
        query.raw_json = record_json(definition, &arena);
        if (!(*query.id == '\0' || *query.service == '\0' ||
              (*ttl != '\0' && duration_parse(ttl, &ttl_ns) < 0) || ttl_ns < 0 ||
              ttl_ns / 1000000000 > INT32_MAX || query_template_check(definition, error) < 0 ||
              query.raw_json == NULL)) {
                query.dns_ttl_s = *ttl != '\0' ? (int32_t)(ttl_ns / 1000000000) : -1;
                ret = store_load(rows->store,
                                 &query_record_create(&query, INDEXES(rows, value))->head);
        }
        arena_fini(&arena);
        return ret;
}

int consul_rows_query(struct consul_rows *rows, const json_t *value)
{
        json_t *body, *definition;
        int ret = apply_schema(api_query_schema, value, &body);

        if (ret < 0)
                return ret;
        definition = api_complete_query(body, json_text(value, "ID"));
        // A text that is not UTF-8 cannot be a JSON string.
        ret = definition != NULL ? load_query(rows, value, definition) : -EINVAL;
        json_decref(definition);
        json_decref(body);
        return ret;
}

int consul_rows_autopilot(struct consul_rows *rows, const json_t *value)
{
        static const char *const names[] = {
            "CleanupDeadServers", "LastContactThreshold",    "MaxTrailingLogs",
            "MinQuorum",          "RedundancyZoneTag",       "DisableUpgradeMigration",
            "UpgradeVersionTag",  "ServerStabilizationTime",
        };
        struct catalog_setting setting = {.name = SETTING_AUTOPILOT};
        char error[SCHEMA_ERROR_MAX], *text = NULL;
        struct autopilot_config config;
        json_t *known = json_object();
        struct json_writer w;
        size_t len;
        int ret = 0;

        for (size_t i = 0; i < ARRAY_LEN(names); i++) {
                json_t *member = json_object_get(value, names[i]);

                if (member != NULL && json_object_set(known, names[i], member) < 0)
                        ret = -ENOMEM;
        }
        text = ret == 0 ? json_dumps(known, JSON_COMPACT) : NULL;
        json_decref(known);
        if (text == NULL)
                return -EINVAL;
        ret = autopilot_config_parse(text, strlen(text), &config, error);
        free(text);
        if (ret < 0)
                return ret;
        json_writer_init(&w, false);
        json_writer_begin_object(&w);
        autopilot_config_write(&config, &w);
        json_writer_end_object(&w);
        text = json_writer_take(&w, &len);
        if (text == NULL)
                return -ENOMEM;
        setting.value = text;
        ret = store_load(rows->store, &setting_record_create(&setting, INDEXES(rows, value))->head);
        free(text);
        return ret;
}

static int load_coordinate(struct consul_rows *rows, const json_t *value)
{
        const json_t *at = json_object_get(value, "Coord"), *vec = json_object_get(at, "Vec");
        struct catalog_coordinate coordinate = {
            .node = json_text(value, "Node"),
            .segment = json_text(value, "Segment"),
            .at = {.error = json_number_value(json_object_get(at, "Error")),
                   .adjustment = json_number_value(json_object_get(at, "Adjustment")),
                   .height = json_number_value(json_object_get(at, "Height"))},
        };

        // Zeros stand in this list as empty texts, whose number is 0.
        if (json_array_size(vec) != COORDINATE_DIMENSIONS)
                return -EINVAL;
        for (size_t i = 0; i < COORDINATE_DIMENSIONS; i++)
                coordinate.at.vec[i] = json_number_value(json_array_get(vec, i));
        if (!coordinate_is_valid(&coordinate.at))
                return -EINVAL;
        return store_load(
            rows->store,
            &coordinate_record_create(&coordinate, rows->last_index, rows->last_index)->head);
}

int consul_rows_coordinates(struct consul_rows *rows, const json_t *value)
{
        const json_t *item;
        int ret = json_is_array(value) ? 0 : -EINVAL;
        size_t i;

        json_array_foreach(value, i, item)
        {
                int one = load_coordinate(rows, item);

                ret = ret == 0 ? one : ret;
        }
        return ret;
}

/* A key's fields; RaftIndex's lie among them. */
struct entry {
        struct pack_slice key, value, session;
        uint64_t flags, lock_index, create_index, modify_index;
};

static const struct wire_field entry_fields[] = {
    WIRE_FIELD(struct entry, key, "Key", WIRE_BYTES),
    WIRE_FIELD(struct entry, value, "Value", WIRE_BYTES),
    WIRE_FIELD(struct entry, session, "Session", WIRE_BYTES),
    WIRE_FIELD(struct entry, flags, "Flags", WIRE_U64),
    WIRE_FIELD(struct entry, lock_index, "LockIndex", WIRE_U64),
    WIRE_FIELD(struct entry, create_index, "CreateIndex", WIRE_U64),
    WIRE_FIELD(struct entry, modify_index, "ModifyIndex", WIRE_U64),
};

// A copy from malloc; NULL for a text with a zero byte in it.
static char *own_text(struct pack_slice slice)
{
        if (slice.length > 0 && memchr(slice.bytes, 0, slice.length) != NULL)
                return NULL;
        return strndup(slice.length > 0 ? (const char *)slice.bytes : "", slice.length);
}

static int read_entry(const struct consul_rows *rows, struct msgpack_reader *r, struct entry *out)
{
        memset(out, 0, sizeof(*out));
        if (wire_get(r, entry_fields, ARRAY_LEN(entry_fields), NULL, out) < 0)
                return -EBADMSG;
        if (out->create_index > rows->last_index)
                out->create_index = rows->last_index;
        if (out->modify_index > rows->last_index)
                out->modify_index = rows->last_index;
        return 0;
}

int consul_rows_kv(struct consul_rows *rows, struct msgpack_reader *r)
{
        struct kv_entry entry = KV_ENTRY_INIT;
        char *key, *session;
        struct entry in;
        int ret = read_entry(rows, r, &in);

        if (ret < 0)
                return ret;
        key = own_text(in.key);
        session = own_text(in.session);
        if (key == NULL || session == NULL || *key == '\0') {
                ret = -EINVAL;
                goto free_texts;
        }
        entry.key = key;
        // A lock whose session does not exist is free.
        entry.session = store_session_get(rows->store, session) != NULL ? session : "";
        entry.value = in.value.bytes;
        entry.value_len = in.value.length;
        entry.flags = in.flags;
        entry.lock_index = in.lock_index;
        ret = store_load(rows->store,
                         &kv_record_create(&entry, in.create_index, in.modify_index)->head);
        if (ret == 0 && *entry.session != *session)
                ret = -ENOENT;
free_texts:
        free(key);
        free(session);
        return ret;
}

int consul_rows_tombstone(struct consul_rows *rows, struct msgpack_reader *r)
{
        struct entry in;
        char *key;
        int ret = read_entry(rows, r, &in);

        if (ret < 0)
                return ret;
        key = own_text(in.key);
        if (key == NULL || *key == '\0')
                ret = -EINVAL;
        else
                ret = store_load(rows->store, &tombstone_record_create(key, in.modify_index)->head);
        free(key);
        return ret;
}

static uint64_t within_state(const struct consul_rows *rows, uint64_t index)
{
        return index > 0 && index < rows->last_index ? index : rows->last_index;
}

int consul_rows_document(struct consul_rows *rows, const struct document *document,
                         uint64_t create_index, uint64_t modify_index)
{
        if (*document->name == '\0' || document->json == NULL ||
            strlen(document->json) > DOCUMENT_JSON_MAX)
                return -EINVAL;
        return store_load(rows->store,
                          &document_record_create(document, within_state(rows, create_index),
                                                  within_state(rows, modify_index))
                               ->head);
}

int consul_rows_json(struct consul_rows *rows, const char *kind, const char *name,
                     json_t *take_value)
{
        char *text = json_dumps(take_value, JSON_COMPACT | JSON_ENCODE_ANY);
        int ret = consul_rows_document(rows, &(struct document){kind, name, text}, 0, 0);

        free(text);
        json_decref(take_value);
        return ret;
}
