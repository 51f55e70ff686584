#include <criterion/criterion.h>

#include "dataplane/heartbeat/beat.h"
#include "dataplane/heartbeat/blake2s.h"
#include "lictor/random.h"

#define KEY     "000102030405060708090a0b0c0d0e0f"
#define UNIX_US UINT64_C(1800000000000000)
#define HOUR_US UINT64_C(3600000000)
#define TTL_MS  300u
#define LATE_MS 10u // an expiry may be two ticks late

static struct beat_table *table;
static struct lictor_beat sender; // of slot 1
static uint64_t now_ms, unix_us;
static unsigned wakes, running_lanes;

static void wake(void *arg)
{
        (void)arg;
        wakes++;
}

static struct lictor_beat enrol(uint32_t slot, uint32_t ttl_ms, uint32_t member_count)
{
        struct beat_spec spec = {.generation = 7,
                                 .ttl_ms = ttl_ms,
                                 .member_count = member_count,
                                 .status =
                                     member_count > 0 ? LICTOR_BEAT_SILENT : LICTOR_BEAT_PASSING};
        struct lictor_beat beat = {0};

        cr_assert_eq(lictor_beat_init(&beat, slot, 7, KEY, unix_us, now_ms * 1000), 0);
        memcpy(spec.key, beat.key, sizeof(spec.key));
        cr_assert_eq(beat_table_put(table, slot, &spec), 0);
        return beat;
}

static void skip_ms(uint64_t ms)
{
        now_ms += ms;
        unix_us += ms * 1000;
        for (unsigned i = 0; i < running_lanes; i++)
                beat_lane_set_time(beat_table_lane(table, i),
                                   (struct beat_time){now_ms * 1000000, unix_us});
}

static void run_ms(uint64_t ms)
{
        while (ms-- > 0) {
                skip_ms(1);
                for (unsigned i = 0; i < running_lanes; i++)
                        while (beat_lane_turn(beat_table_lane(table, i)))
                                ;
        }
}

static void set_up(void)
{
        now_ms = 10 * HOUR_US / 1000;
        unix_us = UNIX_US;
        wakes = 0;
        running_lanes = 2;
        table = beat_table_create(page_source_kernel(), wake, NULL);
        sender = enrol(1, TTL_MS, 0);
        cr_assert_eq(beat_table_start(table, 2, 2), 0);
        run_ms(1);
}

static void tear_down(void)
{
        beat_table_destroy(table);
}

TestSuite(beat, .init = set_up, .fini = tear_down);

static enum beat_verdict absorb(const uint8_t *data, size_t length)
{
        enum beat_verdict verdict = BEAT_ACCEPTED;
        struct beat_counters before, after;

        beat_table_counters(table, &before);
        beat_lane_absorb(beat_table_lane(table, 1), &(struct beat_datagram){data, length}, 1);
        beat_table_counters(table, &after);
        while (verdict < BEAT_VERDICT_COUNT &&
               after.datagrams[verdict] == before.datagrams[verdict])
                verdict++;
        return verdict;
}

// @skew_us  of the sender's clock, modulo 2^64.
static enum beat_verdict beat(struct lictor_beat *from, uint64_t skew_us)
{
        uint8_t data[LICTOR_BEAT_SIZE];

        lictor_beat_write(from, now_ms * 1000 + skew_us, LICTOR_BEAT_PASSING, 0, data);
        return absorb(data, sizeof(data));
}

static struct beat_view view_of(uint32_t slot)
{
        struct beat_view view;

        beat_table_read(table, slot, &view);
        return view;
}

// SipHash's values are its authors' test vectors; BLAKE2s's is from Python's hashlib.
Test(beat, the_macs_give_known_answers)
{
        uint8_t tag[16];

        cr_assert_eq(lictor_siphash64(sender.key, sender.key, 15), 0xa129ca6149be45e5);
        lictor_siphash128(sender.key, "", 0, tag);
        cr_assert_eq(lictor_load_le64(tag), 0xe6a825ba047f81a3);
        cr_assert_eq(lictor_load_le64(tag + 8), 0x930255c71472f66d);
        blake2s_mac(sender.key, sender.key, 16, tag);
        cr_assert_eq(lictor_load_le64(tag), 0x5b08ed49e11d6445);
}

Test(beat, a_key_has_exactly_32_digits)
{
        cr_assert_eq(lictor_beat_init(&sender, 1, 1, KEY "0", 0, 0), -1);
        cr_assert_eq(lictor_beat_init(&sender, 1, 1, KEY "x", 0, 0), -1);
        cr_assert_eq(lictor_beat_init(&sender, 1, 1, &KEY[1], 0, 0), -1);
}

