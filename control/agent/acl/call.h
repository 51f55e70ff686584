#ifndef LICTOR_AGENT_ACL_CALL_H
#define LICTOR_AGENT_ACL_CALL_H

/**
 * Calls of the methods ACL.* (state/acl/methods/request.h) on any agent. HTTP, RPC, gRPC,
 * the cache and replication all go through here; agent/call.h runs them.
 *
 * context  the control thread.
 */

#include "control/agent/task/task.h"

struct acl_method;

/**
 * Start a call.
 * @method     by acl_method_find(), or one of the servers' own.
 * @take_args  such as {"Datacenter", "Token", "Auth": {"AuthMethod", "BearerToken", "Meta"}}.
 * returns     for task_cancel(); a cancelled change may still be applied. See task_start().
 */
struct task *acl_call(struct agent *agent, const struct acl_method *method, json_t *take_args,
                      task_done_fn done, void *arg);

/** Wait for a call within a task. */
void acl_await(struct task *task, const struct acl_method *method, json_t *take_args,
               task_step_fn next);

#endif
