#include <errno.h>

#include "control/base/bytes/memory.h"
#include "control/state/store/store_write.h"
#include "control/wire/consul_codec/args.h"
#include "control/wire/consul_codec/records.h"

// Transactions, from both sides: requests and their answers.

#define COUNT(table) (sizeof(table) / sizeof((table)[0]))

// An operation has one member named for its kind; a member of that is the row.
static const struct {
        const char *name, *row;
} kinds[TXN_KIND_COUNT] = {[TXN_KV] = {"KV", "DirEnt"},
                           [TXN_NODE] = {"Node", "Node"},
                           [TXN_SERVICE] = {"Service", "Service"},
                           [TXN_CHECK] = {"Check", "Check"},
                           [TXN_SESSION] = {"Session", "Session"}};

// Reads an operation or a result. @out  the member that it has. returns  its kind; TXN_KIND_COUNT
// without one; -EBADMSG.
static int get_kind(struct msgpack_reader *r, struct arena *arena, struct pack_slice *out)
{
        // If there are several members, Consul takes the first in this order.
        static const enum txn_kind order[] = {TXN_KV, TXN_NODE, TXN_SERVICE, TXN_CHECK,
                                              TXN_SESSION};
        struct pack_slice members[TXN_KIND_COUNT] = {{NULL, 0}};
        struct wire_field fields[TXN_KIND_COUNT];

        for (size_t i = 0; i < COUNT(fields); i++)
                fields[i] = (struct wire_field){kinds[i].name, WIRE_VALUE,
                                                (uint16_t)(i * sizeof(members[0]))};
        if (wire_get(r, fields, COUNT(fields), arena, members) < 0)
                return -EBADMSG;
        for (size_t i = 0; i < COUNT(order); i++) {
                *out = members[order[i]];
                if (wire_is_there(*out))
                        return (int)order[i];
        }
        return TXN_KIND_COUNT;
}

// --- Reading a request.

// The member of an operation. Only a service has its node beside the row.
struct packed_op {
        const char *verb, *node;
        struct pack_slice row;
};

static int get_row(struct pack_slice row, const char *datacenter, struct arena *arena,
                   struct txn_op *out)
{
        struct msgpack_reader r = wire_reader_of(row);
        struct catalog_session session;
        int ret;

        switch (out->kind) {
        case TXN_KV:
                return consul_get_kv(&r, arena, &out->kv, &out->index);
        case TXN_NODE:
                ret = consul_get_node(&r, arena, &out->node, &out->index);
                out->node.datacenter = datacenter;
                return ret;
        case TXN_SERVICE:
                return consul_get_service(&r, arena, &out->service, &out->index);
        case TXN_CHECK:
                return consul_get_check(&r, arena, &out->check, &out->index);
        case TXN_SESSION:
                ret = consul_get_session(&r, arena, &session);
                out->session_id = session.id;
                return ret;
        case TXN_KIND_COUNT:
                break;
        }
        return -EBADMSG;
}

// returns  1 for an operation, 0 for an empty one.
static int get_op(struct msgpack_reader *r, const char *datacenter, struct arena *arena,
                  struct txn_op *out)
{
        struct packed_op packed = {.verb = "", .node = ""};
        struct pack_slice member;
        int kind = get_kind(r, arena, &member);
        struct wire_field fields[] = {
            WIRE_FIELD(struct packed_op, verb, "Verb", WIRE_TEXT),
            WIRE_FIELD(struct packed_op, row, NULL, WIRE_VALUE),
            WIRE_FIELD(struct packed_op, node, "Node", WIRE_TEXT),
        };
        int ret;

        if (kind < 0 || kind == TXN_KIND_COUNT)
                return kind < 0 ? kind : 0;
        fields[1].name = kinds[kind].row;
        if (wire_get_value(member, fields, kind == TXN_SERVICE ? 3 : 2, arena, &packed) < 0)
                return -EBADMSG;
        *out = (struct txn_op){.kind = (enum txn_kind)kind, .verb_text = packed.verb};
        out->verb = txn_verb_of(packed.verb);
        ret = get_row(packed.row, datacenter, arena, out);
        if (kind == TXN_SERVICE)
                out->service.node = packed.node;
        return ret < 0 ? ret : 1;
}

