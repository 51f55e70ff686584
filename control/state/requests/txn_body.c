#include <errno.h>
#include <stdio.h>

#include "control/base/json/json_read.h"
#include "control/base/text/base64.h"
#include "control/state/requests/decode.h"

int api_parse_txn(const char *body, size_t len, json_t **out, char error[SCHEMA_ERROR_MAX])
{
        return schema_parse(api_txn_schema, SCHEMA_READ_UINT64, body, len, true, out, error);
}

static int refuse(char error[SCHEMA_ERROR_MAX], const char *text, const char *field)
{
        snprintf(error, SCHEMA_ERROR_MAX, text, field);
        return -EINVAL;
}

static int decode_uint(const json_t *op, const char *field, uint64_t *out,
                       char error[SCHEMA_ERROR_MAX])
{
        const json_t *value = json_object_get(op, field);

        if (json_uint64_get(value, out) || value == NULL)
                return 0;
        return refuse(error, "json: cannot unmarshal into a field %s of type uint64", field);
}

static int decode_value(const json_t *op, struct arena *arena, struct kv_entry *out,
                        char error[SCHEMA_ERROR_MAX])
{
        const json_t *value = json_object_get(op, "Value");
        size_t len = json_string_length(value), bad_at = 0;
        uint8_t *bytes;
        long used;

        if (len == 0)
                return 0;
        bytes = arena_get(arena, len / 4 * 3 + 3);
        used = base64_decode(json_string_value(value), len, bytes, &bad_at);
        if (used < 0) {
                snprintf(error, SCHEMA_ERROR_MAX, "illegal base64 data at input byte %zu", bad_at);
                return -EINVAL;
        }
        out->value = bytes;
        out->value_len = (uint32_t)used;
        return 0;
}

static int decode_kv(const json_t *op, struct arena *arena, struct txn_op *out,
                     char error[SCHEMA_ERROR_MAX])
{
        int ret;

        out->kv = (struct kv_entry)KV_ENTRY_INIT;
        out->kv.key = json_text(op, "Key");
        out->kv.session = json_text(op, "Session");
        ret = decode_uint(op, "Flags", &out->kv.flags, error);
        if (ret == 0)
                ret = decode_uint(op, "Index", &out->index, error);
        return ret == 0 ? decode_value(op, arena, &out->kv, error) : ret;
}

static int decode_row(const json_t *op, const json_t *row, const char *datacenter,
                      struct arena *arena, struct txn_op *out)
{
        out->index = (uint64_t)json_schema_int(row, "ModifyIndex");
        switch (out->kind) {
        case TXN_NODE:
                api_decode_node(row, arena, &out->node);
                out->node.datacenter = datacenter;
                break;
        case TXN_SERVICE:
                if (api_decode_service(row, arena, &out->service) < 0)
                        return -EINVAL;
                out->service.node = json_text(op, "Node");
                break;
        case TXN_CHECK:
                return api_decode_check(row, arena, &out->check);
        case TXN_SESSION:
                out->session_id = json_text(row, "ID");
                break;
        case TXN_KV:
        case TXN_KIND_COUNT:
                break;
        }
        return 0;
}

// returns 1 when an operation has been decoded, 0 for an empty one.
static int decode_op(const json_t *body, const char *datacenter, struct arena *arena,
                     struct txn_op *out, char error[SCHEMA_ERROR_MAX])
{
        // In the order in which Consul looks for them.
        static const struct {
                enum txn_kind kind;
                const char *key;
        } kinds[] = {{TXN_KV, "KV"},
                     {TXN_NODE, "Node"},
                     {TXN_SERVICE, "Service"},
                     {TXN_CHECK, "Check"},
                     {TXN_SESSION, "Session"}};
        const json_t *op = NULL;

        for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
                op = json_object_get(body, kinds[i].key);
                if (op == NULL)
                        continue;
                out->kind = kinds[i].kind;
                out->verb_text = json_text(op, "Verb");
                out->verb = txn_verb_of(out->verb_text);
                if (out->kind == TXN_KV)
                        return decode_kv(op, arena, out, error) < 0 ? -EINVAL : 1;
                if (api_registers_import(json_object_get(op, kinds[i].key)))
                        return refuse(error, "%s", API_PEER_TEXT);
                if (decode_row(op, json_object_get(op, kinds[i].key), datacenter, arena, out) < 0)
                        return refuse(error, "a text in %s is no UTF-8", kinds[i].key);
                return 1;
        }
        return 0;
}

int api_decode_txn(const json_t *body, const char *datacenter, struct arena *arena,
                   struct command *out, char error[SCHEMA_ERROR_MAX])
{
        size_t count = json_array_size(body);

        *out = (struct command){.type = COMMAND_TXN};
        out->txn.ops = arena_get(arena, count * sizeof(*out->txn.ops));
        for (size_t i = 0; i < count; i++) {
                int ret = decode_op(json_array_get(body, i), datacenter, arena,
                                    &out->txn.ops[out->txn.op_count], error);

                if (ret < 0)
                        return ret;
                out->txn.op_count += (uint32_t)ret;
        }
        return 0;
}
