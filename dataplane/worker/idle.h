#ifndef LICTOR_IDLE_H
#define LICTOR_IDLE_H

/**
 * A polling worker without packets spins, arms its queues' interrupts, takes one more turn, and
 * sleeps in growing steps. That turn finds whatever came before the arming; whatever comes later
 * ends the sleep.
 */

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "lictor/bytes.h"

#define IDLE_BUDGET_DEFAULT_US 2000u
#define IDLE_BUDGET_MAX_US     10000u
/* Waking a thread takes about this long: with a smaller budget a worker never sleeps. */
#define IDLE_BUDGET_SLEEP_US 100u

struct worker;

struct worker_idle {
        bool always_poll;
        bool is_budget_stated;
        bool is_armed;
        bool all_interrupt; /* every queue agreed, when they were armed */
        uint32_t empty_turns;
        uint32_t budget_ns;   /* the longest sleep while packets may come unannounced */
        uint32_t sleep_ns;    /* of the last sleep, if it ran out; else 0 */
        uint32_t wary_sleeps; /* left to keep within the budget, after a missed interrupt */
        uint64_t received;    /* the counter, when the queues were armed */
        int wake_fd;
        _Alignas(LICTOR_CACHE_LINE) atomic_bool wants_wake; /* other threads clear it */
};

/**
 * @budget_us  how long a packet may wait for the worker; at most IDLE_BUDGET_MAX_US.
 *             0: the default, with longer sleeps while every queue interrupts.
 * returns     0 or a negative errno.
 */
int worker_idle_init(struct worker_idle *idle, unsigned budget_us);
void worker_idle_fini(struct worker_idle *idle);

/** After each turn. @moved  what the turn returned. context  the worker, a registered reader. */
void worker_rest(struct worker *w, unsigned moved);

/** End the worker's sleep, after giving it something to do. context  any thread. */
void worker_wake(struct worker *w);

#endif
