#ifndef LICTOR_CPU_TEXT_H
#define LICTOR_CPU_TEXT_H

/** The kernel's text formats for CPU lists and cgroups. Pure. */

#include <stddef.h>

#include "dataplane/cpus/cpu_plan.h"

/** Read "0-3,8"; numbers from CPU_MAX on are left out. returns  false if empty or malformed. */
bool cpu_list_parse(const char *text, struct cpu_mask *out);

/** Write the same form, cut to fit. @size  at least 1. returns  out. */
const char *cpu_list_format(const struct cpu_mask *mask, char *out, size_t size);

/** Read "QUOTA PERIOD". returns  thousandths of a CPU, rounded up; 0 for "max", "-1" or garbage. */
uint32_t cpu_quota_parse(const char *text);

/**
 * Find a cgroup in the text of /proc/self/cgroup.
 * @controller  of cgroup v1, or "" for the hierarchy of v2.
 * returns      false when it is not there or does not fit.
 */
bool cpu_cgroup_find(const char *text, const char *controller, char *path, size_t size);

#endif
