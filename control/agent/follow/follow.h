#ifndef LICTOR_FOLLOW_H
#define LICTOR_FOLLOW_H

/**
 * An agent with -follow: answers DNS for a Consul that it reads by the HTTP API alone. It has no
 * gossip and no servers. docs/consul.md is its manual.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/cluster/consul_mirror/mirror.h"

struct follow;
struct dns_elsewhere;
struct dns_failover;

/** Begin, after the publisher. returns  NULL without memory. */
struct follow *follow_create(struct agent *agent);

/** End, after the resolver. The memory is freed in the loop's next turns. NULL is allowed. */
void follow_destroy(struct follow *take_follow);

/**
 * After any agent's reload: lay the new settings over Consul's, and use the new token.
 * returns  0, or a negative errno with @error.
 */
int follow_configure(struct agent *agent, char *error, size_t error_size);

/** A proposer that discards commands: this agent's own node is in no catalog. */
struct log_proposer *follow_proposer(struct follow *follow);

/** How DNS answers for other datacenters, and for queries that select nothing in the copy. */
void follow_dns(struct follow *follow, struct dns_elsewhere *elsewhere,
                struct dns_failover *failover);

/** How DNS finds the virtual addresses of services. */
void follow_virtual_ips(struct follow *follow, struct dns_failover *out);

/** As feed_client_wait. */
void follow_wait(struct follow *follow, feed_client_ready_fn done, void *arg);

struct follow_state {
        const char *datacenter; /* borrowed */
        bool is_answering;      /* the copy is complete and not too old */
        struct feed_client_state copy;
        struct mirror_stats stats;
        size_t nodes, instances;
};

#define FOLLOW_STATES_MAX (1 + CONFIG_FOLLOW_DATACENTERS_MAX)

/** The state of each copy, this datacenter's first. returns  how many; at least 1. */
size_t follow_states(const struct follow *follow, struct follow_state out[FOLLOW_STATES_MAX]);

/** As feed_client_state, for this datacenter. */
void follow_copy_state(const struct follow *follow, struct feed_client_state *out);

#endif
