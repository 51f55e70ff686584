#ifndef CONTROL_BASE_TURNS_TURN_QUEUE_H
#define CONTROL_BASE_TURNS_TURN_QUEUE_H

/**
 * Spreads many short pieces of work over the turns of a loop, such as waking 10,000 watchers. A
 * turn spends two milliseconds on those that wait, and as much on those that run at once. Those
 * that wait are queued fairly: callers are served in rotation, and each caller's items in order.
 *
 * context  the loop's thread.
 */

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>
#include <uv.h>

struct turn_queue;

/* A member of its owner, zeroed but for the first three. */
struct turn_item {
        void (*run)(void *arg); /* may free the item, or add it again */
        void *arg;
        uint64_t caller;          /* for whom it works; 0: the agent. Read when it begins to wait */
        struct turn_queue *queue; /* NULL while it does not wait */
        struct caller_queue *of_caller;
        TAILQ_ENTRY(turn_item) entry, caller_entry;
};

/** The caller with a name, such as a token's accessor; the one at an IP address, on any port. */
uint64_t turn_caller_named(const char *name);
uint64_t turn_caller_at(const struct sockaddr *address);

/** Never NULL. */
struct turn_queue *turn_queue_create(uv_loop_t *loop);
/** Items that still wait are not run. The loop's next turn frees it. NULL is allowed. */
void turn_queue_close(struct turn_queue *take_queue);

/** Run an item in a later turn. One that waits already keeps its place. */
void turn_queue_add(struct turn_queue *queue, struct turn_item *item);
/** Run an item at once, unless this turn has no time left. returns  false when it waits instead. */
bool turn_queue_run(struct turn_queue *queue, struct turn_item *item);
/** Run all that wait now, however long that takes. */
void turn_queue_flush(struct turn_queue *queue);
/** Take an item out; one that does not wait is ignored. */
void turn_item_cancel(struct turn_item *item);

#endif
