#ifndef LICTOR_STORE_BACKGROUND_WORK_H
#define LICTOR_STORE_BACKGROUND_WORK_H

/** Calls store_background_step() for up to a millisecond in each turn of the loop. context  its
 * thread. */

#include <uv.h>

#include "control/state/store/store.h"

/* In the caller's memory until it is closed. */
struct background_work {
        uv_idle_t idle;
        struct store *store;
        void (*settled)(void *arg);
        void (*closed)(void *arg);
        void *arg;
};

/**
 * @store    borrowed.
 * @settled  called when all listeners know a new state or a draft; the old one may still be being
 * freed.
 */
void background_work_init(struct background_work *s, uv_loop_t *loop, struct store *store,
                          void (*settled)(void *arg), void *arg);

/** Run until nothing is left to do. */
void background_work_run(struct background_work *s);

/** Stop at once. @closed  called when the memory may be freed. */
void background_work_close(struct background_work *s, void (*closed)(void *arg));

#endif
