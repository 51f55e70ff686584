#ifndef LICTOR_API_RELAY_SERVE_H
#define LICTOR_API_RELAY_SERVE_H

/** Calls of other agents that a server answers on its port. */

#include "control/agent/agent.h"
#include "control/cluster/feed/feed.h"
#include "control/wire/relay/relay_server.h"

struct remote_serving;

/**
 * Begin to answer calls on a server's port, after the API has started.
 * returns 0 or -ENOMEM.
 */
int remote_serve(struct agent *agent);
/** Stop, before the API does. NULL is allowed and does nothing. */
void remote_serve_stop(struct remote_serving *take_serving);

struct remote_serve_stats {
        struct relay_server_stats calls;
        struct feed_stats feed;
};

/** Counters since the start. */
void remote_serve_stats(const struct remote_serving *serving, struct remote_serve_stats *out);

/** As relay_server_set_source_max(). */
void remote_serve_set_source_max(struct remote_serving *serving, unsigned per_source_max);

#endif
