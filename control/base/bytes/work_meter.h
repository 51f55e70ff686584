#ifndef CONTROL_BASE_BYTES_WORK_METER_H
#define CONTROL_BASE_BYTES_WORK_METER_H

/**
 * Counts the rows that a reader visits, and lets its owner stop it. A walk that has been stopped
 * looks as if it had ended, so the reader needs no code for that; the owner discards the result.
 *
 * context  one thread at a time.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All zero: it only counts. */
struct work_meter {
        uint64_t rows;
        uint64_t ask_at; /* the count from which may_go_on is asked; it may raise it */
        bool (*may_go_on)(void *arg);
        void *arg;
        bool has_stopped;
};

/** Count work as that of some rows. @meter  may be NULL. returns  whether the reader may go on. */
static inline bool work_meter_add(struct work_meter *meter, uint64_t rows)
{
        if (meter == NULL)
                return true;
        meter->rows += rows;
        if (meter->may_go_on != NULL && meter->rows >= meter->ask_at && !meter->has_stopped)
                meter->has_stopped = !meter->may_go_on(meter->arg);
        return !meter->has_stopped;
}

#endif
