#ifndef LICTOR_QUEUE_SPREAD_H
#define LICTOR_QUEUE_SPREAD_H

/** Deals receive queues to lcores: evenly, and within that by NUMA node. Pure. */

#include "dataplane/cpus/cpu_plan.h"

/* Begins with the first three members set, and zeros. */
struct queue_spread {
        unsigned lcore_count; /* at least 1 */
        unsigned queue_count; /* expected in all; more may come */
        int nodes[CPU_LCORE_MAX];
        unsigned loads[CPU_LCORE_MAX];
        unsigned dealt;
};

/** @node  of the queue's port, or CPU_ANY_NODE. returns  the index of its lcore. */
unsigned queue_spread_next(struct queue_spread *spread, int node);

#endif
