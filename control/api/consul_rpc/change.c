#include <errno.h>
#include <stdlib.h>

#include "control/agent/limits/request_limits.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/leader/leader.h"
#include "control/state/acl/command_check.h"
#include "control/state/acl/visible.h"
#include "control/state/fsm/propose.h"
#include "control/state/requests/query_change.h"

static void put_readable(struct consul_call *call, const struct fsm_result *result)
{
        struct fsm_result visible;
        void *rows = acl_filter_result(call->identity, result, &visible);

        call->put(&call->body, &visible);
        free(rows);
}

static void on_applied(void *arg, const struct fsm_result *result)
{
        struct consul_call *call = arg;
        struct byte_buffer body;

        if (!consul_call_resume(call))
                return;
        if (result->error.text[0] != '\0') {
                // The prefix is for refusals of the log, which have an index.
                consul_call_refuse(call, "%s%s", result->index > 0 ? call->refusal_prefix : "",
                                   result->error.text);
                return;
        }
        if (call->put != NULL)
                put_readable(call, result);
        else if (call->body.len == 0)
                pack_put_map(&call->body, 0);
        body = call->body;
        call->body = (struct byte_buffer)BYTE_BUFFER_INIT;
        consul_call_answer(call, &body);
}

void consul_propose(struct consul_call *call, struct command *command, consul_put_fn *put)
{
        // The command points to the arguments until it is in the log.
        uint8_t *args = consul_call_take_args(call);

        call->put = put;
        call->refusal_prefix = command->type == COMMAND_QUERY_SET ? QUERY_APPLY_TEXT : "";
        consul_call_hold(call);
        acl_propose(acl_is_checked_by_endpoint(command) ? NULL : call->identity,
                    call->service->agent->store,
                    request_limits_proposer_of(call->service->agent, command), command, on_applied,
                    call);
        free(args);
}

void consul_put_applied(struct byte_buffer *b, const struct fsm_result *result)
{
        pack_put_bool(b, !result->refused);
}

static const char *datacenter_of(const struct consul_call *call)
{
        return call->service->agent->config->datacenter;
}

static bool names_peer(struct pack_slice part)
{
        struct msgpack_reader r = wire_reader_of(wire_member(part, "PeerName"));
        struct pack_slice name;

        return pack_get_raw(&r, &name) == 0 && name.length > 0;
}

static bool registers_import(struct pack_slice args)
{
        struct msgpack_reader r = wire_reader_of(wire_member(args, "Checks"));
        bool found = names_peer(args) || names_peer(wire_member(args, "Service")) ||
                     names_peer(wire_member(args, "Check"));
        struct pack_slice check;
        uint32_t count;

        if (pack_get_array(&r, &count) < 0)
                return found;
        for (; !found && count > 0 && wire_next_value(&r, &check) == 0; count--)
                found = names_peer(check);
        return found;
}

void consul_register(struct consul_call *call)
{
        struct command command;

        if (consul_register_get(call->args, datacenter_of(call), call->arena, &command) < 0)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else if (registers_import(call->args))
                consul_call_refuse(call, "cannot register requests with PeerName in them");
        else
                consul_propose(call, &command, NULL);
}

void consul_deregister(struct consul_call *call)
{
        struct command command;

        if (consul_deregister_get(call->args, call->arena, &command) < 0)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else if (names_peer(call->args)) // nothing is imported; a local node of that name stays
                consul_call_answer_json(call, json_object());
        else
                consul_propose(call, &command, NULL);
}

// --- Keys.

// Whether an operation depends on the state of the key. returns  1, 0 or, for no operation,
// -EINVAL.
static int is_conditional(enum txn_verb verb)
{
        switch (verb) {
        case TXN_SET:
        case TXN_DELETE:
        case TXN_DELETE_TREE:
                return 0;
        case TXN_CAS:
        case TXN_DELETE_CAS:
        case TXN_LOCK:
        case TXN_UNLOCK:
                return 1;
        default:
                return -EINVAL;
        }
}

static void apply_kvs(struct consul_call *call, struct command *command, const char *op)
{
        const struct txn_op *kv = &command->kv;
        struct byte_buffer body = BYTE_BUFFER_INIT;
        int conditional = is_conditional(kv->verb);

        if (kv->kv.key[0] == '\0' && kv->verb != TXN_DELETE_TREE) {
                consul_call_refuse(call, "Must provide key");
        } else if (conditional < 0) {
                consul_call_refuse(call, "Invalid KVS operation '%.60s'", op);
        } else if (kv->verb == TXN_LOCK &&
                   acl_allows(call->identity, ACL_KEY, ACL_WRITE, kv->kv.key) &&
                   leader_delays_lock(call->service->agent->leader, kv->kv.key)) {
                pack_put_bool(&body, false);
                consul_call_answer(call, &body);
        } else if (conditional) {
                consul_propose(call, command, consul_put_applied);
        } else {
                // Consul's servers answer false to what always applies.
                pack_put_bool(&call->body, false);
                consul_propose(call, command, NULL);
        }
}

void consul_kvs_apply(struct consul_call *call)
{
        struct command command;
        const char *op;

        if (consul_kvs_get(call->args, call->arena, &command, &op) < 0)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else if (command.kv.verb == TXN_LOCK && call->go_on == NULL)
                // A follower may not know yet of the session whose end delays the lock.
                consul_call_when_readable(call, SERVER_READ_DEFAULT, consul_kvs_apply);
        else
                apply_kvs(call, &command, op);
}

// --- Coordinates.