int consul_txn_get(struct pack_slice args, const char *datacenter, struct arena *arena,
                   struct command *out)
{
        static const struct wire_field fields[] = {{"Ops", WIRE_VALUE, 0}};
        struct pack_slice list = {NULL, 0};
        struct msgpack_reader ops;
        uint32_t count;

        *out = (struct command){.type = COMMAND_TXN};
        if (wire_get_value(args, fields, COUNT(fields), arena, &list) < 0)
                return -EBADMSG;
        ops = wire_reader_of(list);
        if (pack_get_array(&ops, &count) < 0)
                return -EBADMSG;
        // An operation of one byte takes far more memory than that.
        if (count > COMMAND_TXN_MAX)
                return -E2BIG;
        out->txn.ops = arena_get(arena, ((size_t)count + 1) * sizeof(*out->txn.ops));
        for (uint32_t i = 0; i < count; i++) {
                int ret = get_op(&ops, datacenter, arena, &out->txn.ops[out->txn.op_count]);

                if (ret < 0)
                        return ret;
                out->txn.op_count += (uint32_t)ret;
        }
        return 0;
}

// --- Writing a request.

static void put_row(struct byte_buffer *b, const struct txn_op *op)
{
        struct catalog_session session = CATALOG_SESSION_INIT;

        switch (op->kind) {
        case TXN_KV:
                consul_put_new_kv(b, &op->kv, op->index);
                return;
        case TXN_NODE:
                consul_put_new_node(b, &op->node, op->index);
                return;
        case TXN_SERVICE:
                consul_put_new_service(b, &op->service, op->index);
                return;
        case TXN_CHECK:
                consul_put_new_check(b, &op->check, op->index);
                return;
        case TXN_SESSION:
                session.id = op->session_id;
                consul_put_new_session(b, &session);
                return;
        case TXN_KIND_COUNT:
                break;
        }
        pack_put_nil(b);
}

void consul_txn_put(struct byte_buffer *b, const char *datacenter, const struct command_txn *txn)
{
        pack_put_map(b, 2);
        wire_pair_text(b, "Datacenter", datacenter);
        wire_put_name(b, "Ops");
        pack_put_array(b, txn->op_count);
        for (uint32_t i = 0; i < txn->op_count; i++) {
                const struct txn_op *op = &txn->ops[i];

                pack_put_map(b, 1);
                wire_put_name(b, kinds[op->kind].name);
                pack_put_map(b, op->kind == TXN_SERVICE ? 3 : 2);
                wire_pair_text(b, "Verb", txn_verb_word(op->verb));
                if (op->kind == TXN_SERVICE)
                        wire_pair_text(b, "Node", op->service.node);
                wire_put_name(b, kinds[op->kind].row);
                put_row(b, op);
        }
}

// --- Writing an answer.

static void put_result(struct byte_buffer *b, const struct txn_result_row *row)
{
        pack_put_map(b, 1);
        wire_put_name(b, kinds[row->kind].name);
        if (row->kind == TXN_KV)
                consul_put_kv(b, row->row.kv, !row->without_value);
        else if (row->kind == TXN_NODE)
                consul_put_node(b, row->row.node);
        else if (row->kind == TXN_SERVICE)
                consul_put_service(b, row->row.service);
        else if (row->kind == TXN_CHECK)
                consul_put_check(b, row->row.check);
        else
                pack_put_nil(b);
}

