#include "control/state/fsm/command_time.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/base/msgpack/msgpack.h"
#include "control/base/msgpack/pack.h"
#include "control/state/records/record_codec.h"

#define PREFIX "~at="

static bool sets_check(uint64_t kind, uint64_t verb)
{
        return kind == TXN_CHECK && (verb == TXN_SET || verb == TXN_CAS);
}

static const struct catalog_check *first_set_check(const struct command *command)
{
        if (command->type == COMMAND_REGISTER && command->reg.check_count > 0)
                return &command->reg.checks[0];
        for (uint32_t i = 0; command->type == COMMAND_TXN && i < command->txn.op_count; i++) {
                const struct txn_op *op = &command->txn.ops[i];

                if (sets_check(op->kind, op->verb))
                        return &op->check;
        }
        return NULL;
}

// Moves into the array that a command's body has under a key. returns  its length; 0 without it.
static uint32_t enter_array(struct msgpack_reader *r, const char *key)
{
        uint32_t count;
        const char *text;
        size_t len;

        if (msgpack_get_map(r, &count) < 0)
                return 0;
        for (; count > 0 && msgpack_get_text(r, &text, &len) == 0; count--) {
                if (len == strlen(key) && memcmp(text, key, len) == 0)
                        return msgpack_get_array(r, &count) == 0 ? count : 0;
                if (pack_skip(r) < 0)
                        break;
        }
        return 0;
}

// As first_set_check(), in the encoded body: a batch of checks is not decoded for one of them.
static bool seek_first_set_check(struct msgpack_reader *r, uint8_t type)
{
        if (type != COMMAND_TXN)
                return type == COMMAND_REGISTER && enter_array(r, "Checks") > 0;
        for (uint32_t left = enter_array(r, "Ops"); left > 0; left--) {
                uint64_t kind, verb, index;
                uint32_t parts;

                if (msgpack_get_array(r, &parts) < 0 || msgpack_get_uint(r, &kind) < 0 ||
                    msgpack_get_uint(r, &verb) < 0 || msgpack_get_uint(r, &index) < 0)
                        break;
                if (sets_check(kind, verb))
                        return true;
                if (pack_skip(r) < 0)
                        break;
        }
        return false;
}

bool command_add_time(const uint8_t *bytes, size_t len, uint64_t unix_ms, struct byte_buffer *out)
{
        const size_t start = out->len;
        struct arena arena = ARENA_INIT;
        struct catalog_check check;
        struct msgpack_reader r;
        size_t check_at;
        char text[32];
        const char *const tags[] = {text};

        if (len < 2)
                return false;
        r = (struct msgpack_reader){bytes + 2, bytes + len};
        if (!seek_first_set_check(&r, bytes[1]))
                return false;
        check_at = (size_t)(r.at - bytes);
        if (catalog_check_decode(&r, &arena, &check) == 0) {
                snprintf(text, sizeof(text), PREFIX "%" PRIu64, unix_ms);
                check.service_tags = (struct text_list){tags, 1};
                byte_buffer_append(out, bytes, check_at);
                catalog_check_encode(&check, out);
                byte_buffer_append(out, r.at, (size_t)(r.end - r.at));
        }
        arena_fini(&arena);
        if (out->len - start > COMMAND_BYTES_MAX)
                out->len = start;
        return out->len > start;
}

uint64_t command_time_ms(const struct command *command)
{
        const struct catalog_check *check = first_set_check(command);

        if (check == NULL || check->service_tags.count != 1 ||
            strncmp(check->service_tags.items[0], PREFIX, strlen(PREFIX)) != 0)
                return 0;
        return strtoull(check->service_tags.items[0] + strlen(PREFIX), NULL, 10);
}