void consul_coordinate_update(struct consul_call *call)
{
        struct command command = {.type = COMMAND_COORDINATES};
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct catalog_coordinate update;
        bool has;
        int ret = consul_coordinate_update_get(call->args, call->arena, &update, &has);

        command.coordinates.items = &update;
        command.coordinates.count = 1;
        if (ret == -EBADMSG) {
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        } else if (ret < 0 || !has) {
                consul_call_refuse(call, "incompatible coordinate");
        } else if (!coordinate_is_valid(&update.at)) {
                consul_call_refuse(call, "invalid coordinate");
        } else if (update.node[0] == '\0') {
                // Coordinates of unknown nodes are ignored, and so are those without a name.
                pack_put_map(&body, 0);
                consul_call_answer(call, &body);
        } else {
                consul_propose(call, &command, NULL);
        }
}

// --- Transactions.

static void put_txn(struct byte_buffer *b, const struct fsm_result *result)
{
        consul_put_txn(b, result, NULL);
}

// Adds an error for each lock that a lock delay forbids: the transaction fails with it.
static void find_delayed(const struct agent *agent, const struct command_txn *txn,
                         struct fsm_result *result)
{
        for (uint32_t i = 0; i < txn->op_count; i++) {
                const struct txn_op *op = &txn->ops[i];
                struct error error;

                if (op->kind != TXN_KV || op->verb != TXN_LOCK ||
                    !leader_delays_lock(agent->leader, op->kv.key))
                        continue;
                error_format(&error, "failed to lock key \"%.200s\" due to lock delay", op->kv.key);
                fsm_result_add_error(result, i, &error);
        }
}

static bool get_txn(struct consul_call *call, struct command *command)
{
        int ret = consul_txn_get(call->args, datacenter_of(call), call->arena, command);

        if (ret == -E2BIG)
                consul_call_refuse(call, "a transaction has %d operations at most",
                                   COMMAND_TXN_MAX);
        else if (ret < 0)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        return ret == 0;
}

static void apply_txn(struct consul_call *call)
{
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct fsm_result delayed;
        struct command command;

        if (!get_txn(call, &command))
                return;
        fsm_result_init(&delayed);
        find_delayed(call->service->agent, &command.txn, &delayed);
        if (delayed.txn_error_count > 0) {
                consul_put_txn(&body, &delayed, NULL);
                consul_call_answer(call, &body);
        } else {
                consul_propose(call, &command, put_txn);
        }
        fsm_result_fini(&delayed);
}

void consul_txn_apply(struct consul_call *call)
{
        // It may lock keys, see consul_kvs_apply().
        consul_call_when_readable(call, SERVER_READ_DEFAULT, apply_txn);
}

// A transaction that only reads, with the memory that it borrows from.
struct reading {
        struct command command;
        struct arena arena;
        struct acl_identity *identity;
        struct consul_meta meta;
        bool tells_filtered;
};

static void put_visible(const struct reading *reading, const struct fsm_result *result,
                        struct byte_buffer *b)
{
        struct consul_meta meta = reading->meta;
        struct fsm_result visible;
        void *rows = acl_filter_result(reading->identity, result, &visible);

        meta.is_filtered = visible.txn_row_count < result->txn_row_count && reading->tells_filtered;
        consul_put_txn(b, &visible, &meta);
        free(rows);
}

static void write_read(void *arg, const struct store *store, struct byte_buffer *b,
                       struct consul_written *written)
{
        const struct reading *reading = arg;
        struct fsm_result result;
        uint64_t value_len = 0;

        (void)written;
        fsm_read_txn(store, &reading->command.txn, &result);
        for (uint32_t i = 0; i < result.txn_row_count; i++)
                value_len +=
                    result.txn_rows[i].kind == TXN_KV ? result.txn_rows[i].row.kv->value_len : 0;
        if (work_meter_add(store_meter(store), value_len / 4096))
                put_visible(reading, &result, b);
        fsm_result_fini(&result);
}

static void release_reading(void *take_reading)
{
        struct reading *reading = take_reading;

        acl_identity_release(reading->identity);
        arena_fini(&reading->arena);
        free(reading);
}

// Takes the call's arena, in which the transaction is.
static struct reading *keep_reading(struct consul_call *call, const struct consul_query *query,
                                    const struct command *command)
{
        const struct agent *agent = call->service->agent;
        struct reading *reading = memory_get(sizeof(*reading));

        *reading = (struct reading){.command = *command,
                                    .arena = *call->arena,
                                    .identity = acl_identity_hold(call->identity),
                                    .tells_filtered = *query->token != '\0'};
        *call->arena = (struct arena)ARENA_INIT;
        consul_meta_now(agent, query->options.stale, store_applied_index(agent->store),
                        &reading->meta);
        return reading;
}

static void read_txn(struct consul_call *call)
{
        static const struct consul_work work = {
            .write = write_read, .send = consul_work_send_whole, .release = release_reading};
        const struct agent *agent = call->service->agent;
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct consul_query query;
        struct fsm_result result;
        struct command command;

        if (!consul_call_query(call, &query) || !get_txn(call, &command))
                return;
        for (uint32_t i = 0; i < command.txn.op_count; i++) {
                if (!txn_op_is_read(&command.txn.ops[i])) {
                        consul_call_refuse(call, "a transaction that only reads cannot \"%.60s\"",
                                           command.txn.ops[i].verb_text);
                        return;
                }
        }
        fsm_result_init(&result);
        if (acl_check_command(call->identity, agent->store, &command, &result) == 0) {
                consul_work_own(call, &work, keep_reading(call, &query, &command));
        } else if (result.error.text[0] != '\0') {
                consul_call_refuse(call, "%s", result.error.text);
        } else {
                struct reading *reading = keep_reading(call, &query, &command);

                put_visible(reading, &result, &body);
                release_reading(reading);
                consul_call_answer(call, &body);
        }
        fsm_result_fini(&result);
}

void consul_txn_read(struct consul_call *call)
{
        consul_call_when_fresh(call, read_txn);
}
