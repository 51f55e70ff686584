#ifndef LICTOR_API_RELAY_SERVE_H
#define LICTOR_API_RELAY_SERVE_H

/** Calls of other agents that a server answers on its port. */

#include "control/agent/agent.h"
#include "control/cluster/feed/feed.h"
#include "control/wire/relay/relay_server.h"

struct api_relay_server;

/**
 * Begin to answer calls on a server's port, after the API has started.
 * returns 0 or -ENOMEM.
 */
int api_relay_server_start(struct agent *agent);
/** Stop, before the API does. NULL is allowed and does nothing. */
void api_relay_server_stop(struct api_relay_server *take_serving);

struct api_relay_server_stats {
        struct relay_server_stats calls;
        struct feed_stats feed;
};

/** Counters since the start. */
void api_relay_server_stats(const struct api_relay_server *serving,
                            struct api_relay_server_stats *out);

/** As relay_server_set_source_max(). */
void api_relay_server_set_source_max(struct api_relay_server *serving, unsigned per_source_max);

#endif
