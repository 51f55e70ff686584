#ifndef CONTROL_AGENT_CONSUL_SERVERS_H
#define CONTROL_AGENT_CONSUL_SERVERS_H

/**
 * A client agent among Consul's own servers. Gossip tells whether the servers are Consul's or
 * Lictor's; while they are Consul's, the catalog is copied and this agent's services are registered
 * by Consul's RPC (control/cluster/consul_client).
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/wire/relay/relay.h"

struct consul_servers;
struct feed_client_options;
struct feed_client_state;
struct member_info;

/**
 * Begin, after the store and gossip.
 * @calls      options of the relay to the servers.
 * @following  options of the catalog's copy.
 * returns     NULL without memory.
 */
struct consul_servers *consul_servers_create(struct agent *agent, const struct relay_options *calls,
                                             const struct feed_client_options *following);

/** End all calls. The memory is freed in the loop's next turns. NULL is allowed. */
void consul_servers_destroy(struct consul_servers *take_servers);

/** Whether a server is Consul's, or treated as such by the configuration. */
bool consul_servers_owns(const struct agent *agent, const struct member_info *info);

/**
 * Find out whether the servers are Consul's, after members changed. returns  how many are alive.
 */
size_t consul_servers_look(struct consul_servers *servers);

/** Whether the servers are Consul's now; false for NULL. */
bool consul_servers_in_use(const struct consul_servers *servers);

/** Whether the servers, of either kind, were last seen to enforce ACLs; false for NULL. */
bool consul_servers_have_acls(const struct consul_servers *servers);

/** The calls to Consul's servers. */
struct consul_client *consul_servers_client(struct consul_servers *servers);

/** A proposer that sends commands to whichever servers there are. */
struct log_proposer *consul_servers_proposer(struct consul_servers *servers);

/** The catalog that this agent's services are compared with, whichever servers there are. */
struct local_catalog *consul_servers_catalog(struct consul_servers *servers);

/** As feed_client_wait and feed_client_state, for the copy of Consul's catalog. */
void consul_servers_wait(struct consul_servers *servers, local_catalog_ready_fn done, void *arg);
void consul_servers_state(const struct consul_servers *servers, struct feed_client_state *out);

#endif
