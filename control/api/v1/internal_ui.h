#ifndef LICTOR_API_V1_INTERNAL_UI_H
#define LICTOR_API_V1_INTERNAL_UI_H

// The shapes of /v1/internal/ui, shared by the handlers and by both ends of Consul's RPC.

#include <jansson.h>

#include "control/api/request/read.h"

struct ui_services {
        const struct store *store;
        struct selection *found; // whose read's token and filter select instances; NULL: all count
        const json_t *edges;     // one side of a topology, whose services alone are listed; or NULL
        const char *peer;        // that exported them; "" for local ones
};

// Write a summary of each service into an open array.
void ui_write_summaries(const struct ui_services *services, struct json_writer *w);

// The members of Internal.ServiceTopology's answer for upstreams, and for downstreams.
struct ui_side {
        const char *instances, *sources, *decisions;
};

#define UI_SIDE_COUNT 2u
extern const struct ui_side ui_sides[UI_SIDE_COUNT];

#endif
