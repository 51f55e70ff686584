#ifndef CONTROL_API_FRONT_H
#define CONTROL_API_FRONT_H

/** The HTTP API of an agent with -follow, which is about that agent only. */

#include "control/api/context.h"

/** Refuse a request that needs a cluster, on such an agent. returns  whether it was refused. */
bool api_front_refuses(const struct api *api, struct http_request *request);

/** GET /v1/agent/follow: how old its answers are. */
void api_agent_follow(struct http_request *request, void *app);

#endif
