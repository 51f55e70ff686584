#ifndef LICTOR_CPU_HOST_H
#define LICTOR_CPU_HOST_H

/**
 * Reads CPUs, NUMA nodes and this process's cgroups (v1 or v2, below /sys/fs/cgroup).
 * @root  precedes /sys and /proc: "" outside tests.
 */

#include "dataplane/cpus/cpu_plan.h"

/** Without the files each CPU is a core of its own on node 0, and there is no quota. */
void cpu_host_topology(const char *root, const struct cpu_mask *allowed, struct cpu_topology *out);

/** The effective CPUs of the process's cpuset. returns  false when it has none. */
bool cpu_host_cpuset(const char *root, struct cpu_mask *out);

/** The tightest quota of the process's cgroup and its ancestors, in thousandths; 0: none. */
uint32_t cpu_host_quota(const char *root);

/** @device  a PCI address, with or without devargs. returns  its NUMA node, or CPU_ANY_NODE. */
int cpu_host_pci_node(const char *root, const char *device);
int cpu_host_interface_node(const char *root, const char *interface);

#endif
