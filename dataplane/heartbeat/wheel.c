#include "dataplane/heartbeat/wheel.h"

#define BUCKET_MARK (1u << 31)

static void unlink_timer(struct wheel *wheel, uint32_t timer)
{
        struct wheel_link *link = &wheel->links[timer];

        if ((link->previous & BUCKET_MARK) != 0)
                wheel->buckets[link->previous & ~BUCKET_MARK] = link->next;
        else
                wheel->links[link->previous].next = link->next;
        if (link->next != 0)
                wheel->links[link->next].previous = link->previous;
        link->previous = 0;
}

void wheel_set(struct wheel *wheel, uint32_t timer, uint64_t tick)
{
        struct wheel_link *link = &wheel->links[timer];
        uint32_t bucket;

        if (link->previous != 0)
                unlink_timer(wheel, timer);
        if (tick < wheel->tick)
                tick = wheel->tick;
        if (tick - wheel->tick >= WHEEL_BUCKETS)
                tick = wheel->tick + WHEEL_BUCKETS - 1;
        bucket = (uint32_t)(tick % WHEEL_BUCKETS);
        link->previous = BUCKET_MARK | bucket;
        link->next = wheel->buckets[bucket];
        if (link->next != 0)
                wheel->links[link->next].previous = timer;
        wheel->buckets[bucket] = timer;
}

unsigned wheel_take(struct wheel *wheel, uint64_t now_tick, uint32_t out[], unsigned n)
{
        unsigned count = 0, passed = 0;

        while (count < n && wheel->tick <= now_tick) {
                const uint32_t timer = wheel->buckets[wheel->tick % WHEEL_BUCKETS];

                if (timer != 0) {
                        unlink_timer(wheel, timer);
                        out[count++] = timer;
                } else {
                        // After a whole revolution the wheel is empty.
                        wheel->tick = ++passed < WHEEL_BUCKETS ? wheel->tick + 1 : now_tick + 1;
                }
        }
        return count;
}
