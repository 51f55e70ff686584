#include "dataplane/cpus/queue_spread.h"

// Whether an lcore can take a queue within its share, and without leaving another lcore empty.
static bool has_room(const struct queue_spread *s, unsigned lcore)
{
        unsigned empty = 0;

        for (unsigned i = 0; i < s->lcore_count; i++)
                empty += i != lcore && s->loads[i] == 0;
        return s->loads[lcore] * s->lcore_count < s->queue_count &&
               s->dealt + empty < s->queue_count;
}

unsigned queue_spread_next(struct queue_spread *spread, int node)
{
        unsigned best = 0;
        bool is_best_local = false;

        for (unsigned i = 0; i < spread->lcore_count; i++) {
                const bool is_local = spread->nodes[i] == node && has_room(spread, i);

                if (is_local == is_best_local ? spread->loads[i] < spread->loads[best] : is_local) {
                        best = i;
                        is_best_local = is_local;
                }
        }
        spread->loads[best]++;
        spread->dealt++;
        return best;
}
