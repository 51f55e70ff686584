#ifndef CONTROL_AGENT_CONNECT_CONNECT_H
#define CONTROL_AGENT_CONNECT_CONNECT_H

/**
 * The agent's part in the service mesh: the certificate authority on servers, and the roots, leaves
 * and intentions that every agent keeps current for its services.
 *
 * context  the control thread.
 */

#include "control/agent/task/task.h"
#include "control/cluster/consul_client/client.h"

/* How a server calls its own methods: consul_service_call(), which is a layer above. */
typedef void (*connect_serve_fn)(struct agent *agent, const struct consul_client_question *question,
                                 void **call);

/**
 * Make agent->connect, and begin its background work.
 * @serve   NULL: only tasks are wanted, before the agent has started.
 * @cancel  ends a call of @serve.
 * returns  0 or -ENOMEM.
 */
int connect_create(struct agent *agent, connect_serve_fn serve, void (*cancel)(void *take_call));

/** Wait for a method of the CA in the Datacenter of the arguments, on any kind of agent. */
void connect_call(struct task *task, const char *method, json_t *take_args, task_step_fn next);

/** Free agent->connect, after task_cancel_all(). NULL is allowed. */
void connect_destroy(struct connect *take_connect);

#endif
