#ifndef CONTROL_STATE_MESH_CENTRAL_H
#define CONTROL_STATE_MESH_CENTRAL_H

/** Central configuration: what proxy-defaults and service-defaults add to a proxy. Pure. */

#include "control/state/mesh/view.h"

/** The arguments of ConfigEntry.ResolveServiceConfig for an instance; NULL unless it is a proxy or
 * gateway. */
json_t *central_request(const struct catalog_service *service);
/** The answer to them. */
json_t *central_resolve(struct mesh_view *view, const json_t *request);
/** A new record whose proxy has the answer's values where it has none of its own. */
struct service_record *central_apply(const struct service_record *record, const json_t *defaults);
/** All three steps. returns  a reference, to @record itself if there is nothing to merge. */
const struct service_record *central_merge(const struct store *store,
                                           const struct service_record *record);

/** The last index that changed any defaults. */
uint64_t central_index(const struct store *store);

#endif
