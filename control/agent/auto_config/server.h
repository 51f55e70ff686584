#ifndef LICTOR_AUTO_CONFIG_SERVER_H
#define LICTOR_AUTO_CONFIG_SERVER_H

/**
 * A server's side of auto_config: who is admitted, and which settings a client gets.
 *
 * context  the control thread; auto_config_check() any.
 */

#include "control/agent/task/task.h"

/** Validate auto_config.authorization.static. returns  0, or -EINVAL and a line in @error. */
int auto_config_check(const struct config *config, char *error, size_t error_size);

/** A task that fails unless the variable JWT introduces Node, Segment and Partition. */
void auto_config_verify(struct task *task);

/** A task whose result is the Settings for Node, with a new token if ACLs are on. */
void auto_config_settings(struct task *task);

#endif
