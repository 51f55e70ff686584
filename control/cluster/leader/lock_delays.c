#include "control/cluster/leader/lock_delays.h"
#include "control/base/btree/btree.h"
#include "control/base/bytes/memory.h"
#include "control/base/bytes/timer_heap.h"
#include <stdlib.h>
#include <string.h>

// Past delays that one question removes at most.
#define FORGET_STEP 1024u

struct delay {
        struct deadline deadline;
        uint32_t key_len;
        uint8_t key[];
};

struct lock_delays {
        struct btree *by_key;
        struct timer_heap heap;
};

struct lock_delays *lock_delays_create(void)
{
        struct lock_delays *delays = memory_get_zeroed(1, sizeof(*delays));

        delays->by_key = btree_create();
        return delays;
}

void lock_delays_destroy(struct lock_delays *take_delays)
{
        struct btree_cursor c;
        struct delay *delay;

        if (take_delays == NULL)
                return;
        btree_seek(take_delays->by_key, NULL, 0, &c);
        while ((delay = btree_cursor_next(&c, NULL, NULL)) != NULL)
                free(delay);
        btree_destroy(take_delays->by_key);
        timer_heap_fini(&take_delays->heap);
        free(take_delays);
}

void lock_delays_add(struct lock_delays *delays, const char *key, uint64_t until_ms)
{
        size_t len = strlen(key);
        struct delay *delay = btree_get(delays->by_key, (const uint8_t *)key, len);

        if (delay == NULL) {
                delay = memory_get_zeroed(1, sizeof(*delay) + len);
                delay->deadline.owner = delay;
                delay->key_len = (uint32_t)len;
                memcpy(delay->key, key, len);
                btree_set(delays->by_key, delay->key, len, delay);
        }
        timer_heap_set(&delays->heap, &delay->deadline, until_ms);
}

static void forget_past(struct lock_delays *delays, uint64_t now_ms)
{
        struct deadline *first;

        for (unsigned i = 0; i < FORGET_STEP && (first = timer_heap_first(&delays->heap)) != NULL &&
                             first->at_ms <= now_ms;
             i++) {
                struct delay *delay = first->owner;

                timer_heap_clear(&delays->heap, first);
                free(btree_remove(delays->by_key, delay->key, delay->key_len));
        }
}

bool lock_delays_has(struct lock_delays *delays, const char *key, uint64_t now_ms)
{
        const struct delay *delay;

        forget_past(delays, now_ms);
        delay = btree_get(delays->by_key, (const uint8_t *)key, strlen(key));
        return delay != NULL && delay->deadline.at_ms > now_ms;
}
