#include "control/state/fsm/command_time.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"

#define PREFIX "~at="

static struct catalog_check *first_set_check(const struct command *command)
{
        if (command->type == COMMAND_REGISTER && command->reg.check_count > 0)
                return &command->reg.checks[0];
        for (uint32_t i = 0; command->type == COMMAND_TXN && i < command->txn.op_count; i++) {
                struct txn_op *op = &command->txn.ops[i];

                if (op->kind == TXN_CHECK && (op->verb == TXN_SET || op->verb == TXN_CAS))
                        return &op->check;
        }
        return NULL;
}

bool command_add_time(const uint8_t *bytes, size_t len, uint64_t unix_ms, struct byte_buffer *out)
{
        struct arena arena = ARENA_INIT;
        struct catalog_check *check;
        struct command command;
        bool is_added = false;
        char text[32];
        const char *const tags[] = {text};

        if (len < 2 || (bytes[1] != COMMAND_REGISTER && bytes[1] != COMMAND_TXN))
                return false;
        check =
            command_decode(bytes, len, &arena, &command) == 0 ? first_set_check(&command) : NULL;
        if (check != NULL) {
                snprintf(text, sizeof(text), PREFIX "%" PRIu64, unix_ms);
                check->service_tags = (struct text_list){tags, 1};
                is_added = command_encode(&command, out) == 0;
        }
        arena_fini(&arena);
        return is_added;
}

uint64_t command_time_ms(const struct command *command)
{
        const struct catalog_check *check = first_set_check(command);

        if (check == NULL || check->service_tags.count != 1 ||
            strncmp(check->service_tags.items[0], PREFIX, strlen(PREFIX)) != 0)
                return 0;
        return strtoull(check->service_tags.items[0] + strlen(PREFIX), NULL, 10);
}
