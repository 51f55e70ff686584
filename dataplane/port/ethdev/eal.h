#ifndef LICTOR_EAL_H
#define LICTOR_EAL_H

/**
 * DPDK's environment layer, which a process can have once. What it prints is kept from the
 * terminal; its warnings and errors wait for eal_take_line(). context  control thread.
 */

#include <sched.h>
#include <stdbool.h>
#include <stddef.h>

#include "dataplane/port/port_error.h"

#define EAL_DEVICE_MAX 144u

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

/**
 * As eal_start(), but EAL probes no cards other than these and those that the arguments allow.
 * @devices  devargs of all ports and members of bonds, at most EAL_DEVICE_MAX.
 */
int eal_start_for(const char *const arguments[], size_t count, const char *const devices[],
                  size_t device_count, const struct port_error *error);

/** Run the drivers' timers that are due; about once a second. */
void eal_run_timers(void);

/** As "DPDK 22.11.11". */
const char *eal_version(void);

/** Whether the driver librte_net_NAME is installed, as far as can be told. context  any thread. */
bool eal_has_driver(const char *name);

struct eal_line {
        char text[256];
        bool is_error; /* else a warning */
        unsigned lost; /* lines that found no room since the last one was taken */
};

/** Take the oldest line of DPDK's log. returns  false when there is none. */
bool eal_take_line(struct eal_line *out);

typedef void (*eal_line_writer)(void *arg, const struct eal_line *line);

/**
 * When DPDK ends the process, hand the waiting lines and its last words to @write, on whichever
 * thread that happens. NULL: they only go to the standard error.
 */
void eal_on_last_words(eal_line_writer write, void *arg);

/** Register the calling thread with EAL, for memory pool caches. returns 0 or negative errno. */
int eal_enter_thread(void);
void eal_leave_thread(void);

/** This thread's first complaint since eal_forget_error, without its line feed, or fallback. */
const char *eal_first_error(const char *fallback);
void eal_forget_error(void);

/**
 * As eal_start(), while another process serves the devices: none is probed until its port opens.
 * @iova_mode  "pa" or "va", as that process has chosen for them; "": EAL's choice.
 */
int eal_start_beside(const char *const arguments[], size_t count, const char *iova_mode,
                     const struct port_error *error);

#endif
