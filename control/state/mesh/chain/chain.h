#ifndef CONTROL_STATE_MESH_CHAIN_CHAIN_H
#define CONTROL_STATE_MESH_CHAIN_CHAIN_H

/**
 * Discovery chains: where traffic for a service goes, compiled from routers, splitters, resolvers
 * and defaults; and whether the entries agree with each other. Pure.
 */

#include "control/state/mesh/value.h"
#include "control/state/mesh/view.h"

/* Splitters or redirects behind each other, and splits of a chain once they are multiplied out. */
#define CHAIN_DEPTH_MAX  32
#define CHAIN_SPLITS_MAX 4096

struct chain_request {
        const char *service, *datacenter, *trust_domain;
        const json_t
            *overrides; /* OverrideMeshGateway, OverrideProtocol, OverrideConnectTimeout; or NULL */
};

extern const struct schema_field chain_schema[];

/** Compile a chain. returns  a new reference, or NULL with @error. */
json_t *chain_compile(struct mesh_view *view, const struct chain_request *request,
                      struct error *error);

/** Whether all entries still agree after one has been set or deleted in the view. */
bool chain_check_change(struct mesh_view *view, const char *kind, const char *name,
                        struct error *error);

#endif
