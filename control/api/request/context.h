#ifndef LICTOR_REQUEST_CONTEXT_H
#define LICTOR_REQUEST_CONTEXT_H

#include <jansson.h>

#include "control/agent/agent.h"
#include "control/api/request/render.h"
#include "control/base/bytes/arena.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/base/bytes/rate_limit.h"
#include "control/wire/http/http.h"

struct api_cache;
struct api_request_times;
struct read_kind;

// The HTTP API of an agent: what every handler gets as @app.
struct api {
        struct agent *agent;
        struct http_server *http;
        struct http_header *headers; // of every answer; strings of the first configuration
        const char **blocked;
        struct http_route *routes;      // of api_routes, with configured paths and limits
        const struct read_kind **reads; // the first entry of api/reads/ for each of api_routes
        char *spool_dir;
        json_t *header_strings;
        json_t *blocked_strings;
        struct api_view view; // of the store as it is
        struct arena texts;   // of that
        struct shared_answers *shared;
        struct byte_buffer key; // of the question that is being looked up there
        struct api_cache *cache;
        struct api_lictor *lictor;
        struct api_request_times *times;
        uint64_t random; // for the jitter of waits
        struct log_limit handshake_complaints;
        struct rate_limit own_calls; // limits.rpc_rate on a server; a client's is in its relay
};

#endif
