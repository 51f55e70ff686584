#ifndef LICTOR_AUTO_CONFIG_SERVER_H
#define LICTOR_AUTO_CONFIG_SERVER_H

/**
 * A server's side of auto_config: who is admitted, and which settings a client gets.
 *
 * context  the control thread; introduction_check() any.
 */

#include "control/agent/connect/task.h"

/** Validate auto_config.authorization.static. returns  0, or -EINVAL and a line in @error. */
int introduction_check(const struct config *config, char *error, size_t error_size);

/** A task that fails unless the variable JWT introduces Node, Segment and Partition. */
void introduction_verify(struct task *task);

/** A task whose result is the Settings for Node, with a new token if ACLs are on. */
void introduction_settings(struct task *task);

#endif
