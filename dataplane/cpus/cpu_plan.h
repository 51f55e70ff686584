#ifndef LICTOR_CPU_PLAN_H
#define LICTOR_CPU_PLAN_H

/** Chooses the CPUs that poll, for "lcores": "auto". Pure. */

#include <stdbool.h>
#include <stdint.h>

#define CPU_MAX       1024u
#define CPU_LCORE_MAX 64u
#define CPU_ANY_NODE  (-1)

struct cpu_mask {
        bool has[CPU_MAX];
};

struct cpu_topology {
        struct cpu_mask allowed;
        uint16_t core[CPU_MAX]; /* the lowest number among a CPU and its SMT siblings */
        int node[CPU_MAX];      /* NUMA */
        uint32_t quota_milli;   /* thousandths of a CPU; 0: no limit */
};

/* The receive queues of one port. */
struct cpu_demand {
        unsigned queue_count;
        int node; /* or CPU_ANY_NODE */
};

enum cpu_limit { CPU_LIMIT_QUEUES, CPU_LIMIT_SET, CPU_LIMIT_QUOTA };

struct cpu_plan {
        unsigned lcores[CPU_LCORE_MAX];
        unsigned lcore_count;
        enum cpu_limit limit;    /* why there are no more */
        struct cpu_mask control; /* for all other threads */
};

/**
 * One lcore for each queue, as far as CPU set and quota leave one CPU to the other threads; a
 * single CPU is shared. @lcore_max  at most CPU_LCORE_MAX.
 */
void cpu_plan_make(const struct cpu_topology *topology, const struct cpu_demand ports[],
                   unsigned port_count, unsigned lcore_max, struct cpu_plan *out);

/** returns  how many CPUs it has. */
unsigned cpu_mask_count(const struct cpu_mask *mask);

#endif
