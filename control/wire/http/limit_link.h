#ifndef CONTROL_WIRE_HTTP_LIMIT_LINK_H
#define CONTROL_WIRE_HTTP_LIMIT_LINK_H

// Links in the answers to bodies that are too large.

struct http_route;
struct http_server;

// returns  the address that documents a route's body_limit, or NULL.
typedef const char *http_limit_link_fn(const struct http_route *route);

// Without a link, the answer points to the configuration in general.
void http_server_set_limit_link(struct http_server *server, http_limit_link_fn *link);

#endif
