#ifndef LICTOR_REQUEST_ACL_LOCAL_STATE_H
#define LICTOR_REQUEST_ACL_LOCAL_STATE_H

// The rights to change this agent's services and checks. Each function returns false when it has
// refused the request. Unknown IDs pass: the local state refuses them.

#include <jansson.h>

#include "control/api/request/acl/require.h"

/** @id  of a service; "" for the node. */
bool api_may_change_service(const struct api *api, struct http_request *request, const char *id);
/** A check needs the right for its service, or without one for the node. */
bool api_may_change_check(const struct api *api, struct http_request *request, const char *id);
/** A registration also needs the rights for what it replaces. */
bool api_may_register_service(const struct api *api, struct http_request *request,
                              const json_t *definition);
bool api_may_register_check(const struct api *api, struct http_request *request,
                            const json_t *definition);

#endif
