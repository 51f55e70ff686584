#ifndef LICTOR_CONSUL_MIRROR_RPC_SOURCE_H
#define LICTOR_CONSUL_MIRROR_RPC_SOURCE_H

/**
 * A client agent's copy of the catalog of Consul's servers. It is a mirror
 * (../mirror.h) that reads gRPC streams of each service and of their names from the leader,
 * and uses blocking calls for the rest and where a server has no such stream.
 *
 * context  the loop's thread.
 */

#include "control/cluster/consul_client/client.h"
#include "control/cluster/feed/feed_client.h"

struct rpc_source;

struct rpc_source_options {
        uv_loop_t *loop; /* borrowed, as all below */
        const struct log *log;
        struct consul_client *client;
        struct tls_context *tls; /* for streams; NULL: plain text */
        struct store *store;     /* only the replica writes to it while the servers are Consul's */
        const char *(*token)(void *token_arg); /* what the catalog is read with; it may change */
        void *token_arg;
        void *arg;
        void (*synced)(void *arg); /* as feed_client_options has them */
        void (*lost)(void *arg);
};

/** rpc_source_wake starts the copying. returns  NULL without memory. */
struct rpc_source *rpc_source_create(const struct rpc_source_options *options);

/**
 * Stop, before the consul_client is closed. The memory is freed in the loop's next turns. NULL is
 * allowed.
 */
void rpc_source_destroy(struct rpc_source *take_rpc_source);

/** Ask a server now, unless a call is under way. */
void rpc_source_wake(struct rpc_source *rpc_source);

/**
 * Wait until the copy shows all changes acknowledged before this call.
 * @done  called exactly once, perhaps before return.
 */
void rpc_source_wait(struct rpc_source *rpc_source, feed_client_ready_fn done, void *arg);

/**
 * The state of the copy: index is that of Consul's servers, snapshots counts the answers applied.
 */
void rpc_source_state(const struct rpc_source *rpc_source, struct feed_client_state *out);

#endif
