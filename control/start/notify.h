#ifndef CONTROL_START_NOTIFY_H
#define CONTROL_START_NOTIFY_H

/**
 * Tells the service manager how the agent is, as units of Type=notify and WatchdogSec= want it
 * (sd_notify(3)). Messages are sent without waiting; one that cannot be sent now is sent later.
 *
 * context  the control thread.
 */

#include <uv.h>

struct notifier;

/**
 * Begin, and renew the watchdog if the unit has one.
 * @out     NULL when no service manager listens; everything below then does nothing.
 * returns  0 or a negative errno.
 */
int notifier_create(struct notifier **out, uv_loop_t *loop);

/** The agent serves: it has started, or ended a reload. */
void notifier_ready(struct notifier *notifier);
/** It reads its configuration again; notifier_ready() must follow. Ignored until it was ready. */
void notifier_reloading(struct notifier *notifier);
/** Another process is the unit's main one from now on; this one says no more. */
void notifier_hand_over(struct notifier *notifier, pid_t successor);
/** It is about to end. */
void notifier_stopping(struct notifier *notifier);

/** The loop's next turn frees it. */
void notifier_destroy(struct notifier *take_notifier);

#endif
