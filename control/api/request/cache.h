#ifndef LICTOR_REQUEST_CACHE_H
#define LICTOR_REQUEST_CACHE_H

// The headers and counters of Consul's cache, whose place the agent's own store takes.

#include <stdbool.h>
#include <stddef.h>

struct api;
struct api_cache;
struct http_request;
struct metric;

// Create api->cache. returns  0 or -ENOMEM.
int api_cache_create(struct api *api);
void api_cache_destroy(struct api_cache *take_cache);

// Add the headers of Consul's cache to the answer to a request with ?cached: a miss when the
// question is new, a hit from then on.
void api_reply_cached(const struct api *api, struct http_request *request);
// Add those headers for a known outcome, and count it.
void api_reply_cache_outcome(const struct api *api, struct http_request *request, bool hit);
// Report the counts as consul.cache.*.
void api_cache_report(const struct api *api, void (*add)(void *arg, const struct metric *metric),
                      void *arg);

#endif
