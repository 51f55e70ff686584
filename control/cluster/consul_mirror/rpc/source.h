#ifndef LICTOR_CONSUL_MIRROR_RPC_SOURCE_H
#define LICTOR_CONSUL_MIRROR_RPC_SOURCE_H

/**
 * A client agent's copy of the catalog of Consul's servers. It is a mirror
 * (../mirror/README.md) that reads gRPC streams of each service and of their names from the leader,
 * and uses blocking calls for the rest and where a server has no such stream.
 *
 * context  the loop's thread.
 */

#include "control/cluster/consul_client/client.h"
#include "control/cluster/feed/feed_client.h"

struct replica;

struct replica_options {
        uv_loop_t *loop; /* borrowed, as all below */
        const struct log *log;
        struct upstream *upstream;
        struct tls_context *tls; /* for streams; NULL: plain text */
        struct store *store;     /* only the replica writes to it while the servers are Consul's */
        const char *(*token)(void *token_arg); /* what the catalog is read with; it may change */
        void *token_arg;
        void *arg;
        void (*synced)(void *arg); /* as follower_options has them */
        void (*lost)(void *arg);
};

/** replica_wake starts the copying. returns  NULL without memory. */
struct replica *replica_create(const struct replica_options *options);

/**
 * Stop, before the upstream is closed. The memory is freed in the loop's next turns. NULL is
 * allowed.
 */
void replica_destroy(struct replica *take_replica);

/** Ask a server now, unless a call is under way. */
void replica_wake(struct replica *replica);

/**
 * Wait until the copy shows all changes acknowledged before this call.
 * @done  called exactly once, perhaps before return.
 */
void replica_wait(struct replica *replica, follower_ready_fn done, void *arg);

/**
 * The state of the copy: index is that of Consul's servers, snapshots counts the answers applied.
 */
void replica_state(const struct replica *replica, struct follower_state *out);

#endif
