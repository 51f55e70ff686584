#include "control/state/store/check_times.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/msgpack/msgpack.h"
#include "control/state/store/store_internal.h"

#define PREFIX        "~since/"
#define BLOCK_CHECKS  1024u
#define TIME_TEXT_MAX sizeof("ffffffffffff ")
static_assert(BLOCK_CHECKS * TIME_TEXT_MAX <= SETTING_VALUE_MAX, "a block fits into a setting");

void store_set_time(struct store *s, uint64_t unix_ms)
{
        s->time_ms = unix_ms <= CHECK_TIME_MAX_MS ? unix_ms : 0;
}

size_t check_times_encode(const struct btree *checks, uint64_t checks_index,
                          struct byte_buffer *out)
{
        const size_t count = btree_count(checks);
        struct btree_cursor cursor;
        size_t row_count = 0;

        btree_seek(checks, NULL, 0, &cursor);
        for (size_t first = 0; first < count; first += BLOCK_CHECKS) {
                char name[32], times[BLOCK_CHECKS * TIME_TEXT_MAX], *at = times;
                bool has_time = false;

                for (size_t i = first; i < count && i < first + BLOCK_CHECKS; i++) {
                        const struct check_record *check = btree_cursor_next(&cursor, NULL, NULL);

                        has_time = has_time || check->since_ms != 0;
                        at += snprintf(at, TIME_TEXT_MAX, "%" PRIx64 " ",
                                       check->since_ms & CHECK_TIME_MAX_MS);
                }
                if (!has_time)
                        continue;
                snprintf(name, sizeof(name), PREFIX "%08zx", first / BLOCK_CHECKS);
                msgpack_put_uint(out, checks_index);
                msgpack_put_uint(out, checks_index);
                catalog_setting_encode(&(struct catalog_setting){name, times}, out);
                row_count++;
        }
        return row_count;
}

void check_times_decode(const struct setting_record *row, uint64_t checks_index,
                        const struct btree_entry checks[], size_t count)
{
        const char *at = row->setting.value;
        size_t first;

        if (row->head.modify_index != checks_index ||
            strncmp(row->setting.name, PREFIX, strlen(PREFIX)) != 0)
                return;
        first = strtoul(row->setting.name + strlen(PREFIX), NULL, 16) * BLOCK_CHECKS;
        for (size_t i = first; i < count && i < first + BLOCK_CHECKS; i++) {
                struct check_record *check = checks[i].value;
                char *end;

                check->since_ms = strtoull(at, &end, 16) & CHECK_TIME_MAX_MS;
                at = end;
        }
}
