// The steps of an idle worker, taken one by one, with events put between them.

#include <criterion/criterion.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "dataplane/port/rx_interrupt.h"
#include "dataplane/worker/worker.h"

#define BUDGET_US IDLE_BUDGET_DEFAULT_US
#define LONG_NS   1500000u // twice this is above both the budget and a handler's period

static struct worker w;
static struct rx_interrupt interrupt;
static struct port_queue wire = {.interrupt = &interrupt}, silent;
static bool is_on;
static int kick_fd;

static bool set(struct port_queue *q, bool on)
{
        is_on = on;
        return rx_interrupt_is_connected(q->interrupt);
}

static void set_up(void)
{
        kick_fd = eventfd(0, 0);
        cr_assert_eq(worker_idle_init(&w.idle, 0), 0);
        cr_assert_eq(rx_interrupt_init(&interrupt, set), 0);
        rx_interrupt_connect(&interrupt, kick_fd);
        w.units[w.unit_count++].queue = &wire;
}

TestSuite(idle, .init = set_up);

static bool spin_until_armed(void)
{
        const uint64_t sleeps = w.counters.sleeps;

        worker_rest(&w, 1);
        cr_assert_not(is_on, "a busy worker wants no interrupts");
        for (unsigned i = 0; i < 100000 && !is_on; i++)
                worker_rest(&w, 0);
        cr_assert_eq(w.counters.sleeps, sleeps, "a turn lies between arming and sleeping");
        return is_on;
}

static uint32_t late_sleep_ns(void)
{
        cr_assert(spin_until_armed());
        w.idle.sleep_ns = LONG_NS;
        worker_rest(&w, 0);
        return w.idle.sleep_ns;
}

static void kick(void)
{
        eventfd_write(kick_fd, 1);
}

static void stop(void)
{
        worker_stop(&w);
}

static void replace_peer(void)
{
        rx_interrupt_disconnect(&interrupt);
        close(kick_fd);
        kick_fd = eventfd(0, 0);
        rx_interrupt_connect(&interrupt, kick_fd);
}

Test(idle, an_event_just_before_the_sleep_ends_it_once)
{
        static void (*const events[])(void) = {kick, kick, replace_peer, kick, stop, stop};

        for (unsigned i = 0; i < ARRAY_LEN(events); i++) {
                cr_assert(spin_until_armed());
                events[i]();
                worker_rest(&w, 0);
                cr_expect_eq(w.counters.wakeups, i + 1);
                cr_assert(spin_until_armed());
                worker_rest(&w, 0);
                cr_expect_eq(w.counters.wakeups, i + 1);
        }
}

Test(idle, sleeps_exceed_the_budget_only_when_every_queue_interrupts)
{
        cr_expect_eq(late_sleep_ns(), 2 * LONG_NS);
        w.units[0].exception = &silent;
        cr_expect_lt(late_sleep_ns(), BUDGET_US * 1000);
        w.units[0].exception = NULL;
        rx_interrupt_connect(&interrupt, -1);
        cr_expect_lt(late_sleep_ns(), BUDGET_US * 1000);
}

Test(idle, a_stated_budget_does_not_rely_on_interrupts)
{
        worker_idle_fini(&w.idle);
        cr_assert_eq(worker_idle_init(&w.idle, BUDGET_US), 0);
        cr_expect_lt(late_sleep_ns(), BUDGET_US * 1000);
}

Test(idle, a_missed_interrupt_brings_the_timer_back)
{
        (void)late_sleep_ns();
        w.counters.received++;
        kick();
        cr_expect_eq(late_sleep_ns(), 2 * LONG_NS, "that packet was announced");
        w.counters.received++;
        cr_expect_lt(late_sleep_ns(), BUDGET_US * 1000);
        cr_expect_eq(w.counters.wakeups_missed, 1);
}

static unsigned no_work(struct handler *self, struct worker *worker)
{
        (void)self, (void)worker;
        return 0;
}

Test(idle, handlers_keep_their_period)
{
        static struct handler timed = {.turn = no_work};

        worker_add_handler(&w, &timed);
        cr_expect_eq(late_sleep_ns(), 2000000);
}

Test(idle, a_budget_too_small_for_sleeping_polls)
{
        for (unsigned us = IDLE_BUDGET_SLEEP_US - 1; us <= IDLE_BUDGET_SLEEP_US; us++) {
                worker_idle_fini(&w.idle);
                cr_assert_eq(worker_idle_init(&w.idle, us), 0);
                cr_expect_eq(spin_until_armed(), us == IDLE_BUDGET_SLEEP_US);
        }
}
