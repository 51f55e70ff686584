#ifndef LICTOR_AGENT_TASK_REMOTE_WATCH_H
#define LICTOR_AGENT_TASK_REMOTE_WATCH_H

/**
 * The loop that follows something on other servers: a task that repeats a blocking query with the
 * index of the last response, and backs off after failures.
 *
 * context  the control thread.
 */

#include "control/agent/task/task.h"

struct remote_watch {
        /* The first step of a round, whose last calls remote_watch_again(). The variable Index is
           the round's MinQueryIndex. It is absent at first and after a failure, since the servers
           may then have another history. */
        task_step_fn round;
        /* Reports a failed wait; the variable Failures counts those before it. It may end the task.
           May be NULL. */
        task_step_fn failed;
        uint64_t pause_ms;     /* after a new index */
        uint64_t idle_ms;      /* after the same: a server that does not block is not flooded */
        uint64_t retry_max_ms; /* 0: as task_back_off() */
};

/** Start a watch. @take_vars, @data  the task's. returns  for task_cancel(). */
struct task *remote_watch_start(struct agent *agent, const struct remote_watch *watch,
                                json_t *take_vars, void *data);

/** End a round whose response had @index. */
void remote_watch_again(struct task *task, json_int_t index);

/** End a round that could not ask, and begin anew after @delay_ms. */
void remote_watch_postpone(struct task *task, uint64_t delay_ms);

#endif
