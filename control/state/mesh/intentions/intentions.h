#ifndef CONTROL_STATE_MESH_INTENTIONS_INTENTIONS_H
#define CONTROL_STATE_MESH_INTENTIONS_INTENTIONS_H

/**
 * Intentions: the sources of service-intentions entries, each seen together with its destination.
 * All are returned as new references, lists with the highest precedence first. Pure.
 */

#include "control/state/mesh/value.h"
#include "control/state/mesh/view.h"

extern const struct schema_field intention_schema[];

/** All intentions; those that apply to a service as their source or their destination. */
json_t *intention_list(struct mesh_view *view);
json_t *intention_match(struct mesh_view *view, bool by_source, const char *service);

/** The one with these very names, or with an ID of the older API; NULL without one. */
json_t *intention_of_names(struct mesh_view *view, const char *peer, const char *source,
                           const char *destination);
json_t *intention_of_id(struct mesh_view *view, const char *id);

/** The one that applies to a connection; NULL without one. */
json_t *intention_between(struct mesh_view *view, const char *source, const char *destination);

/** Whether a connection is allowed. An intention with permissions for requests does not allow it.
 */
bool intention_decide(struct mesh_view *view, const char *source, const char *destination,
                      bool by_default);

/* Tells which members a name is stored in. */
enum intention_side {
        INTENTION_SOURCE,
        INTENTION_PEERED_SOURCE,
        INTENTION_DESTINATION,
        INTENTION_MATCHED,
};

/** Parse "[[partition/]namespace/]name" or "peer:peer/[namespace/]name". returns  the fault, or
 * NULL. */
const char *intention_parse_name(const char *text, enum intention_side side, json_t *out);

#endif
