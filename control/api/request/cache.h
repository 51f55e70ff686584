#ifndef LICTOR_REQUEST_CACHE_H
#define LICTOR_REQUEST_CACHE_H

// Answers to reads, kept until what they show changes.

#include <stdbool.h>
#include <stddef.h>

struct api;
struct api_cache;
struct api_read;
struct http_answer;
struct http_request;
struct metric;
struct service_tally;

// Create api->cache. returns  0 or -ENOMEM.
int api_cache_create(struct api *api);
void api_cache_destroy(struct api_cache *take_cache);
// Keep the answer just given to a read if it may be kept and its like comes often. @size  its
// body's, about. @tally  copied, and added to with each recall; may be NULL.
void api_cache_keep(const struct api_read *read, size_t size, const struct service_tally *tally);
// http_server_config.recall
struct http_answer *api_cache_recall(void *app, const char *target, bool gzip);

// Add the headers of Consul's cache to the answer to a request with ?cached: a miss when the
// question is new, a hit from then on.
void api_reply_cached(const struct api *api, struct http_request *request);
// Add those headers for a known outcome, and count it.
void api_reply_cache_outcome(const struct api *api, struct http_request *request, bool hit);
// Report the counts as consul.cache.*.
void api_cache_report(const struct api *api, void (*add)(void *arg, const struct metric *metric),
                      void *arg);

#endif
