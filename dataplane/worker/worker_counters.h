#ifndef LICTOR_WORKER_COUNTERS_H
#define LICTOR_WORKER_COUNTERS_H

/** One worker's counters. */

#include <stdint.h>

#include "dataplane/dns/dns_burst.h"
#include "dataplane/packet/frame.h"
#include "dataplane/port/port_loss.h"

/* Written by one worker, read by the control thread; monotonic since start. */
/* The types of question that are counted apart. */
enum counted_type {
        COUNTED_A,
        COUNTED_AAAA,
        COUNTED_SRV,
        COUNTED_PTR,
        COUNTED_TXT,
        COUNTED_NAPTR,
        COUNTED_OTHER,
        COUNTED_TYPE_COUNT
};

struct runtime_counters {
        uint64_t received;
        uint64_t answered;
        uint64_t answered_by_rcode[16];
        uint64_t asked_by_type[COUNTED_TYPE_COUNT]; /* estimated from one question of each burst */
        uint64_t dns_dropped[DNS_VERDICT_COUNT];
        uint64_t frames[FRAME_VERDICT_COUNT];
        uint64_t guard_truncated;
        uint64_t punted;
        uint64_t punt_dropped_full;
        uint64_t punt_dropped_late;
        uint64_t receive_dropped; /* by the ports */
        uint64_t send_dropped;
        uint64_t card_dropped[PORT_LOSS_COUNT]; /* by the devices whose first queue it polls */
        uint64_t exception_to_kernel;
        uint64_t exception_from_kernel;
        uint64_t exception_dropped;
        uint64_t bursts;      /* that held at least one packet */
        uint64_t busy_cycles; /* spent in those */
        uint64_t total_cycles;
        uint64_t sleeps;
        uint64_t wakeups;        /* sleeps ended by an interrupt or another thread */
        uint64_t wakeups_missed; /* packets were found that no interrupt had announced */
};

/* Relaxed atomics cost nothing here and let a reader on another thread see whole values. */
static inline void counter_add(uint64_t *counter, uint64_t n)
{
        __atomic_store_n(counter, *counter + n, __ATOMIC_RELAXED);
}

/* For `received`, counted last: a reader that sees a packet received then sees its fate, too. */
static inline void counter_add_release(uint64_t *counter, uint64_t n)
{
        __atomic_store_n(counter, *counter + n, __ATOMIC_RELEASE);
}

static inline uint64_t counter_read(const uint64_t *counter)
{
        return __atomic_load_n(counter, __ATOMIC_RELAXED);
}

/** Add every counter of from, which its writer may be changing, to sum. */
void worker_counters_add(struct runtime_counters *sum, const struct runtime_counters *from);

#endif