void consul_put_txn(struct byte_buffer *b, const struct fsm_result *result,
                    const struct consul_meta *meta)
{
        uint32_t errors = result->txn_error_count;

        pack_put_map(b, 2 + (meta != NULL ? CONSUL_META_PAIRS : 0));
        wire_put_name(b, "Results");
        if (errors > 0) {
                pack_put_nil(b);
        } else {
                pack_put_array(b, result->txn_row_count);
                for (uint32_t i = 0; i < result->txn_row_count; i++)
                        put_result(b, &result->txn_rows[i]);
        }
        wire_put_name(b, "Errors");
        if (errors == 0)
                pack_put_nil(b);
        else
                pack_put_array(b, errors);
        for (uint32_t i = 0; i < errors; i++) {
                pack_put_map(b, 2);
                wire_pair_uint(b, "OpIndex", result->txn_errors[i].op_index);
                wire_pair_text(b, "What", result->txn_errors[i].error.text);
        }
        if (meta != NULL)
                consul_put_meta(b, meta);
}

// --- Reading an answer.

// returns  1 with a row, 0 without one.
static int get_result(struct msgpack_reader *r, struct arena *arena, struct txn_result_row *out)
{
        struct msgpack_reader row;
        struct pack_slice value;
        int kind = get_kind(r, arena, &value);

        if (kind < 0 || kind == TXN_KIND_COUNT || kind == TXN_SESSION)
                return kind < 0 ? kind : 0;
        row = pack_reader_of(value);
        *out = (struct txn_result_row){.kind = (enum txn_kind)kind};
        if (kind == TXN_KV)
                out->row.kv = consul_get_kv_record(&row, arena);
        else if (kind == TXN_NODE)
                out->row.node = consul_get_node_record(&row, arena);
        else if (kind == TXN_SERVICE)
                out->row.service = consul_get_service_record(&row, "", arena);
        else
                out->row.check = consul_get_check_record(&row, arena);
        if (out->row.record == NULL)
                return -EBADMSG;
        out->without_value = kind == TXN_KV && out->row.kv->value_len == 0;
        return 1;
}

static int get_results(struct pack_slice list, struct arena *arena, struct fsm_result *result)
{
        struct msgpack_reader r = wire_reader_of(list);
        uint32_t count;

        if (pack_get_array(&r, &count) < 0)
                return -EBADMSG;
        result->txn_rows = memory_get_zeroed((size_t)count + 1, sizeof(*result->txn_rows));
        for (; count > 0; count--) {
                int ret = get_result(&r, arena, &result->txn_rows[result->txn_row_count]);

                if (ret < 0)
                        return ret;
                result->txn_row_count += (uint32_t)ret;
        }
        return 0;
}

struct packed_error {
        uint64_t op_index;
        const char *what;
};

static int get_errors(struct pack_slice list, struct arena *arena, struct fsm_result *result)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct packed_error, op_index, "OpIndex", WIRE_U64),
            WIRE_FIELD(struct packed_error, what, "What", WIRE_TEXT),
        };
        struct msgpack_reader r = wire_reader_of(list);
        uint32_t count;

        if (pack_get_array(&r, &count) < 0 || count > COMMAND_TXN_MAX)
                return -EBADMSG;
        for (; count > 0; count--) {
                struct packed_error packed = {0, ""};
                struct error error;

                if (wire_get(&r, fields, COUNT(fields), arena, &packed) < 0 ||
                    packed.op_index >= COMMAND_TXN_MAX)
                        return -EBADMSG;
                error_format(&error, "%s", packed.what);
                fsm_result_add_error(result, (uint32_t)packed.op_index, &error);
        }
        return 0;
}

struct packed_answer {
        struct pack_slice results, errors;
};

int consul_txn_result_get(struct pack_slice body, struct fsm_result *result)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct packed_answer, results, "Results", WIRE_VALUE),
            WIRE_FIELD(struct packed_answer, errors, "Errors", WIRE_VALUE),
        };
        struct packed_answer answer = {{NULL, 0}, {NULL, 0}};
        struct arena arena = ARENA_INIT;
        int ret = wire_get_value(body, fields, COUNT(fields), &arena, &answer);

        if (ret == 0)
                ret = get_results(answer.results, &arena, result);
        if (ret == 0)
                ret = get_errors(answer.errors, &arena, result);
        arena_fini(&arena);
        return ret;
}
