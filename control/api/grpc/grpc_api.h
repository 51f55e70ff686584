#ifndef CONTROL_API_GRPC_GRPC_API_H
#define CONTROL_API_GRPC_GRPC_API_H

/**
 * Consul's gRPC services on ports.grpc and ports.grpc_tls, and those that its agents call on the
 * server port.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/wire/grpc/grpc_call.h"

#define GRPC_SERVICES_MAX 20u

/* Methods for a grpc_server, with room for one more. It must not move. */
struct grpc_services {
        struct grpc_method methods[GRPC_SERVICES_MAX];
        struct grpc_binding {
                struct agent *agent;
                const struct grpc_endpoint *endpoint;
        } bindings[GRPC_SERVICES_MAX];
        size_t count;
};

/** List the methods of an agent's server port, or else those of its gRPC ports. */
void grpc_services_init(struct grpc_services *services, struct agent *agent, bool server_port);

/**
 * Open the ports as agent->grpc_ports, before gossip announces them. A port that is open by
 * default and cannot be had is set to -1 in the configuration.
 * returns  0, or a negative errno and a line in @error; to be closed in any case.
 */
int grpc_ports_open(struct agent *agent, char *error, size_t error_size);

/** Apply the block `limits`. NULL is allowed. */
void grpc_ports_set_limits(struct grpc_ports *ports);

/** Close the ports and cancel their calls. NULL is allowed. */
void grpc_ports_close(struct grpc_ports *take_ports);

#endif
