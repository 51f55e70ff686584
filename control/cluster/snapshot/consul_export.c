#include <errno.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/cluster/server/autopilot/autopilot_json.h"
#include "control/cluster/snapshot/consul.h"
#include "control/cluster/snapshot/consul_documents.h"
#include "control/wire/consul_codec/rows.h"

#define FLUSH_LEN 65536u

struct exporting {
        struct byte_buffer buffer;
        snapshot_sink_fn write;
        void *arg;
};

void consul_begin_record(struct byte_buffer *b, enum consul_type type)
{
        const uint8_t byte = (uint8_t)type;

        byte_buffer_append(b, &byte, 1);
}

void consul_add_indexes(json_t *object, const struct record *head)
{
        json_object_update_missing_new(
            object, json_pack("{s:I, s:I}", "CreateIndex", (json_int_t)head->create_index,
                              "ModifyIndex", (json_int_t)head->modify_index));
}

void consul_put_json_record(struct byte_buffer *b, enum consul_type type, json_t *take_object,
                            const struct record *head)
{
        consul_add_indexes(take_object, head);
        consul_begin_record(b, type);
        wire_put_json(b, take_object);
        json_decref(take_object);
}

void consul_put_index_record(struct byte_buffer *b, const char *key, uint64_t index)
{
        consul_begin_record(b, CONSUL_INDEX);
        pack_put_map(b, 2);
        wire_pair_text(b, "Key", key);
        wire_pair_uint(b, "Value", index);
}

// Begins the registration of a service or check on a node that an earlier record has made.
static void begin_part(struct byte_buffer *b, const char *node, const char *part)
{
        consul_begin_record(b, CONSUL_REGISTER);
        pack_put_map(b, 3);
        wire_pair_text(b, "Node", node);
        wire_pair_bool(b, "SkipNodeUpdate", true);
        wire_put_name(b, part);
}

static int put_query(struct byte_buffer *b, const struct query_record *record)
{
        json_t *definition = json_read_text(record->query.raw_json);

        if (definition == NULL)
                return -ENOMEM;
        consul_put_json_record(b, CONSUL_QUERY, definition, &record->head);
        return 0;
}

static int put_setting(struct byte_buffer *b, const struct setting_record *record)
{
        const char *text = record->setting.value;
        char error[SCHEMA_ERROR_MAX];
        struct autopilot_config config;
        int ret;

        if (strcmp(record->setting.name, SETTING_AUTOPILOT) != 0)
                return 0;
        ret = autopilot_config_parse(text, strlen(text), &config, error);
        if (ret < 0)
                return ret;
        consul_begin_record(b, CONSUL_AUTOPILOT);
        autopilot_config_pack(&config, record->head.create_index, record->head.modify_index, b);
        return 0;
}

static int put_row(struct byte_buffer *b, union store_row row)
{
        switch ((enum record_kind)row.record->kind) {
        case RECORD_NODE:
                consul_begin_record(b, CONSUL_REGISTER);
                consul_put_node_registration(b, row.node);
                break;
        case RECORD_SERVICE:
                begin_part(b, row.service->service.node, "Service");
                consul_put_service(b, row.service);
                break;
        case RECORD_CHECK:
                begin_part(b, row.check->check.node, "Check");
                consul_put_check(b, row.check);
                break;
        case RECORD_SESSION:
                consul_begin_record(b, CONSUL_SESSION);
                consul_put_session(b, row.session);
                break;
        case RECORD_KV:
                consul_begin_record(b, CONSUL_KVS);
                consul_put_kv(b, row.kv, true);
                break;
        case RECORD_TOMBSTONE:
                consul_begin_record(b, CONSUL_TOMBSTONE);
                pack_put_map(b, 2);
                wire_pair_text(b, "Key", tombstone_record_key(row.tombstone));
                wire_pair_uint(b, "ModifyIndex", row.record->modify_index);
                break;
        case RECORD_COORDINATE:
                consul_begin_record(b, CONSUL_COORDINATES);
                pack_put_array(b, 1);
                consul_put_coordinate(b, &row.coordinate->coordinate);
                break;
        case RECORD_QUERY:
                return put_query(b, row.query);
        case RECORD_SETTING:
                return put_setting(b, row.setting);
        case RECORD_DOCUMENT:
                return consul_document_put(b, row.document);
        }
        return 0;
}

static int flush(struct exporting *e)
{
        size_t len = e->buffer.len;

        e->buffer.len = 0;
        return len > 0 ? e->write(e->arg, e->buffer.bytes, len) : 0;
}

static int export_row(void *arg, union store_row row)
{
        struct exporting *e = arg;
        int ret = put_row(&e->buffer, row);

        return ret == 0 && e->buffer.len >= FLUSH_LEN ? flush(e) : ret;
}

int snapshot_consul_export(void *snapshot, snapshot_sink_fn write, void *arg)
{
        struct exporting e = {BYTE_BUFFER_INIT, write, arg};
        int ret = 0;

        pack_put_map(&e.buffer, 1);
        wire_pair_uint(&e.buffer, "LastIndex", store_snapshot_index(snapshot));
        // In the order of the tables every row comes after those that it refers to.
        for (enum store_table table = 0; table < STORE_TABLE_COUNT && ret == 0; table++) {
                uint64_t index = store_snapshot_table_index(snapshot, table);

                ret = store_snapshot_walk(snapshot, table, export_row, &e);
                if (consul_table_names[table] != NULL && index > 0)
                        consul_put_index_record(&e.buffer, consul_table_names[table], index);
        }
        // Last, or Consul would assign virtual addresses of its own to the rows above.
        consul_put_metadata_record(&e.buffer, "virtual-ips", "true");
        consul_put_metadata_record(&e.buffer, "intention-format", "config-entry");
        if (ret == 0)
                ret = flush(&e);
        byte_buffer_fini(&e.buffer);
        return ret;
}
