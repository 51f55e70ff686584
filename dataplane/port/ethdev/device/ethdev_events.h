#ifndef LICTOR_ETHDEV_EVENTS_H
#define LICTOR_ETHDEV_EVENTS_H

/** Resets, removals and recoveries, as drivers and the kernel report them, by DPDK's port ID. */

#include "dataplane/port/ethdev/ethdev_status.h"

/** Forget a device's events so far, and take note of further ones. returns 0 or a negative errno.
 */
int ethdev_events_watch(uint16_t id);

/** The gravest fault since ethdev_events_watch. */
enum ethdev_fault ethdev_events_fault(uint16_t id);

/** Whether its driver is repairing it. No control function may be called meanwhile. */
bool ethdev_events_is_recovering(uint16_t id);

/** Whether it has been repaired since the last call, which has cost it its filters. */
bool ethdev_events_take_recovery(uint16_t id);

#endif
