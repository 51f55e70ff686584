#include <criterion/criterion.h>

#include "dataplane/bfd/bfd_session.h"
#include "lictor/bytes.h"

#define MS UINT64_C(1000)

enum { OURS = 11, THEIRS = 22 };

static const struct bfd_timing usual = {100 * MS, 100 * MS, 3};

static struct bfd_packet saying(enum bfd_state state, uint8_t flags)
{
        return (struct bfd_packet){.state = (uint8_t)state,
                                   .flags = flags,
                                   .multiplier = 3,
                                   .my_discriminator = THEIRS,
                                   .your_discriminator = OURS,
                                   .desired_tx_us = 100 * MS,
                                   .required_rx_us = 100 * MS};
}

static void hear(struct bfd_session *s, struct bfd_packet packet, uint64_t now_us)
{
        cr_assert_eq(bfd_session_receive(s, &packet, BFD_AUTH_NONE, now_us), BFD_ACCEPTED);
}

// returns  the last packet that was due, or one of zeros.
static struct bfd_packet run(struct bfd_session *s, uint64_t now_us)
{
        struct bfd_packet last = {0};

        while (bfd_session_step(s, now_us, &last))
                bfd_session_sent(s, &last, now_us);
        return last;
}

// At time 0, with nothing due and no Poll Sequence under way.
static struct bfd_session in_state(enum bfd_state state)
{
        struct bfd_session s;

        bfd_session_init(&s, OURS, usual, 1);
        if (state != BFD_DOWN)
                hear(&s, saying(BFD_DOWN, 0), 0);
        if (state == BFD_UP) {
                hear(&s, saying(BFD_UP, 0), 0);
                cr_assert_eq(run(&s, 0).flags & BFD_POLL, BFD_POLL);
                hear(&s, saying(BFD_UP, BFD_FINAL), 0);
                hear(&s, saying(BFD_UP, 0), 0);
        }
        (void)run(&s, 0);
        cr_assert_eq(s.state, state);
        return s;
}

Test(session, states_follow_the_diagram_unless_it_is_held)
{
        static const uint8_t next[4][4] = {
            // on AdminDown, Down, Init, Up
            [BFD_DOWN] = {BFD_DOWN, BFD_INIT, BFD_UP, BFD_DOWN},
            [BFD_INIT] = {BFD_DOWN, BFD_INIT, BFD_UP, BFD_UP},
            [BFD_UP] = {BFD_DOWN, BFD_DOWN, BFD_UP, BFD_UP},
        };

        for (enum bfd_state from = BFD_DOWN; from <= BFD_UP; from++) {
                for (enum bfd_state heard = BFD_ADMIN_DOWN; heard <= BFD_UP; heard++) {
                        struct bfd_session s = in_state(from), held = s;
                        struct bfd_packet said;

                        hear(&s, saying(heard, 0), 1);
                        cr_expect_eq(s.state, next[from][heard], "%d hears %d", from, heard);
                        if (from != BFD_DOWN && s.state == BFD_DOWN)
                                cr_expect_eq(s.diagnostic, BFD_NEIGHBOUR_DOWN);
                        bfd_session_hold(&held, BFD_PATH_DOWN);
                        hear(&held, saying(heard, 0), 1);
                        said = run(&held, 1);
                        cr_expect(said.state == BFD_DOWN && said.diagnostic == BFD_PATH_DOWN);
                        cr_expect_eq(said.desired_tx_us, BFD_SLOW_INTERVAL_US);
                }
        }
}

Test(session, silence_ends_it_after_the_routers_multiplier_times_the_slower_interval)
{
        static const struct {
                uint32_t desired_tx_us;
                uint8_t multiplier;
                uint64_t detection_us;
        } cases[] = {{10 * MS, 5, 500 * MS},
                     {250 * MS, 1, 250 * MS},
                     {0, 3, 300 * MS},
                     {UINT32_MAX, 255, UINT64_C(255) * UINT32_MAX}};

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct bfd_session s = in_state(BFD_UP), excused;
                struct bfd_packet p = saying(BFD_UP, 0);

                p.desired_tx_us = cases[i].desired_tx_us;
                p.multiplier = cases[i].multiplier;
                hear(&s, p, 0);
                (void)run(&s, cases[i].detection_us - 1);
                cr_assert_eq(s.state, BFD_UP);
                excused = s;
                p = run(&s, cases[i].detection_us);
                cr_assert(p.state == BFD_DOWN && p.diagnostic == BFD_DETECTION_EXPIRED);
                cr_assert_eq(p.your_discriminator, 0);
                bfd_session_excuse_silence(&excused, 1);
                (void)run(&excused, cases[i].detection_us);
                cr_assert_eq(excused.state, BFD_UP);
        }
}

Test(session, the_router_limits_how_often_it_is_sent_to)
{
        static const struct {
                uint32_t required_rx_us;
                uint8_t flags;
                uint64_t interval_us; // 0: never
        } cases[] = {
            {10 * MS, 0, 100 * MS}, {700 * MS, 0, 700 * MS}, {0, 0, 0}, {10 * MS, BFD_DEMAND, 0}};

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct bfd_session s = in_state(BFD_UP);
                struct bfd_packet p = saying(BFD_UP, cases[i].flags);
                uint64_t last_us = 0, shortest_us = UINT64_MAX, longest_us = 0;

                p.required_rx_us = cases[i].required_rx_us;
                for (uint64_t now_us = MS; now_us < 30000 * MS; now_us += MS) {
                        hear(&s, p, now_us);
                        if (run(&s, now_us).multiplier == 0)
                                continue;
                        shortest_us =
                            now_us - last_us < shortest_us ? now_us - last_us : shortest_us;
                        longest_us = now_us - last_us > longest_us ? now_us - last_us : longest_us;
                        last_us = now_us;
                }
                cr_expect_geq(shortest_us, cases[i].interval_us * 75 / 100);
                cr_expect_leq(longest_us, cases[i].interval_us * 90 / 100);
                cr_expect(cases[i].interval_us == 0 || shortest_us < longest_us, "no jitter");
                p.flags |= BFD_POLL;
                hear(&s, p, last_us);
                cr_expect_eq(run(&s, last_us).flags & (BFD_POLL | BFD_FINAL), BFD_FINAL);
        }
}

