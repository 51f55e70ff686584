// The reads of api/reads/ by Consul's RPC: their selections are written as msgpack.

#include "control/api/consul_rpc/consul_internal.h"
#include "control/base/json/json_read.h"
#include "control/state/acl/visible.h"
#include "control/state/query/query.h"

static void put_query(const struct read *read, struct byte_buffer *b,
                      const struct query_record *record)
{
        json_t *definition = json_read_text(record->query.raw_json);

        acl_redact_query(read->identity, definition);
        query_add_indexes(definition, record);
        wire_put_json(b, definition);
        json_decref(definition);
}

static void put_tags(struct byte_buffer *b, const struct service_tags *service)
{
        size_t at = consul_begin_list(b, service->name);

        for (uint32_t i = 0; i < service->tags.count; i++)
                pack_put_text(b, service->tags.items[i]);
        consul_end_list(b, at, service->tags.count);
}

static void put_row(const struct read *read, struct byte_buffer *b, const void *item)
{
        const union store_row row = {item};

        switch (read->kind->rows) {
        case ROWS_NODES:
                consul_put_node(b, row.node);
                break;
        case ROWS_CHECKS:
                consul_put_check(b, row.check);
                break;
        case ROWS_SERVICE_NODES:
                consul_put_service_node(b, store_node_get(read->store, row.service->service.node),
                                        row.service);
                break;
        case ROWS_INSTANCES:
                consul_put_instance(b, read->store, row.service);
                break;
        case ROWS_NODE_SERVICE_MAP:
                pack_put_text(b, row.service->service.id);
                consul_put_service(b, row.service);
                break;
        case ROWS_NODE_SERVICE_LIST:
                consul_put_service(b, row.service);
                break;
        case ROWS_SERVICE_TAGS:
                put_tags(b, item);
                break;
        case ROWS_KV_ENTRIES:
                consul_put_kv(b, row.kv, true);
                break;
        case ROWS_KV_KEYS:
                pack_put_raw(b, (struct pack_slice){(const uint8_t *)kv_record_key(row.kv),
                                                    (uint32_t)read_key_length(read, row.kv)});
                break;
        case ROWS_SESSIONS:
                consul_put_session(b, row.session);
                break;
        case ROWS_COORDINATES:
                consul_put_coordinate(b, &row.coordinate->coordinate);
                break;
        case ROWS_QUERIES:
                put_query(read, b, row.query);
                break;
        case ROWS_NODE_DUMPS:
        case ROWS_MEMBERS:
        case ROWS_NONE:
        case ROWS_COUNT:
                break;
        }
}

// The pair that holds the rows.
static void put_rows(const struct selection *found, struct byte_buffer *b)
{
        static const char *const names[ROWS_COUNT] = {
            [ROWS_NODES] = "Nodes",
            [ROWS_CHECKS] = "HealthChecks",
            [ROWS_SERVICE_NODES] = "ServiceNodes",
            [ROWS_INSTANCES] = "Nodes",
            [ROWS_NODE_SERVICE_MAP] = "Services",
            [ROWS_NODE_SERVICE_LIST] = "Services",
            [ROWS_SERVICE_TAGS] = "Services",
            [ROWS_KV_ENTRIES] = "Entries",
            [ROWS_KV_KEYS] = "Keys",
            [ROWS_SESSIONS] = "Sessions",
            [ROWS_COORDINATES] = "Coordinates",
            [ROWS_QUERIES] = "Queries",
        };
        const struct read_kind *kind = found->read->kind;
        const uint32_t count = (uint32_t)found->count;

        if (kind->rows == ROWS_SERVICE_TAGS || kind->rows == ROWS_NODE_SERVICE_MAP) {
                wire_put_name(b, names[kind->rows]);
                pack_put_map(b, count);
        } else if (kind->is_single) {
                wire_put_name(b, names[kind->rows]);
                if (found->is_missing)
                        pack_put_nil(b);
                else
                        pack_put_array(b, count);
        } else {
                consul_end_list(b, consul_begin_list(b, names[kind->rows]), count);
        }
        for (size_t i = 0; i < found->count; i++) {
                const size_t before = b->len;

                put_row(found->read, b, found->rows[i]);
                if (!work_meter_add(store_meter(found->read->store), 1 + (b->len - before) / 4096))
                        break;
        }
}

void consul_write_rows(struct consul_read *read, struct byte_buffer *b)
{
        const enum read_rows rows = read->base.kind->rows;

        if (rows == ROWS_NODE_SERVICE_MAP || rows == ROWS_NODE_SERVICE_LIST) {
                wire_put_name(b, "NodeServices");
                if (rows == ROWS_NODE_SERVICE_MAP && read->found.node == NULL) {
                        pack_put_nil(b);
                        return;
                }
                pack_put_map(b, 2);
                wire_put_name(b, "Node");
                consul_put_node(b, read->found.node);
        }
        put_rows(&read->found, b);
}

const struct consul_read_kind consul_rows = {.write = consul_write_rows};
