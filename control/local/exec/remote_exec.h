#ifndef CONTROL_LOCAL_EXEC_REMOTE_EXEC_H
#define CONTROL_LOCAL_EXEC_REMOTE_EXEC_H

/**
 * The agent's side of the exec command: an event announces a job in the key/value store, and its
 * output and exit status are written there under the client's session. When that ends, the job is
 * killed.
 *
 * context  the loop's thread.
 */

#include <stddef.h>
#include <uv.h>

#include "control/base/log/log.h"
#include "control/wire/http_client/client.h"

/* Jobs at a time; further ones are ignored. */
#define REMOTE_EXEC_MAX 32u

struct remote_exec;

struct remote_exec_options {
        uv_loop_t *loop; /* borrowed for its life, like all here */
        const struct log *log;
        struct http_client *http_client;
        const struct http_target *own; /* NULL: the agent has no HTTP API */
        const char *node_name;
        const char *(*token)(void *arg); /* for the keys of jobs; may be NULL */
        void *arg;
};

/** returns  0 or -ENOMEM. */
int remote_exec_create(const struct remote_exec_options *options, struct remote_exec **out);
/** Free it and kill its jobs. NULL is allowed. */
void remote_exec_destroy(struct remote_exec *take_exec);

/** Run the job of an event. @payload  the event's, borrowed until return. */
void remote_exec_begin(struct remote_exec *exec, const char *payload, size_t len);

#endif
