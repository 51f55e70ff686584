#ifndef CONTROL_AGENT_MESH_MESH_H
#define CONTROL_AGENT_MESH_MESH_H

/**
 * Calls of the mesh's methods (config entries, intentions, chains, virtual addresses) on any agent.
 * A server of the right datacenter runs them, and blocks or proposes as they need; every other
 * agent passes them on by Consul's RPC, to servers of either kind.
 *
 * context  the control thread.
 */

#include "control/agent/task/task.h"
#include "control/state/mesh/methods/methods.h"

struct dns_failover;

/**
 * Start a call with the rights of the arguments' Token.
 * @done    gets the sparse reply; see task_start().
 * returns  for task_cancel().
 */
struct task *mesh_call(struct agent *agent, const struct mesh_method *method, json_t *take_args,
                       task_done_fn done, void *arg);

/** Wait for a call within a task. @as_server  it needs no token, where this server runs it. */
void mesh_await(struct task *task, const struct mesh_method *method, json_t *take_args,
                bool as_server, task_step_fn next);

/** Begin the leader's periodic work: config_entries.bootstrap in the primary datacenter,
 * replication in others. They end with agent->connect. */
void mesh_start(struct agent *agent);

/** Keep the central defaults merged into this agent's proxies. mesh_start() calls it. */
void mesh_follow_defaults(struct agent *agent);

/** Check config_entries.bootstrap. returns  0 or -EINVAL. context  any thread. */
int mesh_check_config(const struct config *config, char *error, size_t error_size);

/** How DNS asks for a service's virtual address; the answer has it as Value. */
void mesh_dns(struct agent *agent, struct dns_failover *out);

#endif
