#ifndef LICTOR_AGENT_RPC_CLIENT_H
#define LICTOR_AGENT_RPC_CLIENT_H

/**
 * An agent's calls to other servers, which api/relay/serve.h answers there.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/cluster/consul_client/client.h"
#include "control/wire/relay/relay.h"

struct acl_hold;

/**
 * Make agent->relay, and a client's agent->proposer with agent->copies and
 * agent->consul_servers, or with agent->front. returns  0 or a negative errno.
 */
int rpc_client_start(struct agent *agent);
/** End them. Their memory is freed in the loop's next turns. */
void rpc_client_stop(struct agent *agent);

/**
 * Call a method of Consul's RPC at servers of either kind: a client asks its own, which pass the
 * call on by the "Datacenter" of its arguments; a server asks those of @datacenter.
 * returns  as consul_client_start().
 */
struct consul_client_call *rpc_client_call(const struct agent *agent, const char *datacenter,
                                           const struct consul_client_question *question);

/** Likewise with a query, which names the datacenter, for arguments. */
struct consul_client_call *rpc_client_read(const struct agent *agent,
                                           const struct consul_query *query,
                                           const struct consul_client_question *question);

/** Likewise with a JSON object, which gets "Datacenter" and "Token". NULL is a lack of memory. */
struct consul_client_call *rpc_client_call_json(const struct agent *agent, const char *datacenter,
                                                const char *secret, json_t *take_args,
                                                const struct consul_client_question *question);

/** Wait until the store shows all changes acknowledged before this call. @arg  the agent. */
void rpc_client_wait(void *arg, local_catalog_ready_fn done, void *done_arg);

/** A copy of a Consul's catalog is complete: a name that it lacks does not exist. */
void rpc_client_on_copied(struct agent *agent);

struct feed_client_state;
struct relay_stats;

/**
 * On a client: the state of its copy of the catalog, and the counters of its calls to the servers.
 */
void rpc_client_copy_state(const struct agent *agent, struct feed_client_state *out);
void rpc_client_call_stats(const struct agent *agent, struct relay_stats *out);

/** On a client: members came, changed or went. returns  how many are alive now. */
size_t rpc_client_members_changed(struct agent *agent);
/** On a client: apply the configured limits of calls. */
void rpc_client_set_limit(struct agent *agent);

/** How DNS asks other datacenters for names. */
struct dns_elsewhere;
void dns_via_relay(struct agent *agent, struct dns_elsewhere *out);

struct relay_incoming;
/** Answer another agent's DNS call. @http_client  NULL with ACLs off. */
void dns_via_relay_serve(struct agent *agent, struct relay_incoming *take_incoming,
                         const uint8_t *bytes, size_t len, const struct acl_hold *http_client);

/** List Lictor's servers of a datacenter, as relay_options.servers. @arg  the agent. */
void rpc_client_tell_servers(void *arg, const char *datacenter, relay_server_fn tell,
                             void *tell_arg);

/** Likewise Consul's. */
void rpc_client_tell_consul_servers(void *arg, const char *datacenter, relay_server_fn tell,
                                    void *tell_arg);

#endif