Test(beat, only_the_exact_datagram_counts_and_only_once)
{
        uint8_t data[LICTOR_BEAT_SIZE];

        lictor_beat_write(&sender, now_ms * 1000, LICTOR_BEAT_WARNING, 0, data);
        for (unsigned bit = 0; bit < 8 * sizeof(data); bit++) {
                cr_assert_eq(absorb(data, bit / 8), BEAT_BAD_LENGTH);
                data[bit / 8] ^= (uint8_t)(1u << bit % 8);
                cr_assert_neq(absorb(data, sizeof(data)), BEAT_ACCEPTED, "bit %u", bit);
                data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
        cr_assert_eq(wakes, 0);
        cr_assert_eq(absorb(data, sizeof(data)), BEAT_ACCEPTED);
        cr_assert_eq(view_of(1).edge_ns, now_ms * 1000000);
        run_ms(TTL_MS);
        cr_assert_eq(absorb(data, sizeof(data)), BEAT_REPLAYED);
        run_ms(LATE_MS);
        cr_assert(view_of(1).is_expired);
}

Test(beat, a_change_of_load_is_no_edge)
{
        uint8_t data[LICTOR_BEAT_SIZE];
        uint32_t slots[2];

        lictor_beat_write(&sender, now_ms * 1000, LICTOR_BEAT_PASSING, 255, data);
        cr_assert_eq(absorb(data, sizeof(data)), BEAT_ACCEPTED);
        cr_assert_eq(wakes, 0);
        cr_assert_eq(beat_table_take_loads(table, slots, 2), 1);
        cr_assert_eq(view_of(slots[0]).load, 255);
}

Test(beat, a_clock_far_ahead_cannot_lock_a_live_sender_out)
{
        struct lictor_beat stray = sender;

        for (unsigned i = 0; i < 10; i++) {
                run_ms(TTL_MS / 3);
                cr_assert_eq(beat(&stray, HOUR_US), BEAT_CLOCK_AHEAD);
                cr_assert_eq(beat(&stray, HOUR_US), BEAT_CLOCK_AHEAD);
                cr_assert_eq(beat(&sender, 0), BEAT_ACCEPTED);
        }
}

Test(beat, no_jump_of_either_clock_expires_a_check)
{
        const uint64_t jumps_us[] = {0, HOUR_US, -HOUR_US, 9000 * HOUR_US, 0};

        for (unsigned i = 0; i < 5 * 5 * 6; i++) {
                unix_us = UNIX_US + jumps_us[i / 30];
                run_ms(TTL_MS / 3);
                (void)beat(&sender, jumps_us[i / 6 % 5]);
        }
        cr_assert_eq(wakes, 0);
}

Test(beat, a_second_sender_starts_in_step_with_the_first)
{
        struct lictor_beat second = sender;

        cr_assert_eq(beat(&sender, 0), BEAT_ACCEPTED);
        unix_us += HOUR_US;
        run_ms(50);
        second.sequence =
            beat_table_next_sequence(table, 1, (struct beat_time){now_ms * 1000000, unix_us});
        second.clock_us = now_ms * 1000;
        for (unsigned i = 0; i < 4; i++) {
                cr_assert_eq(beat(i % 2 ? &sender : &second, 0), BEAT_ACCEPTED);
                run_ms(50);
        }
}

Test(beat, a_pause_gives_a_whole_ttl_but_only_once)
{
        run_ms(TTL_MS - 10);
        skip_ms(100000);
        run_ms(TTL_MS);
        cr_assert_eq(wakes, 0);
        skip_ms(100000);
        run_ms(LATE_MS);
        cr_assert(view_of(1).is_expired);
}

Test(beat, a_step_of_the_wall_clock_does_not_put_a_later_grant_ahead)
{
        const uint64_t first =
            beat_table_next_sequence(table, 1, (struct beat_time){now_ms * 1000000, unix_us});

        cr_assert_eq(beat(&sender, 0), BEAT_ACCEPTED);
        unix_us += HOUR_US;
        run_ms(1000);
        cr_assert_eq(
            beat_table_next_sequence(table, 1, (struct beat_time){now_ms * 1000000, unix_us}),
            first + 1000000);
}

Test(beat, a_pause_restarts_only_ttls_of_which_it_is_a_large_part)
{
        (void)enrol(2, 4000, 0);
        (void)enrol(3, 4100, 0);
        run_ms(3000);
        skip_ms(1000);
        skip_ms(200);
        run_ms(1100);
        cr_assert_not(view_of(2).is_expired);
        cr_assert(view_of(3).is_expired);
}

Test(beat, an_overflow_gives_a_whole_ttl_but_only_once)
{
        for (unsigned i = 0; i < 2; i++) {
                run_ms(TTL_MS - 10);
                beat_lane_note_overflow(beat_table_lane(table, 1), 5);
        }
        cr_assert_eq(wakes, 0);
        run_ms(10 + LATE_MS);
        cr_assert(view_of(1).is_expired);
}

Test(beat, a_stalled_lane_delays_expiry_for_a_while_and_reuse_for_good)
{
        uint64_t epoch;

        running_lanes = 1;
        run_ms(900);
        cr_assert_not(view_of(1).is_expired);
        run_ms(200);
        cr_assert(view_of(1).is_expired);
        epoch = beat_table_remove(table, 1);
        run_ms(2000);
        cr_assert_not(beat_table_is_quiet(table, epoch));
        running_lanes = 2;
        run_ms(1);
        cr_assert(beat_table_is_quiet(table, epoch));
}

Test(beat, a_turn_expires_a_bounded_number_and_no_edge_is_lost)
{
        static uint32_t slots[5001];

        for (uint32_t slot = 2; slot <= 5000; slot++)
                (void)enrol(slot, TTL_MS, 0);
        run_ms(TTL_MS);
        skip_ms(LATE_MS);
        cr_assert_not(beat_lane_turn(beat_table_lane(table, 1)));
        cr_assert(beat_lane_turn(beat_table_lane(table, 0)));
        cr_assert_eq(beat_table_take_edges(table, slots, 5001), BEAT_VISITS_MAX);
        run_ms(1);
        cr_assert_eq(beat_table_take_edges(table, slots, 5001), 5000 - BEAT_VISITS_MAX);
}

Test(beat, a_full_bitmap_renews_all_but_the_silent)
{
        struct lictor_beat host = enrol(BEAT_SLOT_LIMIT / 64, TTL_MS, LICTOR_BEAT_HOST_CHECKS);
        uint8_t bitmap[LICTOR_BEAT_BITMAP_SIZE] = {0}, data[LICTOR_BEAT_HOST_SIZE];

        for (uint32_t i = 0; i < LICTOR_BEAT_HOST_CHECKS; i++) {
                (void)enrol(2 + i, TTL_MS, 0);
                beat_table_set_member(table, host.slot, i, (struct beat_member){2 + i, 7});
                lictor_beat_mark(bitmap, i, i % 5 % 4);
        }
        run_ms(TTL_MS);
        cr_assert_eq(beat(&host, 0), BEAT_WRONG_SLOT);
        lictor_beat_write_host(&host, now_ms * 1000, bitmap, 0, data);
        cr_assert_eq(absorb(data, sizeof(data)), BEAT_ACCEPTED);
        run_ms(LATE_MS);
        for (uint32_t i = 0; i < LICTOR_BEAT_HOST_CHECKS; i++)
                cr_assert_eq(view_of(2 + i).is_expired ? 0 : view_of(2 + i).spec.status, i % 5 % 4);
}

// The model is a deadline for each check. Some TTLs exceed a revolution of the wheel.
Test(beat, edges_follow_a_naive_model_under_random_times)
{
        enum { CHECKS = 24 };
        struct {
                struct lictor_beat sender;
                uint64_t deadline_ms;
                uint32_t ttl_ms;
                bool is_expired;
        } model[CHECKS + 1] = {0};
        uint64_t random = 2;

        for (unsigned step = 0; step < 20000; step++) {
                for (uint32_t slot = 1; slot <= CHECKS; slot++) {
                        if (step > 0 && random_next(&random) % (model[slot].ttl_ms / 4 + 2) != 0)
                                continue;
                        if (step == 0)
                                model[slot].sender = enrol(slot, 1, 0);
                        if (step == 0 || random_next(&random) % 4 == 0) {
                                model[slot].ttl_ms =
                                    1 + (uint32_t)random_next(&random) % (slot % 3 ? 400 : 40000);
                                beat_table_set_ttl(table, slot, model[slot].ttl_ms);
                        }
                        cr_assert_eq(beat(&model[slot].sender, 0), BEAT_ACCEPTED);
                        model[slot].deadline_ms = now_ms + model[slot].ttl_ms;
                }
                run_ms(random_next(&random) % 10);
                for (uint32_t slot; beat_table_take_edges(table, &slot, 1) == 1;)
                        model[slot].is_expired = view_of(slot).is_expired;
                for (uint32_t slot = 1; slot <= CHECKS; slot++)
                        if (model[slot].is_expired ? now_ms <= model[slot].deadline_ms
                                                   : now_ms >= model[slot].deadline_ms + LATE_MS)
                                cr_assert_fail("step %u, slot %u", step, slot);
        }
}
