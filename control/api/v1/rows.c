#include "control/api/v1/rows.h"

#include "control/api/v1/handlers.h"
#include "control/api/v1/queries.h"
#include "control/base/json/json_read.h"
#include "control/state/acl/visible.h"

// For api_outcome.detail.
#define IS_RAW_VALUE 1u

static void write_query(const struct read *read, struct json_writer *w,
                        const struct query_record *record)
{
        json_t *definition = json_read_text(record->query.raw_json);

        acl_redact_query(read->identity, definition);
        api_write_query(w, definition, record);
        json_decref(definition);
}

static void write_row(struct api_writing *writing, const void *item)
{
        static const api_item_fn writers[ROWS_COUNT] = {
            [ROWS_NODES] = api_write_node,
            [ROWS_CHECKS] = api_write_check,
            [ROWS_SERVICE_NODES] = api_write_service_node,
            [ROWS_INSTANCES] = api_write_instance,
            [ROWS_NODE_SERVICE_LIST] = api_write_service,
            [ROWS_SESSIONS] = api_write_session,
        };
        const struct read *read = &writing->read;
        struct json_writer *w = &writing->w;
        const union store_row row = {item};
        const struct service_tags *service = item;

        switch (read->kind->rows) {
        case ROWS_SERVICE_TAGS:
                api_put_list(w, service->name, &service->tags);
                break;
        case ROWS_NODE_SERVICE_MAP:
                json_writer_key(w, row.service->service.id);
                api_write_service(&writing->view, w, item);
                break;
        case ROWS_KV_ENTRIES:
                api_write_kv(w, row.kv, true);
                break;
        case ROWS_KV_KEYS:
                json_writer_string_len(w, kv_record_key(row.kv), read_key_length(read, row.kv));
                break;
        case ROWS_COORDINATES:
                api_write_coordinate_of(w, row.coordinate->coordinate.node,
                                        row.coordinate->coordinate.segment,
                                        &row.coordinate->coordinate.at);
                break;
        case ROWS_QUERIES:
                write_query(read, w, row.query);
                break;
        default:
                writers[read->kind->rows](&writing->view, w, item);
        }
}

static void write_rows(struct api_writing *writing)
{
        const enum read_rows rows = writing->read.kind->rows;
        const bool is_map = rows == ROWS_SERVICE_TAGS || rows == ROWS_NODE_SERVICE_MAP;
        const struct selection *found = &writing->found;

        (is_map ? json_writer_begin_object : json_writer_begin_array)(&writing->w);
        for (size_t i = 0; i < found->count; i++) {
                const struct kv_record *key = found->rows[i];

                if (!api_writing_goes_on(writing, rows == ROWS_KV_ENTRIES ? key->value_len : 0))
                        break;
                write_row(writing, found->rows[i]);
        }
        (is_map ? json_writer_end_object : json_writer_end_array)(&writing->w);
}

// Consul shows a list of no services as null, but with a filter as an empty list.
static bool has_null_services(const struct read *read, const struct node_record *node)
{
        struct store_iter it;

        if (read->kind->rows == ROWS_NODE_SERVICE_MAP || read->filter != NULL)
                return false;
        store_services_of_node(read->store, node->node.name, &it);
        return store_next_service(&it) == NULL;
}

static void write_node_services(struct api_writing *writing)
{
        const struct node_record *node = writing->found.node;
        struct json_writer *w = &writing->w;

        if (node == NULL && writing->read.kind->rows == ROWS_NODE_SERVICE_MAP) {
                json_writer_null(w);
                return;
        }
        json_writer_begin_object(w);
        json_writer_key(w, "Node");
        if (node != NULL)
                api_write_node(&writing->view, w, node);
        else
                json_writer_null(w);
        json_writer_key(w, "Services");
        if (node == NULL || has_null_services(&writing->read, node))
                json_writer_null(w);
        else
                write_rows(writing);
        json_writer_end_object(w);
}

static void write_found(struct api_writing *writing)
{
        const struct read_kind *kind = writing->read.kind;

        if (writing->found.is_missing) {
                writing->outcome.status = 404;
        } else if (kind->rows == ROWS_KV_ENTRIES && kind->is_single && writing->is_raw) {
                const struct kv_record *row = writing->found.rows[0];

                api_writing_put_bytes(writing, "text/plain", kv_record_value(row), row->value_len);
                writing->outcome.detail = IS_RAW_VALUE;
        } else if (kind->rows == ROWS_NODE_SERVICE_MAP || kind->rows == ROWS_NODE_SERVICE_LIST) {
                write_node_services(writing);
        } else {
                write_rows(writing);
        }
}

void api_reply_raw_headers(struct http_request *request)
{
        http_reply_header(request, "X-Content-Type-Options", "nosniff");
        http_reply_header(request, "Content-Security-Policy", "sandbox");
}

static bool add_headers(const struct api_read *read, const struct api_outcome *outcome)
{
        // Consul gives no index for a node without coordinates.
        if (outcome->status != 404 || read->base.kind->rows != ROWS_COORDINATES)
                api_reply_read_headers(read, outcome->index);
        if (outcome->detail == IS_RAW_VALUE)
                api_reply_raw_headers(read->request);
        return true;
}

void api_rows_init(struct api_read *read, struct api *api, struct http_request *request)
{
        static const struct api_query query = {.write = write_found, .head = add_headers};

        api_read_init(read, api, request, &query, api_read_kind_of(api, request),
                      http_request_rest(request));
}

void api_serve_read(struct http_request *request, void *app)
{
        struct api_read read;

        api_rows_init(&read, app, request);
        if (api_read_has_name(&read))
                api_read_run(&read);
}
