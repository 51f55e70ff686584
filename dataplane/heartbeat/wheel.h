#ifndef LICTOR_HEARTBEAT_WHEEL_H
#define LICTOR_HEARTBEAT_WHEEL_H

/**
 * A timing wheel of one level, for one thread. Timers are numbers from 1; their links lie in an
 * array of their own, so that walking a bucket stays in the cache. Pure.
 */

#include <stdint.h>

#define WHEEL_BUCKETS 4096u

struct wheel_link {
        uint32_t next;
        uint32_t previous; /* a timer, a marked bucket, or 0 when the timer is not set */
};

struct wheel {
        struct wheel_link *links; /* borrowed, zeroed; wheels with distinct timers may share them */
        uint64_t tick;            /* all earlier buckets have fired */
        uint32_t buckets[WHEEL_BUCKETS];
};

/**
 * Set or move a timer. A tick in the past counts as the wheel's own. One beyond a revolution fires
 * early, at the revolution's end, and the caller sets it again.
 */
void wheel_set(struct wheel *wheel, uint32_t timer, uint64_t tick);

/** Take up to n timers that are due at now_tick or before, the earliest first. returns how many. */
unsigned wheel_take(struct wheel *wheel, uint64_t now_tick, uint32_t out[], unsigned n);

#endif
