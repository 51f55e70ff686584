#ifndef CONTROL_AGENT_CONNECT_CONNECT_H
#define CONTROL_AGENT_CONNECT_CONNECT_H

/**
 * The agent's part in the service mesh: the certificate authority on servers, and the roots, leaves
 * and intentions that every agent keeps current for its services.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/cluster/consul_client/client.h"

#define CONNECT_DISABLED_TEXT "Connect must be enabled in order to use this endpoint"
#define CONNECT_LIMITED_TEXT  "Rate limit reached, try again later"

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

/** End agent->connect, after the API and before the relay. The loop's next turns free it. */
void connect_destroy(struct connect *take_connect);

#endif
