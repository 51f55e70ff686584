#ifndef CONTROL_STATE_MESH_CHAIN_CHAIN_INTERNAL_H
#define CONTROL_STATE_MESH_CHAIN_CHAIN_INTERNAL_H

// What compile.c needs of resolve.c.

#include "control/state/mesh/chain/chain.h"

// Texts are borrowed from the request and the view.
struct target {
        const char *service, *subset, *space, *partition, *datacenter, *peer;
};

struct compiler {
        struct mesh_view *view;
        const struct chain_request *request;
        struct error *error;
        json_t *nodes, *targets;
        json_t *protocol;   // of all services so far
        json_t *customized; // the overrides that have made a difference
        size_t split_count;
};

// Notes that a service is part of the chain. returns  whether it has the chain's protocol.
bool chain_admit(struct compiler *c, const char *service);
// Adds the resolver's node for a target. returns  its key, a new reference; NULL with c->error.
json_t *chain_add_resolver(struct compiler *c, struct target target);

#endif
