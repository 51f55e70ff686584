// Has a worker send frames for another thread; worker.c runs the errand.

#include <string.h>

#include "dataplane/worker/worker.h"

bool worker_has_errand(const struct worker *w)
{
        return (atomic_load_explicit(&w->orders, memory_order_acquire) & WORKER_ANNOUNCE) != 0;
}

void worker_give_errand(struct worker *w, struct port_queue *queue,
                        const struct frame_announcement frames[], unsigned count)
{
        w->errand.queue = queue;
        w->errand.frame_count = count;
        memcpy(w->errand.frames, frames, count * sizeof(*frames));
        atomic_fetch_or_explicit(&w->orders, WORKER_ANNOUNCE, memory_order_release);
        worker_wake(w);
}

bool worker_announce(struct worker *w, struct port_queue *queue, const struct frame_host *host)
{
        struct frame_announcement frames[FRAME_ANNOUNCEMENT_MAX];

        if (worker_has_errand(w))
                return false;
        worker_give_errand(w, queue, frames, frame_announce(host, frames));
        return true;
}
