#ifndef LICTOR_REQUEST_FOLLOW_MODE_H
#define LICTOR_REQUEST_FOLLOW_MODE_H

/** The HTTP API of an agent with -follow, which is about that agent only. */

#include "control/api/request/context.h"

/** On such an agent, refuse what needs a cluster or is not for this peer. returns  true then. */
bool api_follow_refuses(const struct api *api, struct http_request *request);

/** GET /v1/agent/follow: how old its answers are. */
void api_agent_follow(struct http_request *request, void *app);

#endif
