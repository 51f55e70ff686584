#include "dataplane/worker/idle.h"

#include <errno.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "dataplane/port/rx_interrupt.h"
#include "dataplane/worker/worker.h"

#define SPIN_TURNS     2000u // of some 50 to 100 ns
#define TIMED_FIRST_NS 2000u
// Sleeps begin short even with interrupts: memif peers read our flag without a fence, and net_tap
// yields a frame only after another thread has handled its signal.
#define ARMED_FIRST_NS 50000u
#define ARMED_MAX_NS   100000000u
#define HANDLER_MAX_NS 2000000u // the promise of handler.h
#define WARY_SLEEPS    30000u   // a minute at the default budget
#define QUEUE_MAX      (2u * WORKER_UNIT_MAX)

int worker_idle_init(struct worker_idle *idle, unsigned budget_us)
{
        idle->is_budget_stated = budget_us != 0;
        if (budget_us == 0)
                budget_us = IDLE_BUDGET_DEFAULT_US;
        idle->always_poll = budget_us < IDLE_BUDGET_SLEEP_US;
        // A sleep runs over by the time it takes to wake, which is part of the budget.
        idle->budget_ns = idle->always_poll ? 0 : (budget_us - IDLE_BUDGET_SLEEP_US / 2) * 1000u;
        idle->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        return idle->wake_fd < 0 ? -errno : 0;
}

void worker_idle_fini(struct worker_idle *idle)
{
        close(idle->wake_fd);
}

static unsigned list_queues(const struct worker *w, struct port_queue *out[QUEUE_MAX])
{
        unsigned count = 0;

        for (unsigned i = 0; i < w->unit_count; i++) {
                out[count++] = w->units[i].queue;
                if (w->units[i].exception != NULL)
                        out[count++] = w->units[i].exception;
        }
        return count;
}

// returns  whether every queue will interrupt.
static bool set_interrupts(const struct worker *w, bool on)
{
        struct port_queue *queues[QUEUE_MAX];
        const unsigned count = list_queues(w, queues);
        unsigned agreed = 0;

        for (unsigned i = 0; i < count; i++) {
                const struct rx_interrupt *interrupt = queues[i]->interrupt;
                struct epoll_event stale[2];

                if (interrupt == NULL)
                        continue;
                // Taken here rather than on waking, when a packet waits.
                if (on)
                        (void)epoll_wait(interrupt->epoll_fd, stale, ARRAY_LEN(stale), 0);
                agreed += interrupt->set(queues[i], on);
        }
        return agreed == count;
}

// returns  whether an interrupt or another thread ended the wait.
static bool await_wake(const struct worker *w, uint32_t timeout_ns)
{
        struct pollfd fds[QUEUE_MAX + 1] = {{.fd = w->idle.wake_fd, .events = POLLIN}};
        const struct timespec timeout = {.tv_nsec = timeout_ns};
        struct port_queue *queues[QUEUE_MAX];
        const unsigned count = list_queues(w, queues);
        nfds_t used = 1;
        int ready;

        for (unsigned i = 0; i < count; i++)
                if (queues[i]->interrupt != NULL)
                        fds[used++] = (struct pollfd){queues[i]->interrupt->epoll_fd, POLLIN, 0};
        lictor_reader_offline();
        ready = ppoll(fds, used, &timeout, NULL);
        lictor_reader_online();
        return ready > 0;
}

static void arm(struct worker *w)
{
        struct worker_idle *idle = &w->idle;
        eventfd_t stale;

        (void)eventfd_read(idle->wake_fd, &stale);
        idle->all_interrupt = set_interrupts(w, true);
        idle->is_armed = true;
        idle->sleep_ns = 0;
        idle->received = w->counters.received;
        // Pairs with worker_wake: the next turn sees that thread's work, or it sees this flag.
        atomic_exchange(&idle->wants_wake, true);
        // Likewise with peers, which write their ring and then read its flags.
        __atomic_thread_fence(__ATOMIC_SEQ_CST);
}

static void disarm(struct worker *w)
{
        struct worker_idle *idle = &w->idle;

        // Packets after a long sleep that nothing ended: a device or peer does not interrupt.
        if (idle->sleep_ns > idle->budget_ns && idle->received != w->counters.received &&
            !await_wake(w, 0)) {
                idle->wary_sleeps = WARY_SLEEPS;
                counter_add(&w->counters.wakeups_missed, 1);
        }
        atomic_exchange(&idle->wants_wake, false);
        (void)set_interrupts(w, false);
        idle->is_armed = false;
}

static uint32_t longest_sleep_ns(const struct worker *w)
{
        const struct worker_idle *idle = &w->idle;
        // A stated budget holds even for a packet whose interrupt never comes.
        const bool trusts_interrupts =
            idle->all_interrupt && !idle->is_budget_stated && idle->wary_sleeps == 0;
        const uint32_t longest = trusts_interrupts ? ARMED_MAX_NS : idle->budget_ns;

        for (const struct handler *h = atomic_load(&w->handlers); h != NULL; h = h->next)
                if (h->turn != NULL && longest > HANDLER_MAX_NS)
                        return HANDLER_MAX_NS;
        return longest;
}

static void sleep_once(struct worker *w)
{
        struct worker_idle *idle = &w->idle;
        const uint32_t longest = longest_sleep_ns(w);

        if (idle->sleep_ns == 0)
                idle->sleep_ns = idle->all_interrupt ? ARMED_FIRST_NS : TIMED_FIRST_NS;
        else
                idle->sleep_ns = idle->sleep_ns < longest / 2 ? 2 * idle->sleep_ns : longest;
        if (idle->wary_sleeps > 0)
                idle->wary_sleeps--;
        counter_add(&w->counters.sleeps, 1);
        if (await_wake(w, idle->sleep_ns)) {
                idle->sleep_ns = 0;
                idle->empty_turns = 0;
                counter_add(&w->counters.wakeups, 1);
        }
}

// Polling an empty ring without a pause only takes its cache line from the producer.
static void relax(void)
{
#if defined(__x86_64__)
        __builtin_ia32_pause();
#elif defined(__aarch64__)
        __asm__ volatile("yield");
#endif
}

// Apart, to keep its arrays and calls out of a busy worker's loop.
__attribute__((noinline)) static void change_state(struct worker *w)
{
        if (!w->idle.is_armed)
                arm(w);
        else if (w->idle.empty_turns < SPIN_TURNS)
                disarm(w);
        else
                sleep_once(w);
}

void worker_rest(struct worker *w, unsigned moved)
{
        struct worker_idle *idle = &w->idle;

        if (moved > 0) {
                idle->empty_turns = 0;
        } else {
                relax();
                if (!idle->always_poll && idle->empty_turns < SPIN_TURNS)
                        idle->empty_turns++;
        }
        if (idle->is_armed || idle->empty_turns == SPIN_TURNS)
                change_state(w);
}

void worker_wake(struct worker *w)
{
        if (atomic_exchange(&w->idle.wants_wake, false))
                (void)eventfd_write(w->idle.wake_fd, 1);
}
