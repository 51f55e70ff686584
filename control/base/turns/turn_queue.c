#include "control/base/turns/turn_queue.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "control/base/bytes/id_table.h"
#include "control/base/bytes/memory.h"

#define SLICE_NS 2000000u

TAILQ_HEAD(turn_items, turn_item);

// It exists while a caller has items that wait.
struct caller_queue {
        struct id_node node;
        struct turn_items items;
        TAILQ_ENTRY(caller_queue) entry;
};

struct turn_queue {
        struct turn_items items; // of all callers, in the order of their arrival
        TAILQ_HEAD(caller_queues, caller_queue) rotation;
        struct id_table callers;
        size_t count;
        uv_idle_t idle;   // active while items wait
        uv_check_t check; // active while spent_ns is not 0
        uint64_t spent_ns;
        unsigned open_handle_count;
};

uint64_t turn_caller_named(const char *name)
{
        return XXH3_64bits(name, strlen(name));
}

uint64_t turn_caller_at(const struct sockaddr *address)
{
        if (address != NULL && address->sa_family == AF_INET)
                return XXH3_64bits(&((const struct sockaddr_in *)address)->sin_addr, 4);
        if (address != NULL && address->sa_family == AF_INET6)
                return XXH3_64bits(&((const struct sockaddr_in6 *)address)->sin6_addr, 16);
        return 0;
}

void turn_item_cancel(struct turn_item *item)
{
        struct caller_queue *caller = item->of_caller;
        struct turn_queue *queue = item->queue;

        if (queue == NULL)
                return;
        TAILQ_REMOVE(&queue->items, item, entry);
        TAILQ_REMOVE(&caller->items, item, caller_entry);
        queue->count--;
        item->queue = NULL;
        if (!TAILQ_EMPTY(&caller->items))
                return;
        TAILQ_REMOVE(&queue->rotation, caller, entry);
        id_table_remove(&queue->callers, &caller->node);
        free(caller);
}

// The queue must not be empty.
static struct turn_item *rotate(struct turn_queue *queue)
{
        struct caller_queue *caller = TAILQ_FIRST(&queue->rotation);

        TAILQ_REMOVE(&queue->rotation, caller, entry);
        TAILQ_INSERT_TAIL(&queue->rotation, caller, entry);
        return TAILQ_FIRST(&caller->items);
}

static struct turn_item *oldest(struct turn_queue *queue)
{
        return TAILQ_FIRST(&queue->items);
}

// No more items are run than waited at first, whatever is added meanwhile.
static void serve(struct turn_queue *queue, struct turn_item *(*next)(struct turn_queue *queue),
                  uint64_t until_ns)
{
        for (size_t left = queue->count; left > 0 && queue->count > 0; left--) {
                struct turn_item *item = next(queue);

                turn_item_cancel(item);
                item->run(item->arg);
                if (left > 1 && uv_hrtime() >= until_ns)
                        break;
        }
        if (queue->count == 0)
                uv_idle_stop(&queue->idle);
}

static void on_idle(uv_idle_t *idle)
{
        serve(idle->data, rotate, uv_hrtime() + SLICE_NS);
}

void turn_queue_flush(struct turn_queue *queue)
{
        serve(queue, oldest, UINT64_MAX);
}

static struct caller_queue *queue_of(struct turn_queue *queue, uint64_t id)
{
        struct caller_queue *caller = (struct caller_queue *)id_table_find(&queue->callers, id);

        if (caller != NULL)
                return caller;
        caller = memory_get(sizeof(*caller));
        caller->node.id = id;
        TAILQ_INIT(&caller->items);
        id_table_add(&queue->callers, &caller->node);
        TAILQ_INSERT_TAIL(&queue->rotation, caller, entry);
        return caller;
}

void turn_queue_add(struct turn_queue *queue, struct turn_item *item)
{
        if (item->queue != NULL || uv_is_closing((uv_handle_t *)&queue->idle))
                return;
        item->queue = queue;
        item->of_caller = queue_of(queue, item->caller);
        TAILQ_INSERT_TAIL(&item->of_caller->items, item, caller_entry);
        TAILQ_INSERT_TAIL(&queue->items, item, entry);
        queue->count++;
        uv_idle_start(&queue->idle, on_idle);
}

static void on_check(uv_check_t *check)
{
        struct turn_queue *queue = check->data;

        queue->spent_ns = 0;
        uv_check_stop(check);
}

bool turn_queue_run(struct turn_queue *queue, struct turn_item *item)
{
        uint64_t began_ns;

        if (queue->spent_ns >= SLICE_NS) {
                turn_queue_add(queue, item);
                return false;
        }
        turn_item_cancel(item);
        if (!uv_is_closing((uv_handle_t *)&queue->check))
                uv_check_start(&queue->check, on_check);
        began_ns = uv_hrtime();
        item->run(item->arg);
        queue->spent_ns += uv_hrtime() - began_ns;
        return true;
}

struct turn_queue *turn_queue_create(uv_loop_t *loop)
{
        struct turn_queue *queue = memory_get_zeroed(1, sizeof(*queue));

        TAILQ_INIT(&queue->items);
        TAILQ_INIT(&queue->rotation);
        id_table_init(&queue->callers);
        uv_idle_init(loop, &queue->idle);
        uv_check_init(loop, &queue->check);
        uv_unref((uv_handle_t *)&queue->check);
        queue->idle.data = queue->check.data = queue;
        queue->open_handle_count = 2;
        return queue;
}

static void on_closed(uv_handle_t *handle)
{
        struct turn_queue *queue = handle->data;

        if (--queue->open_handle_count > 0)
                return;
        id_table_fini(&queue->callers);
        free(queue);
}

void turn_queue_close(struct turn_queue *take_queue)
{
        if (take_queue == NULL)
                return;
        while (take_queue->count > 0)
                turn_item_cancel(oldest(take_queue));
        uv_close((uv_handle_t *)&take_queue->idle, on_closed);
        uv_close((uv_handle_t *)&take_queue->check, on_closed);
}
