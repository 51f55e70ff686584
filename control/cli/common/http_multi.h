#ifndef LICTOR_COMMON_HTTP_MULTI_H
#define LICTOR_COMMON_HTTP_MULTI_H

/** Requests under way at the same time, waited for together with descriptors. */

#include <stdbool.h>

#include "control/cli/common/client.h"

struct http_multi;
struct cli_request;

/* One request; the caller's storage, zeroed before its first use. */
struct pending {
        bool done;                 /* result, reply and error hold */
        int result;                /* as client_send() */
        struct client_reply reply; /* of a result of 0; released by http_multi_forget() */
        char error[512];
        struct cli_request *exchange; /* while under way */
};

/** returns  NULL without memory. */
struct http_multi *http_multi_create(void);
/** No request may be under way. */
void http_multi_destroy(struct http_multi *take_http_multi);

/**
 * Begin a request. One that fails at once is done, with that result.
 * @call     its body is borrowed until the request is done or forgotten.
 * @pending  stays where it is until then.
 */
void http_multi_begin(struct http_multi *http_multi, const struct client_options *options,
                      const struct client_call *call, struct pending *pending);

/** Give a request up, or release its reply; nothing to do is fine. */
void http_multi_forget(struct http_multi *http_multi, struct pending *pending);

/**
 * Let requests go on until one is done, a descriptor is readable or time is up.
 * @fds      descriptors to watch; negative ones are left out.
 * @readable set for each of them.
 */
void http_multi_poll(struct http_multi *http_multi, const int fds[], bool readable[],
                     unsigned count, int timeout_ms);

#define HTTP_MULTI_FDS_MAX 4

#endif
