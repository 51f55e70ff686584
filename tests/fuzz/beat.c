// Heartbeats and saved grants. An input is absorbed as it is, and then with a valid tag appended,
// which leads past the MAC.

#include <stdlib.h>

#include "control/local/heartbeats/record.h"
#include "dataplane/heartbeat/beat.h"

enum { CHECK = 1, HOST = 3 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void wake(void *arg)
{
        (void)arg;
}

static uint64_t accepted(const struct beat_table *table)
{
        struct beat_counters counters;

        beat_table_counters(table, &counters);
        return counters.datagrams[BEAT_ACCEPTED];
}

static void absorb_twice(struct beat_table *table, const uint8_t *data, size_t size)
{
        const struct beat_datagram datagram = {data, size};
        struct beat_lane *lane = beat_table_lane(table, 0);
        uint64_t before;

        beat_lane_absorb(lane, &datagram, 1);
        before = accepted(table);
        beat_lane_absorb(lane, &datagram, 1);
        if (accepted(table) != before)
                abort();
        (void)beat_lane_turn(lane);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static const struct beat_spec check = {.generation = 1, .ttl_ms = 1};
        static const struct beat_spec host = {.generation = 1, .member_count = 10};
        static struct beat_table *table;
        uint8_t tagged[LICTOR_BEAT_HOST_SIZE];
        struct heartbeats_record record;

        if (size == 0)
                return 0;
        if (table == NULL) {
                table = beat_table_create(page_source_kernel(), wake, NULL);
                if (table == NULL || beat_table_start(table, 1, 1) < 0)
                        abort();
        }
        if (beat_table_put(table, CHECK, &check) < 0 || beat_table_put(table, HOST, &host) < 0)
                abort();
        beat_table_set_member(table, HOST, 0, (struct beat_member){CHECK, 1});
        absorb_twice(table, data, size);
        if (size + LICTOR_BEAT_TAG_SIZE <= sizeof(tagged)) {
                memcpy(tagged, data, size);
                lictor_siphash128(check.key, data, size, tagged + size);
                absorb_twice(table, tagged, size + LICTOR_BEAT_TAG_SIZE);
        }
        // Frees the host: LeakSanitizer does not follow pointers in mapped pages.
        (void)beat_table_put(table, HOST, &check);
        (void)heartbeats_record_read(&(struct msgpack_reader){data, data + size}, &record);
        return 0;
}
