#ifndef LICTOR_INTERFACE_MONITOR_H
#define LICTOR_INTERFACE_MONITOR_H

/** A thread that sleeps until the kernel's interfaces or their addresses change. */

#include <ifaddrs.h>

struct interface_monitor;

/** returns  0, or a negative errno to be called again in a second. context  the monitor's thread.
 */
typedef int interface_monitor_fn(void *context, const struct ifaddrs *list);

/** Call on_change once at first and after every change. returns  0 or a negative errno. */
int interface_monitor_start(interface_monitor_fn *on_change, void *context,
                            struct interface_monitor **out);

/** Waits for a call that is under way. NULL does nothing. */
void interface_monitor_stop(struct interface_monitor *take_monitor);

#endif
