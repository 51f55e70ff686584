// Two sessions on a link with delay and loss, under random holds, restarts, handovers and timings.

#include <criterion/criterion.h>
#include <inttypes.h>

#include "dataplane/bfd/bfd_session.h"
#include "tests/dataplane/bfd/mixed_digest.h"

#define MS           UINT64_C(1000)
#define FLIGHT_MAX   256u
#define DELAY_MAX_US 1000u
// Twice the longest detection time, for a window to be forgotten, and a handshake at a packet a
// second.
#define RECOVERY_US (15000 * MS)

struct flight {
        uint64_t arrival_us;
        size_t length;
        uint8_t bytes[BFD_PACKET_MAX];
};

struct side {
        struct bfd_session session;
        struct flight inbound[FLIGHT_MAX];
        unsigned head, tail;
        unsigned falls;
};

struct world {
        uint64_t seed, random, now_us;
        unsigned loss_percent;
        struct bfd_auth auth;
        struct side sides[2];
};

static uint32_t below(struct world *w, uint32_t limit)
{
        return (uint32_t)(random_next(&w->random) % limit);
}

static struct bfd_timing any_timing(struct world *w)
{
        static const uint32_t intervals_us[] = {10 * MS, 50 * MS, 100 * MS, 1000 * MS};

        return (struct bfd_timing){intervals_us[below(w, 4)], intervals_us[below(w, 4)],
                                   (uint8_t)(2 + below(w, 4))};
}

static void restart(struct world *w, struct side *side)
{
        bfd_session_init(&side->session, 1 + below(w, UINT32_MAX), any_timing(w),
                         random_next(&w->random));
}

static void hand_over(struct world *w, struct side *side)
{
        uint8_t saved[BFD_SAVED_SIZE];

        bfd_session_save(&side->session, saved);
        restart(w, side);
        cr_assert(bfd_session_restore(&side->session, saved, sizeof(saved), w->now_us));
}

static void step(struct world *w, struct side *side, struct side *other)
{
        struct bfd_session *s = &side->session;
        const bool was_up = s->state == BFD_UP;
        struct bfd_packet p;

        for (; side->head != side->tail &&
               side->inbound[side->head % FLIGHT_MAX].arrival_us <= w->now_us;
             side->head++) {
                const struct flight *f = &side->inbound[side->head % FLIGHT_MAX];

                if (!bfd_packet_read(f->bytes, f->length, &p) ||
                    !bfd_packet_verify(&w->auth, f->bytes, &p))
                        cr_assert_fail("seed %" PRIu64 ": a packet is not read", w->seed);
                (void)bfd_session_receive(s, &p, w->auth.type, w->now_us);
        }
        while (bfd_session_step(s, w->now_us, &p)) {
                struct flight *f = &other->inbound[other->tail % FLIGHT_MAX];

                if ((p.flags & (BFD_POLL | BFD_FINAL)) == (BFD_POLL | BFD_FINAL) ||
                    p.state == BFD_ADMIN_DOWN || (s->is_held && p.state != BFD_DOWN) ||
                    (p.state != BFD_UP && p.desired_tx_us < BFD_SLOW_INTERVAL_US) ||
                    other->tail - other->head == FLIGHT_MAX)
                        cr_assert_fail("seed %" PRIu64 ": a packet breaks a rule", w->seed);
                f->length = bfd_packet_write(&p, &w->auth, f->bytes);
                f->arrival_us = w->now_us + 1 + below(w, DELAY_MAX_US);
                other->tail += below(w, 100) >= w->loss_percent;
                bfd_session_sent(s, &p, w->now_us);
        }
        side->falls += was_up && s->state != BFD_UP;
}

