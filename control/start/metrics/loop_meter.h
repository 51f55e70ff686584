#ifndef LICTOR_METRICS_LOOP_METER_H
#define LICTOR_METRICS_LOOP_METER_H

/**
 * How long an event loop works between two waits, to a millisecond: while it does, nothing else is
 * answered on it.
 */

#include <stdint.h>
#include <uv.h>

struct loop_meter;

/* Turns since the meter was made. */
struct loop_turns {
        uint64_t count;
        uint64_t longest_ns;
        uint64_t longest_lately_ns; /* in the present and the last interval of 10 seconds */
};

/**
 * A meter of a loop. Make it before other parts start to prepare for waits: it is then called after
 * them. A call of uv_update_time() in a callback hides the time spent before it.
 * returns  0 or a negative errno.
 */
int loop_meter_create(struct loop_meter **out, uv_loop_t *loop);
/** Measure from now on. */
void loop_meter_start(struct loop_meter *meter);
/** The loop's next turn frees it. NULL is allowed and does nothing. */
void loop_meter_destroy(struct loop_meter *take_meter);

/** The turns measured so far. */
void loop_meter_read(const struct loop_meter *meter, struct loop_turns *out);

#endif
