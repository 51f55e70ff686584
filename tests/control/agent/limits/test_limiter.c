#include <criterion/criterion.h>
#include <stdio.h>

#include "control/agent/limits/limiter.h"

#define TRIES 100u

static struct limiter limiter;

static void begin(double rate, double source_rate)
{
        limiter_init(&limiter, 1);
        limiter_set(&limiter, rate, source_rate, 1000);
}

static unsigned allowed(const char *source, uint64_t now_ms)
{
        unsigned count = 0;

        for (unsigned i = 0; i < TRIES; i++)
                count += limiter_take(&limiter, source, now_ms) == LIMITER_ALLOWS;
        return count;
}

Test(limiter, a_burst_is_ten_whole_rates_and_then_the_rate_holds)
{
        static const struct {
                double rate;
                unsigned at_once, two_seconds_later;
        } rows[] = {{-1, TRIES, TRIES}, {0, 0, 0},    {0.9, 0, 0},
                    {1, 10, 2},         {2.5, 20, 5}, {1e300, TRIES, TRIES}};

        for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
                for (int by_source = 0; by_source < 2; by_source++) {
                        begin(by_source ? -1 : rows[i].rate, by_source ? rows[i].rate : -1);
                        cr_expect_eq(allowed("[::1]:1", 1000), rows[i].at_once, "row %zu", i);
                        cr_expect_eq(allowed("[::1]:2", 3000), rows[i].two_seconds_later, "row %zu",
                                     i);
                }
        }
}

Test(limiter, what_a_source_is_refused_does_not_count_for_all)
{
        begin(2, 1);
        cr_expect_eq(allowed("10.0.0.1:1", 1000), 10);
        cr_expect_eq(allowed("10.0.0.2:1", 1000), 10);
        cr_expect_eq(limiter_take(&limiter, "10.0.0.3:1", 1000), LIMITER_OVER_GLOBAL);
}

Test(limiter, a_busy_source_is_remembered_among_more_than_fit)
{
        unsigned count = 0;

        begin(-1, 1);
        for (unsigned i = 0; i < 20500; i++) {
                char other[32];

                snprintf(other, sizeof(other), "10.1.%u.%u:1", i / 256, i % 256);
                count += limiter_take(&limiter, "10.0.0.1:1", 1000 + i) == LIMITER_ALLOWS;
                cr_assert_eq(limiter_take(&limiter, other, 1000 + i), LIMITER_ALLOWS);
        }
        cr_expect_eq(count, 10 + 20);
}

Test(limiter, only_a_changed_rate_brings_a_new_burst)
{
        begin(1, -1);
        cr_expect_eq(allowed("", 1000), 10);
        limiter_set(&limiter, 1, -1, 1000);
        cr_expect_eq(allowed("", 2000), 1);
        limiter_set(&limiter, 3, -1, 2000);
        cr_expect_eq(allowed("", 2999), 0);
        cr_expect_eq(allowed("", 3000), 30);
}

Test(limiter, a_charged_limiter_allows_only_what_is_left_of_its_rate)
{
        begin(2, -1);
        for (unsigned i = 0; i < TRIES; i++)
                limiter_charge(&limiter, 1000);
        cr_expect_eq(allowed("[::1]:1", 10000), 0);
        cr_expect_eq(allowed("[::1]:1", 13000), 4, "the debt is one burst at most");
}
