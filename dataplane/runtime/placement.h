#ifndef LICTOR_PLACEMENT_H
#define LICTOR_PLACEMENT_H

/** Where a runtime's threads, queues and buffers are: CPUs and NUMA nodes. */

#include <sched.h>

#include "dataplane/cpus/queue_spread.h"
#include "dataplane/port/ethdev/ethdev_rss.h"
#include "dataplane/runtime/runtime.h"

struct placement {
        struct cpu_topology topology;
        struct cpu_demand ports[RUNTIME_PORT_MAX];
        unsigned port_count;
        bool is_auto; /* the rest is set only then */
        struct cpu_plan plan;
        unsigned lcore_count;     /* at the start; a later plan may have fewer CPUs for them */
        struct cpu_mask cpuset;   /* the cgroup's, when last read */
        struct cpu_mask excluded; /* of the cpuset at the start, by the process's affinity */
};

/**
 * Read the host's topology, and resolve "auto": config->lcores then points into the placement.
 * @cpus  the process's affinity.
 */
void placement_init(struct placement *placement, struct runtime_config *config,
                    const cpu_set_t *cpus);

/** Begin to deal the configured ports' queues. */
struct queue_spread placement_spread(const struct placement *placement,
                                     const struct runtime_config *config);

/** The CPUs that the plan leaves to threads that do not poll. */
cpu_set_t placement_control_cpus(const struct placement *placement);

/**
 * With "auto", move all threads if the cgroup's cpuset has changed.
 * returns  whether it has. context  control thread.
 */
bool placement_follow(struct runtime *rt);

/** The placement of a running runtime. context  control thread. */
const struct placement *placement_of(const struct runtime *rt);

struct port_placement {
        const char *name; /* borrowed from the runtime */
        unsigned queue_count;
        int node;         /* the device's, or CPU_ANY_NODE */
        int starved_node; /* that had no memory for buffers, or CPU_ANY_NODE */
        struct cpu_mask lcores;
        struct cpu_mask remote_lcores; /* those of them on another node than the device */
        enum ethdev_rss rss;
        bool has_interrupts;
};

/** @index  of the configuration. returns  false from the number of ports on. */
bool placement_of_port(const struct runtime *rt, size_t index, struct port_placement *out);

/** The name of the nth worker that polls a port. returns  NULL from their number on. */
const char *placement_poller(const struct runtime *rt, size_t port_index, unsigned nth);

#endif
