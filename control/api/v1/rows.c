#include "control/api/v1/rows.h"

#include "control/api/reads/selection.h"
#include "control/api/request/cache.h"
#include "control/api/request/request_log.h"
#include "control/api/request/service_counts.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/kv_stream.h"
#include "control/api/v1/queries.h"
#include "control/base/json/json_read.h"
#include "control/state/acl/visible.h"

static void write_query(const struct read *read, struct json_writer *w,
                        const struct query_record *record)
{
        json_t *definition = json_read_text(record->query.raw_json);

        acl_redact_query(read->identity, definition);
        api_write_query(w, definition, record);
        json_decref(definition);
}

static void write_row(const struct api_read *read, struct json_writer *w, const void *item)
{
        const union store_row row = {item};
        const struct service_tags *service = item;

        switch (read->base.kind->rows) {
        case ROWS_SERVICE_TAGS:
                api_put_list(w, service->name, &service->tags);
                break;
        case ROWS_NODE_SERVICE_MAP:
                json_writer_key(w, row.service->service.id);
                api_write_service(read->api, w, item);
                break;
        case ROWS_KV_ENTRIES:
                api_write_kv(w, row.kv, true);
                break;
        case ROWS_KV_KEYS:
                json_writer_string_len(w, kv_record_key(row.kv),
                                       read_key_length(&read->base, row.kv));
                break;
        case ROWS_COORDINATES:
                api_write_coordinate_of(w, row.coordinate->coordinate.node,
                                        row.coordinate->coordinate.segment,
                                        &row.coordinate->coordinate.at);
                break;
        case ROWS_QUERIES:
                write_query(&read->base, w, row.query);
                break;
        default:
                api_row_formats[read->base.kind->rows].write(read->api, w, item);
        }
}

static void write_rows(const struct api_read *read, struct json_writer *w,
                       const struct selection *found)
{
        const enum read_rows rows = read->base.kind->rows;
        const bool is_map = rows == ROWS_SERVICE_TAGS || rows == ROWS_NODE_SERVICE_MAP;

        (is_map ? json_writer_begin_object : json_writer_begin_array)(w);
        for (size_t i = 0; i < found->count; i++)
                write_row(read, w, found->rows[i]);
        (is_map ? json_writer_end_object : json_writer_end_array)(w);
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

static void write_node_services(const struct api_read *read, struct json_writer *w,
                                const struct selection *found)
{
        if (found->node == NULL && read->base.kind->rows == ROWS_NODE_SERVICE_MAP) {
                json_writer_null(w);
                return;
        }
        json_writer_begin_object(w);
        json_writer_key(w, "Node");
        if (found->node != NULL)
                api_write_node(read->api, w, found->node);
        else
                json_writer_null(w);
        json_writer_key(w, "Services");
        if (found->node == NULL || has_null_services(&read->base, found->node))
                json_writer_null(w);
        else
                write_rows(read, w, found);
        json_writer_end_object(w);
}

// returns  the size of the body.
static size_t reply_body(const struct api_read *read, const struct selection *found)
{
        const struct read_kind *kind = read->base.kind;
        struct json_writer w;
        size_t size;

        if (kind->rows == ROWS_KV_ENTRIES && kind->is_single &&
            http_request_param(read->request, "raw") != NULL) {
                const struct kv_record *row = found->rows[0];

                api_reply_raw_kv(read->request, row);
                return row->value_len;
        }
        json_writer_init(&w, http_request_pretty(read->request));
        if (kind->rows == ROWS_NODE_SERVICE_MAP || kind->rows == ROWS_NODE_SERVICE_LIST)
                write_node_services(read, &w, found);
        else
                write_rows(read, &w, found);
        size = w.len;
        http_reply_json(read->request, 200, &w);
        return size;
}

static void reply_found(const struct api_read *read, const struct selection *found)
{
        const struct read_kind *kind = read->base.kind;
        struct service_tally tally = {0};
        size_t size = 0;

        // Consul gives no index for a node without coordinates.
        if (!found->is_missing || kind->rows != ROWS_COORDINATES)
                api_reply_index(read);
        if (kind->rows == ROWS_KV_ENTRIES && !kind->is_single &&
            kv_stream_reply(read->request, found->rows, found->count))
                return;
        if (found->is_missing)
                http_reply_empty(read->request, 404);
        else
                size = reply_body(read, found);
        if (kind->is_counted && read->api->agent->server != NULL)
                tally = service_counts_add(api_query_counts(read->api)->services, found);
        api_cache_keep(read, size, &tally);
}

static void reply_rows(const struct api_read *read)
{
        struct selection found;

        read_select(&read->base, &found);
        if (found.is_filtered)
                api_mark_filtered(read->request);
        if (api_check_filtered(read->request, read->base.filter, NULL))
                reply_found(read, &found);
        selection_fini(&found);
}

void api_rows_init(struct api_read *read, struct api *api, struct http_request *request)
{
        static const struct api_query query = {.reply = reply_rows};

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
