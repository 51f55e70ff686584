#include <criterion/criterion.h>

#include "dataplane/packet/announce_timer.h"
#include "lictor/bytes.h"

#define DOWN     ANNOUNCE_TIMER_DOWN
#define UP       ANNOUNCE_TIMER_UP
#define GONE     ANNOUNCE_TIMER_GONE
#define REST     ANNOUNCE_TIMER_REST
#define ANNOUNCE ANNOUNCE_TIMER_ANNOUNCE
#define REOPEN   ANNOUNCE_TIMER_REOPEN

struct step {
        uint64_t now_ms;
        enum announce_link link;
        bool is_contested;
        enum announce_action want;
};

static const struct {
        const char *name;
        uint64_t want_losses;
        struct step steps[12]; // up to one at 0 ms
} cases[] = {
    {"a link that is up from the start is announced three times",
     0,
     {{100, UP, false, ANNOUNCE},
      {200, UP, false, REST},
      {1100, UP, false, ANNOUNCE},
      {2099, UP, false, REST},
      {2150, UP, false, ANNOUNCE},
      {3150, UP, false, REST},
      {90000, UP, false, REST}}},
    {"one that waits for its peer is announced when that comes",
     0,
     {{100, DOWN, false, REST}, {5000, DOWN, false, REST}, {5100, UP, false, ANNOUNCE}}},
    {"a link that returns is announced anew, and each loss counts",
     2,
     {{100, UP, false, ANNOUNCE},
      {200, DOWN, false, REST},
      {300, UP, false, ANNOUNCE},
      {400, DOWN, false, REST},
      {1400, DOWN, false, REST},
      {1500, UP, false, ANNOUNCE},
      {2500, UP, false, ANNOUNCE},
      {3500, UP, false, ANNOUNCE},
      {4500, UP, false, REST}}},
    {"a device that is gone is opened until there is one",
     2,
     {{100, UP, false, ANNOUNCE},
      {200, GONE, false, REOPEN},
      {300, GONE, false, REOPEN},
      {400, DOWN, false, REST},
      {500, UP, false, ANNOUNCE},
      {600, GONE, false, REOPEN}}},
    {"an address that another station claims is defended every ten seconds",
     0,
     {{100, UP, false, ANNOUNCE},
      {1100, UP, false, ANNOUNCE},
      {2100, UP, true, ANNOUNCE},
      {2200, UP, true, REST},
      {12100, UP, true, ANNOUNCE},
      {22000, UP, false, REST},
      {22100, UP, false, ANNOUNCE},
      {32100, UP, false, ANNOUNCE},
      {42100, UP, false, REST},
      {60000, UP, true, ANNOUNCE},
      {60100, UP, true, REST}}},
    {"without a link nothing is defended",
     0,
     {{100, DOWN, true, REST}, {200, UP, false, ANNOUNCE}}},
};

Test(announce_timer, does_what_each_moment_asks_for)
{
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct announce_timer p = {0};

                for (const struct step *s = cases[i].steps; s->now_ms != 0; s++)
                        cr_expect_eq(announce_timer_step(&p, s->now_ms, s->link, s->is_contested),
                                     s->want, "%s: at %llu ms", cases[i].name,
                                     (unsigned long long)s->now_ms);
                cr_expect_eq(p.losses, cases[i].want_losses, "%s", cases[i].name);
        }
}

Test(announce_timer, a_dispute_ends_when_nobody_claims_the_address_any_more)
{
        struct announce_timer p = {0};

        cr_expect_not(announce_timer_is_contested(&p, 0));
        (void)announce_timer_step(&p, 1000, UP, true);
        cr_expect(announce_timer_is_contested(&p, 30999));
        cr_expect_not(announce_timer_is_contested(&p, 31000));
}

Test(announce_timer, a_device_that_cannot_be_opened_is_tried_once_a_second)
{
        struct announce_timer p = {0};

        cr_expect_eq(announce_timer_step(&p, 1000, GONE, false), REOPEN);
        announce_timer_postpone(&p, 1050);
        cr_expect_eq(announce_timer_step(&p, 1100, GONE, false), REST);
        cr_expect_eq(announce_timer_step(&p, 2049, GONE, false), REST);
        cr_expect_eq(announce_timer_step(&p, 2050, GONE, false), REOPEN);
}
