#ifndef LICTOR_API_RELAY_HTTP_H
#define LICTOR_API_RELAY_HTTP_H

/** Requests of the HTTP API that other agents pass on. */

#include <stddef.h>
#include <stdint.h>

struct api;
struct relay_incoming;

/** Answer a request. @bytes  a relay_request, borrowed until return. */
void api_relay_serve_http(struct api *api, struct relay_incoming *take_incoming,
                          const uint8_t *bytes, size_t len);

#endif
