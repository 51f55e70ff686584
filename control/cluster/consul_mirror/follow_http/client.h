#ifndef LICTOR_CONSUL_MIRROR_HTTP_CLIENT_H
#define LICTOR_CONSUL_MIRROR_HTTP_CLIENT_H

/**
 * Reads from a Consul's HTTP API, over connections that are kept. Redirects are not followed, so
 * that the token goes nowhere else.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/cluster/consul_mirror/source.h"
#include "control/config/blocks/follow.h"

/* Requests on one HTTP/2 connection. libcurl visits them all whenever one is answered. */
#define CONSUL_HTTP_STREAMS 32u

struct hosts;
struct consul_http;
struct consul_get;

struct consul_reply {
        long status;       /* 0: there was no answer */
        const char *error; /* NULL for status 200 with JSON */
        json_t *body;      /* borrowed until return; NULL with an error */
        bool has_index, known_leader;
        bool is_multiplexed; /* it came over HTTP/2 */
        uint64_t index, last_contact_ms;
};

/** Called once unless the request is cancelled, never before consul_get_start returns. */
typedef void (*consul_reply_fn)(void *arg, const struct consul_reply *reply);

/** @settings  borrowed, and read for each request. returns  NULL without memory. */
struct consul_http *consul_http_create(uv_loop_t *loop, struct hosts *hosts,
                                       const struct config_follow *settings);

/** Free it when no request is running. NULL is allowed. */
void consul_http_destroy(struct consul_http *take_http);

/** Send a request. @format  of the path and query. returns  NULL without memory. */
struct consul_get *consul_get_start(struct consul_http *http, uint64_t timeout_ms,
                                    consul_reply_fn done, void *arg, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/** Cancel a request; done is not called. NULL is allowed. */
void consul_get_cancel(struct consul_get *take_get);

/* One datacenter's catalog. */
struct http_source {
        struct consul_http *http;
        char datacenter[64]; /* needs no escapes */
};

/** The source for a mirror. @source  borrowed. */
struct mirror_source http_source_of(struct http_source *source);

#endif