Test(session, slower_sending_and_quicker_detection_wait_for_the_final)
{
        struct bfd_session s = in_state(BFD_UP);
        struct bfd_packet quick = saying(BFD_UP, 0), said;

        quick.desired_tx_us = 10 * MS;
        bfd_session_set_timing(&s, (struct bfd_timing){500 * MS, 20 * MS, 3});
        hear(&s, quick, 0);
        said = run(&s, 0);
        cr_assert((said.flags & BFD_POLL) != 0 && said.desired_tx_us == 500 * MS);
        cr_assert_leq(bfd_session_deadline_us(&s), 90 * MS);
        cr_assert_eq(bfd_session_detection_us(&s), 300 * MS);
        cr_assert(!bfd_session_is_settled(&s));
        quick.flags = BFD_FINAL;
        hear(&s, quick, 0);
        cr_assert_eq(bfd_session_detection_us(&s), 60 * MS);
        cr_assert_eq(s.effective.desired_tx_us, 500 * MS);
        cr_assert(bfd_session_is_settled(&s));
}

Test(session, a_packet_that_is_refused_changes_nothing)
{
        enum {
                PLAIN = BFD_AUTH_NONE,
                KEYED = BFD_AUTH_KEYED_SHA1,
                EACH = BFD_AUTH_METICULOUS_SHA1
        };
        static const struct {
                uint8_t type, state;
                uint32_t yours, sequence;
                enum bfd_verdict verdict;
        } cases[] = {
            {PLAIN, BFD_DOWN, 0, 0, BFD_ACCEPTED},
            {PLAIN, BFD_INIT, 0, 0, BFD_DROP_BAD_DISCRIMINATOR},
            {PLAIN, BFD_UP, 0, 0, BFD_DROP_BAD_DISCRIMINATOR},
            {PLAIN, BFD_DOWN, OURS + 1, 0, BFD_DROP_BAD_DISCRIMINATOR},
            {KEYED, BFD_DOWN, OURS, UINT32_MAX - 1, BFD_DROP_BAD_SEQUENCE},
            {KEYED, BFD_DOWN, OURS, UINT32_MAX, BFD_ACCEPTED},
            {EACH, BFD_DOWN, OURS, UINT32_MAX, BFD_DROP_BAD_SEQUENCE},
            {EACH, BFD_DOWN, OURS, 0, BFD_ACCEPTED},
            {EACH, BFD_DOWN, OURS, 8, BFD_ACCEPTED},
            {EACH, BFD_DOWN, OURS, 9, BFD_DROP_BAD_SEQUENCE},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct bfd_session s = in_state(BFD_UP);
                struct bfd_packet p = saying(BFD_UP, 0);
                uint8_t before[BFD_SAVED_SIZE], after[BFD_SAVED_SIZE];

                p.sequence = UINT32_MAX;
                cr_assert_eq(bfd_session_receive(&s, &p, cases[i].type, 0), BFD_ACCEPTED);
                bfd_session_save(&s, before);
                p.state = cases[i].state;
                p.your_discriminator = cases[i].yours;
                p.sequence = cases[i].sequence;
                cr_expect_eq(bfd_session_receive(&s, &p, cases[i].type, 5), cases[i].verdict, "%zu",
                             i);
                bfd_session_save(&s, after);
                cr_expect_eq(memcmp(before, after, sizeof(after)) == 0 && s.heard_us == 0,
                             cases[i].verdict != BFD_ACCEPTED, "%zu", i);
        }
}

// Later releases must go on reading these bytes.
Test(session, the_bytes_of_a_handover_are_kept)
{
        static const uint8_t saved[BFD_SAVED_SIZE] = {
            3,      0,    3, 0, 0,  0,    0,    1, 0,    0,    0,    OURS, 0,    0,    0,
            THEIRS, 0,    0, 0, 77, 0,    0,    0, 99,   0,    1,    0x86, 0xa0, 0,    1,
            0x86,   0xa0, 0, 0, 0,  3,    0,    1, 0x86, 0xa0, 0,    1,    0x86, 0xa0, 0,
            0,      0,    3, 0, 3,  0x0d, 0x40, 0, 1,    0x86, 0xa0, 0,    0,    0,    4};
        uint8_t again[BFD_SAVED_SIZE] = {0};
        struct bfd_session s;
        struct bfd_packet said;

        bfd_session_init(&s, 1, usual, 1);
        cr_assert(!bfd_session_restore(&s, again, sizeof(again), 0));
        cr_assert(!bfd_session_restore(&s, saved, sizeof(saved) - 1, 0));
        cr_assert(bfd_session_restore(&s, saved, sizeof(saved), 5000 * MS));
        bfd_session_save(&s, again);
        cr_assert_arr_eq(again, saved, sizeof(saved));
        said = run(&s, 5000 * MS);
        cr_assert(said.state == BFD_UP && said.sequence == 77 && said.my_discriminator == OURS);
        cr_assert(said.your_discriminator == THEIRS && bfd_session_detection_us(&s) == 800 * MS);
}
