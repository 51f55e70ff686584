#ifndef LICTOR_REQUEST_DISPATCH_H
#define LICTOR_REQUEST_DISPATCH_H

// The way of a request to its handler, and how fresh the state is that it reads.

#include <stdbool.h>
#include <stdint.h>

struct api;
struct http_request;
struct http_route;

// http_server_config.dispatch: calls the handler when the state is as fresh as the request asks.
void api_dispatch(struct http_request *request, const struct http_route *route, void *app);
// http_server_config.unknown_path.
void api_refuse_path(struct http_request *request, void *app);
// Whether a read without ?stale and ?consistent would not have to wait now.
bool api_reads_at_once(const struct api *api);
// How fresh the state is, and the two headers that say so.
void api_contact(const struct api *api, struct http_request *request, bool *known_leader,
                 uint64_t *last_contact_ms);
void api_reply_contact(const struct api *api, struct http_request *request);

#endif