// Time jumps from event to event, so a deadline that is too late shows.
static void pass(struct world *w, uint64_t duration_us)
{
        for (const uint64_t end_us = w->now_us + duration_us; w->now_us < end_us;) {
                uint64_t next_us = end_us;

                step(w, &w->sides[0], &w->sides[1]);
                step(w, &w->sides[1], &w->sides[0]);
                for (const struct side *side = w->sides; side < w->sides + 2; side++) {
                        const uint64_t due_us = bfd_session_deadline_us(&side->session);
                        const uint64_t arrival_us =
                            side->inbound[side->head % FLIGHT_MAX].arrival_us;

                        next_us = due_us < next_us ? due_us : next_us;
                        if (side->head != side->tail && arrival_us < next_us)
                                next_us = arrival_us;
                }
                w->now_us = next_us;
        }
}

static void expect_both(const struct world *w, bool is_up, const char *when)
{
        for (const struct side *side = w->sides; side < w->sides + 2; side++)
                cr_assert_eq(side->session.state == BFD_UP, is_up, "seed %" PRIu64 ": %s", w->seed,
                             when);
}

static void disturb(struct world *w)
{
        for (unsigned i = 0; i < 20; i++) {
                struct side *side = &w->sides[below(w, 2)];

                w->loss_percent = below(w, 101);
                if (below(w, 4) == 0)
                        restart(w, side);
                if (below(w, 4) == 0)
                        hand_over(w, side);
                bfd_session_set_timing(&side->session, any_timing(w));
                bfd_session_hold(&side->session,
                                 below(w, 4) == 0 ? BFD_PATH_DOWN : BFD_NO_DIAGNOSTIC);
                pass(w, below(w, 1500 * MS));
        }
        w->loss_percent = 0;
        bfd_session_hold(&w->sides[0].session, BFD_NO_DIAGNOSTIC);
        bfd_session_hold(&w->sides[1].session, BFD_NO_DIAGNOSTIC);
}

static void reconfigure(struct world *w)
{
        w->sides[0].falls = w->sides[1].falls = 0;
        for (unsigned i = 0; i < 30; i++) {
                struct side *side = &w->sides[below(w, 2)];

                if (below(w, 3) == 0)
                        hand_over(w, side);
                else
                        bfd_session_set_timing(&side->session, any_timing(w));
                pass(w, 1 + below(w, below(w, 2) == 0 ? 2 * MS : 300 * MS));
        }
        pass(w, 5000 * MS);
        for (const struct side *side = w->sides; side < w->sides + 2; side++)
                cr_assert(side->falls == 0 && bfd_session_is_settled(&side->session),
                          "seed %" PRIu64 ": reloads and handovers disturb it", w->seed);
}

Test(simulation, sessions_recover_from_anything_and_fall_only_for_a_reason)
{
        static const uint8_t types[] = {BFD_AUTH_NONE, BFD_AUTH_KEYED_SHA1,
                                        BFD_AUTH_METICULOUS_SHA1};
        static struct world w;

        for (uint64_t seed = 0; seed < 150; seed++) {
                uint64_t first_us, second_us;

                w = (struct world){.seed = seed,
                                   .random = seed,
                                   .auth = {types[seed % 3], 1, {{1, "key"}}, mixed_digest}};
                restart(&w, &w.sides[0]);
                restart(&w, &w.sides[1]);
                disturb(&w);
                pass(&w, RECOVERY_US);
                expect_both(&w, true, "after the disturbances");
                reconfigure(&w);

                bfd_session_hold(&w.sides[0].session, BFD_PATH_DOWN);
                pass(&w, 2 * DELAY_MAX_US);
                expect_both(&w, false, "at once when one is held");
                bfd_session_hold(&w.sides[0].session, BFD_NO_DIAGNOSTIC);
                pass(&w, 5000 * MS);
                expect_both(&w, true, "after the hold");

                w.loss_percent = 100;
                first_us = bfd_session_detection_us(&w.sides[0].session);
                second_us = bfd_session_detection_us(&w.sides[1].session);
                pass(&w, (first_us > second_us ? first_us : second_us) + 2 * DELAY_MAX_US);
                expect_both(&w, false, "a detection time after the link broke");
        }
}
