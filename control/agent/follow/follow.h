#ifndef LICTOR_FOLLOW_H
#define LICTOR_FOLLOW_H

/**
 * An agent with -follow: answers DNS for a Consul that it reads by the HTTP API alone. It has no
 * gossip and no servers. README.md beside this file is its manual.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/cluster/consul_mirror/mirror.h"

struct front;
struct dns_elsewhere;
struct dns_failover;

/** Begin, after the publisher. returns  NULL without memory. */
struct front *front_create(struct agent *agent);

/** End, after the resolver. The memory is freed in the loop's next turns. NULL is allowed. */
void front_destroy(struct front *take_front);

/**
 * After any agent's reload: lay the new settings over Consul's, and use the new token.
 * returns  0, or a negative errno with @error.
 */
int front_configure(struct agent *agent, char *error, size_t error_size);

/** A proposer that discards commands: this agent's own node is in no catalog. */
struct log_proposer *front_proposer(struct front *front);

/** How DNS answers for other datacenters, and for queries that select nothing in the copy. */
void front_dns(struct front *front, struct dns_elsewhere *elsewhere, struct dns_failover *failover);

/** How DNS finds the virtual addresses of services. */
void front_virtual_ips(struct front *front, struct dns_failover *out);

/** As follower_wait. */
void front_wait(struct front *front, follower_ready_fn done, void *arg);

struct front_state {
        const char *datacenter; /* borrowed */
        bool is_answering;      /* the copy is complete and not too old */
        struct follower_state copy;
        struct mirror_stats stats;
        size_t nodes, instances;
};

#define FRONT_STATES_MAX (1 + CONFIG_FOLLOW_DATACENTERS_MAX)

/** The state of each copy, this datacenter's first. returns  how many; at least 1. */
size_t front_states(const struct front *front, struct front_state out[FRONT_STATES_MAX]);

/** As follower_state, for this datacenter. */
void front_copy_state(const struct front *front, struct follower_state *out);

#endif
