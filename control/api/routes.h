#ifndef CONTROL_API_ROUTES_H
#define CONTROL_API_ROUTES_H

#include "control/api/request/acl/permission.h"
#include "control/wire/http/http.h"

// By this path, servers ask those of other datacenters for the keys of their gossip pool.
#define API_KEYRING_REMOTE_PATH "/v1/internal/keyring"

// Columns of the table, which has their meanings in routes.c. The names have no prefix, so that an
// endpoint takes one line there.

enum api_rule {
        HERE = 1 << 0,
        HERE_IN_DC = 1 << 1,
        ANY_DC = 1 << 2,
        UNESCAPE = 1 << 3,
        AGENT = HERE | UNESCAPE,
        NS = 1 << 4,
        FRESH = 1 << 5,
        FRESH_LOCK = 1 << 6,
        COMMANDS = 1 << 7,
        WAN = 1 << 8,
        WAN_ALWAYS = 1 << 9,
        RENEWED = 1 << 10,
        HEALTH = 1 << 11,
};

enum api_body { BODY_SMALL, BODY_VALUE, BODY_TXN, BODY_ARCHIVE };

struct api;

struct api_route {
        unsigned methods; // of enum http_method
        const char *pattern;
        http_handler handler;
        enum api_permission permission;
        unsigned rules; // of enum api_rule
        enum api_body body;
        bool (*only_reads)(const struct api *api, const struct http_request *request);
        const char *cache_key[6]; // ends with NULL
};

extern const struct api_route api_routes[];
extern const size_t api_route_count;

// The endpoint that a request is for.
static inline const struct api_route *api_route_of(const struct http_request *request)
{
        return http_request_route(request)->more;
}

#endif
