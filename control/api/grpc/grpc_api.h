#ifndef CONTROL_API_GRPC_GRPC_API_H
#define CONTROL_API_GRPC_GRPC_API_H

/**
 * Consul's gRPC services on ports.grpc and ports.grpc_tls.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"

/**
 * Open the ports as agent->grpc_ports, before gossip announces them. A port that is open by
 * default and cannot be had is set to -1 in the configuration.
 * returns  0, or a negative errno and a line in @error; to be closed in any case.
 */
int grpc_ports_open(struct agent *agent, char *error, size_t error_size);

/** Close the ports and cancel their calls. NULL is allowed. */
void grpc_ports_close(struct grpc_ports *take_ports);

#endif
