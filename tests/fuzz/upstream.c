#include <stdlib.h>
#include <string.h>

#include "control/cluster/consul_client/commands.h"
#include "control/cluster/consul_mirror/follow_http/answer.h"
#include "control/cluster/consul_mirror/rows.h"
#include "control/cluster/consul_mirror/rpc/dump.h"
#include "control/cluster/consul_mirror/rpc/stream_events.h"
#include "control/state/store/store_write.h"
#include "control/wire/consul_rpc/rpc_codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define ANSWER_MAX 300u

// What was read, one answer after the other, and how it ended.
static int read_answers(const uint8_t *data, size_t size, size_t step, struct byte_buffer *out)
{
        struct rpc_reader reader = {.args_max = ANSWER_MAX};
        struct rpc_answer answer;
        int ret = 0;

        for (size_t at = 0; at < size && ret >= 0; at += step) {
                rpc_reader_append(&reader, data + at, size - at < step ? size - at : step);
                while ((ret = rpc_reader_next_answer(&reader, &answer)) == 1) {
                        byte_buffer_append(out, &answer.seq, sizeof(answer.seq));
                        if (answer.error.length > 0)
                                byte_buffer_append(out, answer.error.bytes, answer.error.length);
                        byte_buffer_append(out, answer.result.bytes, answer.result.length);
                }
        }
        rpc_reader_fini(&reader);
        return ret;
}

// However they are cut, the same answers are read.
static void try_answers(const uint8_t *data, size_t size)
{
        struct byte_buffer whole = BYTE_BUFFER_INIT, cut = BYTE_BUFFER_INIT;
        int ret = read_answers(data + 1, size - 1, size, &whole);

        if (ret != read_answers(data + 1, size - 1, 1 + data[0] % 40u, &cut) ||
            whole.len != cut.len || (cut.len > 0 && memcmp(whole.bytes, cut.bytes, cut.len) != 0))
                abort();
        byte_buffer_fini(&whole);
        byte_buffer_fini(&cut);
}

static void try_dump(const uint8_t *data, size_t size)
{
        struct arena arena = ARENA_INIT;
        struct consul_dump dump;

        (void)consul_dump_get((struct pack_slice){data, (uint32_t)size}, "dc1", &arena, &dump);
        arena_fini(&arena);
}

static void try_change(enum consul_command_reply answer, const uint8_t *data, size_t size)
{
        struct fsm_result result;

        fsm_result_init(&result);
        (void)consul_command_get(answer, (struct pack_slice){data, (uint32_t)size}, &result);
        fsm_result_fini(&result);
}

static void ignore(void *arg, const char *service, bool was_overwritten)
{
        (void)arg, (void)service, (void)was_overwritten;
}

// Whatever was read can be written twice, and a store never has more than it tells.
static void write_part(enum mirror_kind kind, const struct mirror_answer *answer)
{
        struct mirror_rows rows = {.store = store_create(), .suspect = ignore};

        mirror_rows_init(&rows);
        for (int i = 0; i < 2; i++) {
                if (kind == MIRROR_SERVICE && answer->count > 0)
                        mirror_rows_set_service(&rows, answer->instances[0].service.name, answer);
                else if (kind == MIRROR_NODES)
                        mirror_rows_set_nodes(&rows, answer);
                else if (kind == MIRROR_CRITICAL)
                        mirror_rows_set_failing(&rows, kind, answer);
                else if (kind == MIRROR_QUERIES)
                        mirror_rows_set_queries(rows.store, answer->queries);
        }
        if (store_count(rows.store, STORE_NODES) > answer->count)
                abort();
        mirror_rows_fini(&rows);
        store_destroy(rows.store);
}

// The same bytes as each part of the catalog in each of the three encodings.
static void try_parts(const uint8_t *data, size_t size)
{
        json_t *json = json_loadb((const char *)data, size, 0, NULL);
        struct stream_events events = {.index = 0};
        struct arena arena = ARENA_INIT;
        struct mirror_answer answer;

        for (enum mirror_kind kind = MIRROR_NAMES; kind <= MIRROR_SERVICE; kind++) {
                if (consul_part_get(kind, (struct pack_slice){data, (uint32_t)size}, &arena,
                                    &answer) == 0)
                        write_part(kind, &answer);
                json_decref(answer.queries);
                answer = (struct mirror_answer){.index = 1};
                if (http_answer_get(kind, json, &arena, &answer) == 0)
                        write_part(kind, &answer);
        }
        if (stream_events_add(&events, data, size) == 0)
                write_part(MIRROR_SERVICE, &(struct mirror_answer){.index = events.index,
                                                                   .count = events.instance_count,
                                                                   .instances = events.instances});
        stream_events_clear(&events);
        arena_fini(&arena);
        json_decref(json);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        if (size < 2)
                return 0;
        switch (data[0] % 6) {
        case 0:
                try_dump(data + 1, size - 1);
                break;
        case 1:
                try_answers(data + 1, size - 1);
                break;
        case 2:
                try_parts(data + 1, size - 1);
                break;
        default:
                try_change((enum consul_command_reply)(data[0] % 6 - 3 + UPSTREAM_APPLIED),
                           data + 1, size - 1);
                break;
        }
        return 0;
}
