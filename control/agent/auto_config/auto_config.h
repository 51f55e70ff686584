#ifndef LICTOR_AUTO_CONFIG_H
#define LICTOR_AUTO_CONFIG_H

/**
 * auto_encrypt and auto_config: a client gets its certificate from the servers, and renews it. An
 * enrollment is a JSON object:
 *
 *   Leaf, Roots            leaf_create() and ConnectCA.Roots; absent where the mesh is off
 *   Authorities            the PEM of the servers' CA files
 *   VerifyServerHostname
 *   Settings               of auto_config, by dotted paths
 *
 * context  the control thread.
 */

#include "control/agent/task/task.h"

/** Whether this client has auto_config, rather than auto_encrypt. */
bool auto_config_configures(const struct config *config);

/** Whether this server issues certificates to agents. */
bool auto_config_is_offered(const struct config *config);

/** A task that asks one server after the other. Result: an enrollment, which has been saved. */
void auto_config_enroll(struct task *task);

/** The enrollment that auto_config has saved; waits for the disk. returns  NULL without one. */
json_t *auto_config_load(const struct config *config);

/** Give an enrollment's certificates to agent->tls. Failures are logged. */
void auto_config_apply(struct agent *agent, const json_t *enrollment);

/** From now on a client renews agent->enrollment, and a server trusts what it issues. */
void auto_config_maintain(struct agent *agent);

#endif
