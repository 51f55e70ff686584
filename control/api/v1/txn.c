#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/dispatch.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/leader/leader.h"
#include "control/state/acl/command_check.h"
#include "control/state/acl/visible.h"
#include "control/state/requests/decode.h"

static void write_errors(struct json_writer *w, const struct fsm_result *result)
{
        if (result->txn_error_count == 0) {
                json_writer_put_null(w, "Errors");
                return;
        }
        json_writer_key(w, "Errors");
        json_writer_begin_array(w);
        for (uint32_t i = 0; i < result->txn_error_count; i++) {
                json_writer_begin_object(w);
                json_writer_put_uint(w, "OpIndex", result->txn_errors[i].op_index);
                json_writer_put_string(w, "What", result->txn_errors[i].error.text);
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}

static void write_row(const struct api_view *view, struct json_writer *w,
                      const struct txn_result_row *row)
{
        static const struct {
                const char *key;
                api_item_fn write;
        } kinds[] = {
            [TXN_NODE] = {"Node", api_write_node},
            [TXN_SERVICE] = {"Service", api_write_kept_service},
            [TXN_CHECK] = {"Check", api_write_kept_check},
        };

        json_writer_begin_object(w);
        if (row->kind == TXN_KV) {
                json_writer_key(w, "KV");
                api_write_kv(w, row->row.kv, !row->without_value);
        } else {
                json_writer_key(w, kinds[row->kind].key);
                kinds[row->kind].write(view, w, row->row.record);
        }
        json_writer_end_object(w);
}

static void write_results(const struct api_view *view, struct json_writer *w,
                          const struct fsm_result *result)
{
        if (result->txn_error_count > 0) {
                json_writer_put_null(w, "Results");
                return;
        }
        json_writer_key(w, "Results");
        json_writer_begin_array(w);
        for (uint32_t i = 0; i < result->txn_row_count; i++) {
                const struct txn_result_row *row = &result->txn_rows[i];

                if (!work_meter_add(store_meter(view->store),
                                    1 + (row->kind == TXN_KV ? row->row.kv->value_len / 1024 : 0)))
                        break;
                write_row(view, w, row);
        }
        json_writer_end_array(w);
}

// What the answer to a transaction that only reads says beside its results.
struct read_meta {
        uint64_t index, last_contact_ms;
        bool known_leader, is_filtered;
};

// @meta  NULL for one that writes.
static void write_answer(const struct api_view *view, struct json_writer *w,
                         const struct fsm_result *visible, const struct read_meta *meta)
{
        json_writer_begin_object(w);
        write_results(view, w, visible);
        write_errors(w, visible);
        if (meta != NULL) {
                json_writer_put_uint(w, "Index", meta->index);
                json_writer_put_uint(w, "LastContact", meta->last_contact_ms * 1000000);
                json_writer_put_bool(w, "KnownLeader", meta->known_leader);
                json_writer_put_string(w, "ConsistencyLevel", "");
                json_writer_put_bool(w, "NotModified", false);
                json_writer_put_uint(w, "Backend", 0);
                json_writer_put_bool(w, "ResultsFilteredByACLs", meta->is_filtered);
        }
        json_writer_end_object(w);
}

// With the result of the log, or of other servers.
static void reply(const struct api *api, struct http_request *request,
                  const struct fsm_result *result, bool is_read)
{
        struct fsm_result visible;
        void *rows = acl_filter_result(api_asks_consul(api, request) ? NULL : api_identity(request),
                                       result, &visible);
        // A client agent, whose answer comes from Consul's servers, does not know the index.
        struct read_meta meta = {
            .index = api->agent->server != NULL ? store_applied_index(api->agent->store) : 1};
        struct json_writer w;

        if (is_read) {
                if (visible.txn_row_count < result->txn_row_count)
                        api_mark_filtered(request);
                meta.is_filtered = api_is_marked_filtered(request);
                api_contact(api, request, &meta.known_leader, &meta.last_contact_ms);
                api_reply_contact(api, request);
        }
        json_writer_init(&w, http_request_pretty(request));
        write_answer(&api->view, &w, &visible, is_read ? &meta : NULL);
        free(rows);
        http_reply_json(request, result->txn_error_count > 0 ? 409 : 200, &w);
}

// --- Transactions that only read this server's store.

// A transaction with the memory that it borrows from.
struct reading {
        struct command command;
        json_t *body;
        struct arena arena;
        struct read_meta meta;
};

static void write_read(struct api_writing *writing)
{
        const struct reading *reading = writing->given;
        struct read_meta meta = reading->meta;
        struct fsm_result result, visible;
        void *rows;

        fsm_read_txn(writing->view.store, &reading->command.txn, &result);
        rows = acl_filter_result(writing->read.identity, &result, &visible);
        writing->found.is_filtered = visible.txn_row_count < result.txn_row_count;
        writing->outcome.status = result.txn_error_count > 0 ? 409 : 200;
        writing->is_settled = true;
        meta.index = result.index;
        meta.is_filtered = writing->found.is_filtered && writing->read.tells_filtered;
        write_answer(&writing->view, &writing->w, &visible, &meta);
        free(rows);
        fsm_result_fini(&result);
}

static bool add_contact(const struct api_read *read, const struct api_outcome *outcome)
{
        (void)outcome;
        api_reply_contact(read->api, read->request);
        return true;
}

static void release_reading(void *take_reading)
{
        struct reading *reading = take_reading;

        json_decref(reading->body);
        arena_fini(&reading->arena);
        free(reading);
}

// Takes the arena of @from.
static void read_here(struct api *api, struct http_request *request, struct reading *from)
{
        static const struct api_query query = {
            .write = write_read, .head = add_contact, .release = release_reading, .is_own = true};
        struct reading *reading = memory_get(sizeof(*reading));

        *reading = *from;
        from->arena = (struct arena)ARENA_INIT;
        json_incref(reading->body);
        api_contact(api, request, &reading->meta.known_leader, &reading->meta.last_contact_ms);
        api_read_own(api, request, &query, "", reading);
}

// --- Transactions that write, and may get a tree of keys beside that.

static void write_applied(struct api_writing *writing)
{
        writing->is_settled = true;
        write_answer(&writing->view, &writing->w, writing->given, NULL);
}

static void release_applied(void *take_result)
{
        fsm_result_fini(take_result);
        free(take_result);
}

static void answer_write(const struct api *api, struct http_request *request,
                         const struct fsm_result *result)
{
        static const struct api_query query = {
            .write = write_applied, .release = release_applied, .is_own = true};
        struct fsm_result visible, *kept;
        void *rows;

        if (result->txn_error_count > 0) {
                reply(api, request, result, false);
                return;
        }
        rows = acl_filter_result(api_asks_consul(api, request) ? NULL : api_identity(request),
                                 result, &visible);
        kept = memory_get(sizeof(*kept));
        *kept = (struct fsm_result){.txn_rows =
                                        memory_get(visible.txn_row_count * sizeof(*kept->txn_rows)),
                                    .txn_row_count = visible.txn_row_count};
        for (uint32_t i = 0; i < kept->txn_row_count; i++) {
                kept->txn_rows[i] = visible.txn_rows[i];
                record_take(kept->txn_rows[i].row.record);
        }
        free(rows);
        api_read_own((struct api *)api, request, &query, "", kept);
}

// --- The endpoint.

static void answer_read(const struct api *api, struct http_request *request,
                        const struct fsm_result *result)
{
        reply(api, request, result, true);
}

// Whether an operation locks a key whose lock delay is not over; the whole transaction fails then.
static bool is_delayed(const struct api *api, const struct txn_op *op)
{
        return op->kind == TXN_KV && op->verb == TXN_LOCK &&
               leader_delays_lock(api->agent->leader, op->kv.key);
}

static bool refuse_delayed(const struct api *api, struct http_request *request,
                           struct command *command)
{
        struct fsm_result result;
        bool refused;

        fsm_result_init(&result);
        for (uint32_t i = 0; i < command->txn.op_count; i++) {
                struct error error;

                if (!is_delayed(api, &command->txn.ops[i]))
                        continue;
                error_format(&error, "failed to lock key \"%.200s\" due to lock delay",
                             command->txn.ops[i].kv.key);
                fsm_result_add_error(&result, i, &error);
        }
        refused = result.txn_error_count > 0;
        if (refused)
                reply(api, request, &result, false);
        fsm_result_fini(&result);
        return refused;
}

static void run(struct api *api, struct http_request *request, struct reading *decoded)
{
        struct command *command = &decoded->command;
        bool is_read = txn_only_reads(&command->txn);
        bool is_remote = api->agent->server == NULL || api_asks_consul(api, request);
        struct fsm_result result;

        // Reads are left to the servers that have the state, too.
        if (!is_read || is_remote) {
                if (is_remote || !refuse_delayed(api, request, command))
                        api_propose(api, request, command, is_read ? answer_read : answer_write);
                return;
        }
        fsm_result_init(&result);
        if (acl_check_command(api_identity(request), api->agent->store, command, &result) == 0)
                read_here(api, request, decoded);
        else if (result.error.text[0] != '\0')
                http_reply_text(request, 500, "%s", result.error.text);
        else
                reply(api, request, &result, true);
        fsm_result_fini(&result);
}

static bool check_sizes(const struct api *api, struct http_request *request,
                        const struct command_txn *txn)
{
        uint64_t limit = api->agent->config->kv_max_value_bytes;

        for (uint32_t i = 0; i < txn->op_count; i++) {
                const struct txn_op *op = &txn->ops[i];

                if (op->kind != TXN_KV || op->kv.value_len <= limit)
                        continue;
                http_reply_text(request, 413,
                                "Value for key \"%.200s\" is too large (%u > %llu bytes)",
                                op->kv.key, op->kv.value_len, (unsigned long long)limit);
                return false;
        }
        return true;
}

bool api_txn_only_reads(const struct api *api, const struct http_request *request)
{
        struct arena arena = ARENA_INIT;
        char error[SCHEMA_ERROR_MAX];
        struct command command;
        json_t *body = NULL;
        size_t len;
        const char *text = http_request_body(request, &len);
        int ret = api_parse_txn(text, len, &body, error);
        bool reads;

        if (ret == 0)
                ret = api_decode_txn(body, api->agent->config->datacenter, &arena, &command, error);
        // A body that cannot be read is refused later, and changes nothing.
        reads = ret == -EINVAL || (ret == 0 && txn_only_reads(&command.txn));
        json_decref(body);
        arena_fini(&arena);
        return reads;
}

static void decode_and_run(struct api *api, struct http_request *request, json_t *body)
{
        struct reading decoded = {.body = body};
        const struct command_txn *txn = &decoded.command.txn;
        char error[SCHEMA_ERROR_MAX];

        if (api_decode_txn(body,
                           api_asks_consul(api, request) ? api_datacenter(api, request)
                                                         : api->agent->config->datacenter,
                           &decoded.arena, &decoded.command, error) < 0)
                http_reply_text(request, 400, "Failed to parse body: %s", error);
        else if (check_sizes(api, request, txn) &&
                 (!txn_only_reads(txn) || api_check_read(api, request)) &&
                 api_check_datacenter(api, request))
                run(api, request, &decoded);
        arena_fini(&decoded.arena);
}

void api_txn(struct http_request *request, void *app)
{
        char error[SCHEMA_ERROR_MAX];
        json_t *body;
        size_t len;
        const char *text = http_request_body(request, &len);

        if (api_parse_txn(text, len, &body, error) < 0) {
                http_reply_text(request, 400, "Failed to parse body: %s", error);
                return;
        }
        if (json_array_size(body) > COMMAND_TXN_MAX)
                http_reply_text(request, 413, "Transaction contains too many operations (%zu > %d)",
                                json_array_size(body), COMMAND_TXN_MAX);
        else
                decode_and_run(app, request, body);
        json_decref(body);
}
