#ifndef CONTROL_LOCAL_PROBES_PROBE_ROUTE_H
#define CONTROL_LOCAL_PROBES_PROBE_ROUTE_H

// Whether the data plane may probe a check's target, and which way. Pure.

#include "control/config/config.h"
#include "control/local/checks/checks.h"
#include "dataplane/port/network.h"
#include "dataplane/probe/probe_frame.h"

struct probe_route {
        struct probe_flow flow; // without its local port
        size_t port;            // in dataplane.ports
        struct net_address next_hop;
        uint16_t vlan;
        char interface[INTERFACE_NAME_SIZE]; // whose neighbour the next hop is
};

/**
 * Choose the network with the longest prefix around the target, or else the first with a gateway.
 * @error   on failure why not, and how to mend it.
 * returns  0 or -EINVAL.
 */
int probe_route_find(const struct config *config, const struct check_spec *spec,
                     struct probe_route *out, char *error, size_t error_size);

/** Order routes by target address and the way there; kinds and ports of flows do not count. */
int probe_route_compare(const struct probe_route *a, const struct probe_route *b);

#endif
