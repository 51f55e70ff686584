// Lanes that all get the same datagrams, while the control thread reuses a slot under them.

#include <criterion/criterion.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>

#include "dataplane/heartbeat/beat.h"

#define LANES  3u
#define ROUNDS 6000u
#define STEADY 16u // slots from 1 that stay
#define REUSED (STEADY + 1)

static atomic_uint finished;
static atomic_bool is_woken;

static void wake(void *arg)
{
        (void)arg;
        atomic_store(&is_woken, true);
}

static enum lictor_beat_status status_in(unsigned round)
{
        return LICTOR_BEAT_PASSING + round % 3;
}

static void *run_lane(void *lane)
{
        const uint8_t bitmap[LICTOR_BEAT_BITMAP_SIZE] = {LICTOR_BEAT_PASSING};
        uint8_t data[LICTOR_BEAT_HOST_SIZE];

        for (unsigned round = 1; round <= ROUNDS; round++) {
                struct lictor_beat host = {.slot = REUSED, .generation = 1};

                beat_lane_set_time(lane, (struct beat_time){round * UINT64_C(8000000), ROUNDS});
                (void)beat_lane_turn(lane);
                for (uint32_t slot = 1; slot <= REUSED; slot++) {
                        struct lictor_beat beat = {.slot = slot, .generation = 1};

                        lictor_beat_write(&beat, round, status_in(round), (uint8_t)round, data);
                        beat_lane_absorb(lane, &(struct beat_datagram){data, LICTOR_BEAT_SIZE}, 1);
                }
                lictor_beat_write_host(&host, round, bitmap, 0, data);
                beat_lane_absorb(lane, &(struct beat_datagram){data, sizeof(data)}, 1);
                if (round % 64 == 0)
                        sched_yield();
        }
        atomic_fetch_add(&finished, 1);
        return NULL;
}

static void take_edges(struct beat_table *table, struct beat_view known[])
{
        if (!atomic_exchange(&is_woken, false))
                return;
        for (uint32_t slot; beat_table_take_edges(table, &slot, 1) == 1;)
                beat_table_read(table, slot, &known[slot]);
}

Test(beat_races, the_latest_datagram_wins_and_the_control_thread_learns_of_it)
{
        struct beat_table *table = beat_table_create(page_source_kernel(), wake, NULL);
        struct beat_spec spec = {.generation = 1, .ttl_ms = 1};
        struct beat_view known[REUSED + 1] = {0}, view;
        pthread_t threads[LANES];
        uint64_t epoch = 0;

        cr_assert_eq(beat_table_start(table, LANES, 2), 0);
        for (uint32_t slot = 1; slot <= REUSED; slot++)
                cr_assert_eq(beat_table_put(table, slot, &spec), 0);
        for (unsigned i = 0; i < LANES; i++)
                cr_assert_eq(pthread_create(&threads[i], NULL, run_lane, beat_table_lane(table, i)),
                             0);
        while (atomic_load(&finished) < LANES) {
                take_edges(table, known);
                if (epoch == 0) {
                        beat_table_renew(table, REUSED, LICTOR_BEAT_WARNING);
                        epoch = beat_table_remove(table, REUSED);
                } else if (beat_table_is_quiet(table, epoch)) {
                        spec.member_count ^= 1;
                        cr_assert_eq(beat_table_put(table, REUSED, &spec), 0);
                        epoch = 0;
                }
                sched_yield();
        }
        for (unsigned i = 0; i < LANES; i++)
                pthread_join(threads[i], NULL);
        take_edges(table, known);
        for (uint32_t slot = 1; slot <= STEADY; slot++) {
                beat_table_read(table, slot, &view);
                cr_assert_eq(view.spec.sequence, ROUNDS);
                cr_assert_eq(known[slot].spec.status, status_in(ROUNDS));
                cr_assert_eq(known[slot].is_expired, view.is_expired);
        }
        beat_table_destroy(table);
}
