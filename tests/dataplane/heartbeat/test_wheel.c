#include <criterion/criterion.h>

#include "dataplane/heartbeat/dirty_set.h"
#include "dataplane/heartbeat/wheel.h"
#include "lictor/random.h"

#define TIMERS 100u
#define UNSET  UINT64_MAX

static uint64_t earliest(const uint64_t due[TIMERS])
{
        uint64_t tick = UNSET;

        for (unsigned i = 0; i < TIMERS; i++)
                tick = due[i] < tick ? due[i] : tick;
        return tick;
}

Test(wheel, it_fires_like_an_array_of_deadlines)
{
        static struct wheel_link links[TIMERS + 1];
        static struct wheel wheel = {.links = links};
        uint64_t due[TIMERS], random = 1, now = 0;

        for (unsigned i = 0; i < TIMERS; i++)
                due[i] = UNSET;
        for (unsigned step = 0; step < 20000; step++) {
                const uint32_t timer = (uint32_t)(random_next(&random) % TIMERS);
                const uint64_t tick = now + random_next(&random) % (step % 8 ? 40 : 9000);
                const uint64_t last = wheel.tick + WHEEL_BUCKETS - 1;
                uint32_t fired[3];
                unsigned n;

                wheel_set(&wheel, timer + 1, tick);
                due[timer] = tick < wheel.tick ? wheel.tick : tick > last ? last : tick;
                now += random_next(&random) % (step % 200 ? 3 : 12000);
                n = wheel_take(&wheel, now, fired, 3);
                for (unsigned i = 0; i < n; i++) {
                        cr_assert_leq(due[fired[i] - 1], now, "step %u", step);
                        cr_assert_eq(due[fired[i] - 1], earliest(due), "step %u", step);
                        due[fired[i] - 1] = UNSET;
                }
                cr_assert(n == 3 || earliest(due) > now, "step %u", step);
        }
}

Test(dirty_set, numbers_come_out_once_and_only_the_first_wakes)
{
        static const uint32_t numbers[] = {0, 1, 63, 64, 4096, DIRTY_SET_SIZE - 1};
        static struct dirty_set set;
        uint32_t number, sum = 0;

        for (unsigned i = 0; i < 12; i++)
                cr_assert_eq(dirty_set_add(&set, numbers[i % 6]), i == 0);
        for (unsigned i = 0; i < 6; i++) {
                cr_assert_eq(dirty_set_take(&set, &number, 1), 1);
                sum += number - numbers[i];
        }
        cr_assert_eq(sum, 0);
        cr_assert_eq(dirty_set_take(&set, &number, 1), 0);
        cr_assert(dirty_set_add(&set, 1));
}
