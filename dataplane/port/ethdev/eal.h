#ifndef LICTOR_EAL_H
#define LICTOR_EAL_H

/**
 * DPDK's environment layer, which a process can have once. What it prints is kept from the
 * terminal; what it first complains of goes into our own error lines. context  control thread.
 */

#include <sched.h>
#include <stddef.h>

#include "dataplane/port/port_error.h"

/** returns  NULL, or in a build without DPDK constant text that says so. context  any thread. */
const char *eal_why_absent(void);

/** "pa" or "va", as EAL has chosen. */
const char *eal_iova_mode(void);

/**
 * Initialise EAL unless it is up already.
 * @arguments  the operator's; what they leave open is set so that several programs can share the
 *             machine: --in-memory, and one lcore that floats over this thread's CPUs.
 */
int eal_start(const char *const arguments[], size_t count, const struct port_error *error);

/** Register the calling thread with EAL, for memory pool caches. returns 0 or negative errno. */
int eal_enter_thread(void);
void eal_leave_thread(void);

/** The first complaint since eal_forget_error, without its line feed, or fallback. */
const char *eal_first_error(const char *fallback);
void eal_forget_error(void);

/**
 * As eal_start(), while another process serves the devices: none is probed until its port opens.
 * @iova_mode  "pa" or "va", as that process has chosen for them; "": EAL's choice.
 */
int eal_start_beside(const char *const arguments[], size_t count, const char *iova_mode,
                     const struct port_error *error);

#endif
