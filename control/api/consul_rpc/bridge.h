#ifndef LICTOR_API_CONSUL_RPC_BRIDGE_H
#define LICTOR_API_CONSUL_RPC_BRIDGE_H

/**
 * A subscription to a service in one of Consul's datacenters. Its events are made from blocking
 * calls, which share the connections of all other calls and need no rpc.enable_streaming there.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/cluster/subscribe/subscribe_codec.h"
#include "control/wire/grpc/grpc_call.h"

struct bridge;

struct bridge_subscriber {
        struct grpc_call *call; /* gets the events */
        /* Has to stop the bridge; never called before bridge_start() returns. */
        void (*failed)(void *arg, const struct error *error);
        void *arg;
};

/** @request  borrowed until it is stopped. returns  NULL without memory. */
struct bridge *bridge_start(const struct agent *agent, const struct subscribe_request *request,
                            const struct bridge_subscriber *subscriber);

/** NULL is allowed. */
void bridge_stop(struct bridge *take_bridge);

#endif
