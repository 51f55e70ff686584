#ifndef LICTOR_REQUEST_LOG_H
#define LICTOR_REQUEST_LOG_H

// Each answered request: a line in the log, and its time among those of its endpoint.

#include <stddef.h>

#include "control/api/api.h"
#include "control/wire/http/http.h"

struct api_request_times;

// NULL without memory. NULL may be destroyed.
struct api_request_times *api_request_times_create(void);
void api_request_times_destroy(struct api_request_times *take_times);

// http_server_config.answered, with the API as @app. Tokens in the URL are not logged.
void api_answered(void *app, const struct http_request *request,
                  const struct http_outcome *outcome);

// Copy a request target without the secrets in it: values of "token", and what older paths of ACLs
// end in. @size  not 0; what does not fit is cut off.
void api_hide_secrets(const char *target, char *out, size_t size);

struct api;

// Log a token in the URL, and a body in a GET.
void api_warn_of_habits(const struct api *api, const struct http_request *request);

// Reads of the store, by HTTP and by Consul's RPC.
struct api_query_counts {
        uint64_t begun;
        uint64_t blocking; // now
        struct service_counts *services;
};

// Borrowed, for those who count and those who report.
struct api_query_counts *api_query_counts(const struct api *api);

#endif
