#include <criterion/criterion.h>

#include "dataplane/port/socket/moderation.h"
#include "lictor/bytes.h"

struct traffic {
        struct moderation moderation;
        uint64_t now_ns;
};

// Two seconds of equal batches. returns  the pause after the last.
static uint32_t offer(struct traffic *t, unsigned batch_count, uint64_t gap_ns)
{
        const uint64_t end_ns = t->now_ns + 2000000000u;
        uint32_t pause_ns = 0;

        while (t->now_ns < end_ns) {
                t->now_ns += batch_count * gap_ns;
                pause_ns = moderation_step(&t->moderation, t->now_ns, batch_count);
        }
        return pause_ns;
}

Test(moderation, pauses_only_for_fast_clients_with_many_questions_outstanding)
{
        static const struct {
                unsigned batch_count, gap_ns, pause_ns;
        } cases[] = {
            {1, 500000, 0},
            {1, 4000, 0},
            {32, 4000, 0},
            {33, 4000, 33000},
            {95, 4000, 95000},
            {96, 4000, 0},
            {64, 20000, MODERATION_PAUSE_MAX_NS},
            {64, 20001, 0},
            {64, 1000, 16000},
            {64, 999, 0},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct traffic t = {.moderation.gap_min_ns = 1000};

                cr_expect_eq(offer(&t, cases[i].batch_count, cases[i].gap_ns), cases[i].pause_ns,
                             "case %zu", i);
        }
}

Test(moderation, silence_ends_the_pauses_at_once)
{
        struct traffic t = {0};

        cr_assert_neq(offer(&t, 64, 4000), 0);
        cr_expect_eq(moderation_step(&t.moderation, t.now_ns + 100000000u, 2), 0);
}

Test(moderation, large_batches_are_forgotten)
{
        struct traffic t = {0};

        cr_assert_neq(offer(&t, 64, 4000), 0);
        cr_expect_eq(offer(&t, 8, 4000), 0);
}
