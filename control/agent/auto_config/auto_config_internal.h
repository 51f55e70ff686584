#ifndef LICTOR_AUTO_CONFIG_INTERNAL_H
#define LICTOR_AUTO_CONFIG_INTERNAL_H

#include "control/agent/acl/resolver.h"
#include "control/agent/auto_config/auto_config.h"
#include "control/agent/connect/leaves.h"
#include "control/cluster/ca/ca_state.h"
#include "control/config/settings.h"

#define AUTO_CONFIG_LOG "agent.auto_config"

// Waits for AutoEncrypt.Sign or AutoConfig.InitialConfiguration at one "ip:port", over TLS without
// a certificate of this agent's.
void auto_config_call(struct task *task, const char *address, const json_t *args,
                      task_step_fn next);

// Waits for a certificate request for this agent, whose key becomes the variable Key.
void auto_config_request(struct task *task, task_step_fn next);

// Waits until the variable Enrollment is on disk, if it is one of auto_config, and returns it.
void auto_config_save(struct task *task, task_step_fn next);

// The addresses of the live servers in gossip: their server ports, or else their gossip ports.
json_t *auto_config_known_servers(const struct agent *agent, bool for_calls);

// A client's task without end. Its variable Enrollment may be absent at first.
void auto_config_renew(struct task *task);

#endif
