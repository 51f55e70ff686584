#ifndef LICTOR_AGENT_CONNECT_CACHE_H
#define LICTOR_AGENT_CONNECT_CACHE_H

/**
 * The agent's cache: values that the agent keeps current in the background once they have been
 * asked for. Any number of readers share one call to the servers, and are answered while those are
 * away.
 *
 * context  the control thread.
 */

#include "control/agent/task/task.h"

struct connect_cache_kind {
        const char *name;
        /* A task whose variables are the key's members, and Previous if there is a value to wait
           for a change of. Its result is an object with an Index. NULL: @name is a blocking method.
         */
        task_step_fn fetch;
        /* Whether a value must be fetched anew before it is served. May be NULL. */
        bool (*is_outdated)(struct agent *agent, const json_t *key, const json_t *value);
};

struct connect_cache_query {
        const struct connect_cache_kind *kind;
        json_t *take_key;
        uint64_t min_index, wait_ms; /* as a blocking query; 0: the current value */
};

/** Wait for a value, which must not be changed. Sets the variable Hit if it was there already. */
void connect_cache_read(struct task *task, const struct connect_cache_query *query,
                        task_step_fn next);

/** The value if there is one, borrowed until control returns to the loop. */
const json_t *connect_cache_peek(struct agent *agent, const struct connect_cache_kind *kind,
                                 json_t *take_key);

#endif
