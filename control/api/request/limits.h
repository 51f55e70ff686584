#ifndef LICTOR_REQUEST_LIMITS_H
#define LICTOR_REQUEST_LIMITS_H

#include "control/api/request/context.h"

/** Count a request against a server's rpc_rate and request_limits. returns  false when refused. */
bool api_is_within_limits(struct api *api, struct http_request *request);

/** How long servers have to begin their answer: limits.rpc_client_timeout. returns  0: for ever. */
uint64_t api_call_timeout_ms(const struct api *api, const struct http_request *request);

#endif
