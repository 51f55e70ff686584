#ifndef CONTROL_STATE_MESH_TOPOLOGY_H
#define CONTROL_STATE_MESH_TOPOLOGY_H

// The services that one service calls and is called by, from the upstreams of proxies and, for
// transparent proxies and native services, from intentions. Pure.

#include "control/state/mesh/view.h"

struct topology_request {
        const char *service, *datacenter;
        bool allows_by_default;
};

/**
 * returns  a new object: Protocol, TransparentProxy, and Upstreams and Downstreams, which map names
 *          to their Source and Intention.
 */
json_t *topology_of(const struct store *store, const struct topology_request *request);

#endif
