#ifndef CONTROL_LOCAL_WATCH_WATCHES_H
#define CONTROL_LOCAL_WATCH_WATCHES_H

/**
 * The agent's `watches`: each repeats a query to the agent's API and runs its handler after a
 * change, one run at a time.
 *
 * context  the loop's thread.
 */

#include <jansson.h>
#include <stddef.h>
#include <uv.h>

#include "control/base/log/log.h"
#include "control/wire/http_client/client.h"

struct watches;

struct watches_options {
        uv_loop_t *loop; /* borrowed for their life, like all here */
        const struct log *log;
        struct http_client *http_client;
        const struct http_target *own; /* NULL: the agent has no HTTP API */
};

/** Begin without watches. returns  0 or -ENOMEM. */
int watches_create(const struct watches_options *options, struct watches **out);

/**
 * Replace all watches. All begin anew, as Consul's do; running handlers finish.
 * @settings  elements of `watches`; NULL for none.
 * @error     set on failure, when the watches are unchanged.
 * returns    0 or a negative errno.
 */
int watches_configure(struct watches *watches, const json_t *settings, char *error,
                      size_t error_size);

/** Stop all watches, with SIGTERM for running handlers. NULL is allowed. */
void watches_destroy(struct watches *take_watches);

#endif
