#ifndef LICTOR_LB_HEALTH_HEALTH_ANSWERS_H
#define LICTOR_LB_HEALTH_HEALTH_ANSWERS_H

/**
 * Answers load balancers' probes from the registry: on ports.health, and through the lcores on the
 * addresses of dataplane.reflect. Routers learn the same by dataplane.bfd (bfd_sessions.h).
 * agent->health_answers is NULL until one of them is configured.
 *
 * context  the control thread.
 */

#include "control/agent/lb_health/probe_text.h"

struct agent;
struct health_answers;
struct json_t;
struct reflector;

/* Connections of the health port since the start. */
struct health_listener_stats {
        uint64_t http[REFLECT_STATE_COUNT];
        uint64_t agent[REFLECT_STATE_COUNT];
        uint64_t refused[PROBE_STATUS_COUNT]; /* incomplete: the peer closed first */
        uint64_t timed_out;
        uint64_t evicted;
};

/**
 * Apply the agent's settings: at the start, after the data plane and the agent's own HTTP client,
 * and at each reload. returns  0, or a negative errno with the error written.
 */
int health_answers_configure(struct agent *agent, char *error, size_t error_size);

/** End, before the agent's own HTTP client does. NULL is allowed. */
void health_answers_stop(struct health_answers *answers);

/** Free it after the lcores and the loop have ended. NULL is allowed. */
void health_answers_free(struct health_answers *take_answers);

/** The counters of either side; NULL for one that is not in use. */
const struct health_listener_stats *health_answers_stats(const struct health_answers *answers);
const struct reflector *health_answers_reflector(const struct health_answers *answers);

/** Answer with the present rights of the DNS token, if the agent has a health port. */
void health_answers_update_identity(const struct agent *agent);

/** Go on with the drain keys last read, without the agent's HTTP client. NULL is allowed. */
void health_answers_freeze(struct health_answers *answers);

/** returns  a new list of the drain keys, or NULL if they are unknown. NULL is allowed. */
struct json_t *health_answers_drain_keys(const struct health_answers *answers);
/** As health_answers_configure(). @drain_keys  such a list, until they are read; or NULL. */
int health_answers_start(struct agent *agent, const struct json_t *drain_keys, char *error,
                         size_t error_size);

/** Accept no more connections. returns  whether none is left. NULL is allowed. */
bool health_answers_leave(struct health_answers *answers);

#endif
