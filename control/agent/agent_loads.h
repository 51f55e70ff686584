#ifndef CONTROL_AGENT_AGENT_LOADS_H
#define CONTROL_AGENT_AGENT_LOADS_H

/**
 * Connects the loads that heartbeats report with DNS and with other agents (cluster/loads). That
 * part is made when the first load is heard of.
 */

#include "control/agent/agent.h"
#include "control/local/event/events.h"
#include "control/state/acl/identity.h"
#include "control/wire/relay/relay_server.h"

/** Take the load of a local instance, as local_options.on_load. @arg  the agent. */
void agent_loads_set(void *arg, const char *service_id, uint8_t load);

/** Look at a user event. returns  whether it was the leader's announcement of loads. */
bool agent_loads_hear(struct agent *agent, const struct event *event);

// In the token of a LOADS call: between the secret that reports and the one that learns, if they
// differ.
#define AGENT_LOADS_SEPARATOR '\n'

/** Answer a LOADS call. Both identities are NULL for a caller with all rights. */
void agent_loads_serve(struct agent *agent, struct relay_incoming *take_incoming,
                       const uint8_t *bytes, size_t len, const struct acl_identity *reporter,
                       const struct acl_identity *reader);

/** Whether a token is the one with which servers pass loads to their leader. */
bool agent_loads_is_server_token(const struct agent *agent, const char *token);

#endif
