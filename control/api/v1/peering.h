#ifndef LICTOR_API_V1_PEERING_H
#define LICTOR_API_V1_PEERING_H

// The bodies of /v1/peering, and their form as messages of Consul's PeeringService.

#include <jansson.h>

#include "control/base/protobuf/protobuf.h"

struct http_request;

// The body of /v1/peering/token or /establish; NULL when the request has been refused.
json_t *api_peering_body(struct http_request *request, bool establishes);

// Append such a body as a GenerateTokenRequest or an EstablishRequest.
void peering_request_put(struct byte_buffer *b, const json_t *body, bool establishes);

// The peerings of a PeeringListResponse or PeeringReadResponse, as a new array.
json_t *peering_list_get(const uint8_t *bytes, size_t len);

#endif
