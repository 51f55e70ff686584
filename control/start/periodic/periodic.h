#ifndef LICTOR_PERIODIC_H
#define LICTOR_PERIODIC_H

/** Regular work on files. It runs in libuv's pool, since a disk may hang. */

#include <stddef.h>
#include <stdint.h>

struct agent;

/**
 * Start the periodic jobs that the configuration asks for.
 * returns  0, or a negative errno with @error for the operator.
 */
int periodic_start(struct agent *agent, char *error, size_t error_size);
/** Stop them. The loop's next turns free them. */
void periodic_stop(struct agent *agent);

struct periodic_job_kind {
        uint64_t interval_ms;
        size_t state_size; /* the state begins zeroed */
        /* returns  1 when the periodic job is wanted, 0 when not, or as periodic_start(). */
        int (*init)(void *state, const struct agent *agent, char *error, size_t error_size);
        void (*work)(void *state);                      /* in the pool */
        void (*done)(void *state, struct agent *agent); /* after each work, unless stopped */
        void (*fini)(void *state);                      /* may be NULL */
};

extern const struct periodic_job_kind periodic_job_auto_reload, periodic_job_last_seen,
    periodic_job_host_metrics;

/** The state of a periodic job; NULL when it does not run. */
const void *periodic_job_state(const struct agent *agent, const struct periodic_job_kind *kind);

#endif
