#include "control/base/turns/turn_queue.h"

#include <stdlib.h>

#include "control/base/bytes/memory.h"

#define SLICE_NS 2000000u

struct turn_queue {
        TAILQ_HEAD(, turn_item) items;
        size_t count;
        uv_idle_t idle;   // active while items wait
        uv_check_t check; // active while spent_ns is not 0
        uint64_t spent_ns;
        unsigned open_handle_count;
};

void turn_item_cancel(struct turn_item *item)
{
        if (item->queue == NULL)
                return;
        TAILQ_REMOVE(&item->queue->items, item, entry);
        item->queue->count--;
        item->queue = NULL;
}

// Items that are added meanwhile are left for the next turn.
static void serve(struct turn_queue *queue, uint64_t until_ns)
{
        for (size_t left = queue->count; left > 0 && queue->count > 0; left--) {
                struct turn_item *item = TAILQ_FIRST(&queue->items);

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
        serve(idle->data, uv_hrtime() + SLICE_NS);
}

void turn_queue_flush(struct turn_queue *queue)
{
        serve(queue, UINT64_MAX);
}

void turn_queue_add(struct turn_queue *queue, struct turn_item *item)
{
        if (item->queue != NULL || uv_is_closing((uv_handle_t *)&queue->idle))
                return;
        item->queue = queue;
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

        if (--queue->open_handle_count == 0)
                free(queue);
}

void turn_queue_close(struct turn_queue *take_queue)
{
        if (take_queue == NULL)
                return;
        while (take_queue->count > 0)
                turn_item_cancel(TAILQ_FIRST(&take_queue->items));
        uv_close((uv_handle_t *)&take_queue->idle, on_closed);
        uv_close((uv_handle_t *)&take_queue->check, on_closed);
}
