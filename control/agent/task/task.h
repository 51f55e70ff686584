#ifndef LICTOR_AGENT_TASK_TASK_H
#define LICTOR_AGENT_TASK_TASK_H

/**
 * Tasks: procedures that wait several times, for threads, servers, the log or each other. Each step
 * ends by finishing the task or by starting one wait, which names the next step. That step finds
 * the wait's value in task->result; a failed wait fails the task. Steps always run from the loop,
 * never inside the call that caused them.
 *
 * context  the control thread, but for a task_work_fn.
 */

#include <jansson.h>
#include <sys/queue.h>

#include "control/agent/agent.h"
#include "control/base/json/json_schema.h"
#include "control/base/turns/turn_queue.h"
#include "control/state/fsm/propose.h"

struct remote_watch;
struct task;

typedef void (*task_step_fn)(struct task *task);
/** One of @error and @result is NULL; both are borrowed until return. */
typedef void (*task_done_fn)(void *arg, const struct error *error, json_t *result);
/** Runs in a thread, and may change @vars. returns  a new reference, or NULL and an error. */
typedef json_t *(*task_work_fn)(json_t *vars, struct error *error);

struct task {
        struct agent *agent;
        json_t *vars;   /* an object: the arguments, and what steps keep */
        json_t *result; /* of the last wait; NULL after an error */
        struct error error;
        task_step_fn on_error; /* if set, runs after a failed wait */
        task_step_fn cleanup;  /* if set, runs however the task ends */
        void *data;            /* for the steps */

        /* For task*.c and the implementations of waits. */
        const struct remote_watch *watch;
        struct task *parent;
        task_step_fn next;
        task_done_fn done;
        void *arg;
        task_step_fn abandon; /* gives up the current wait */
        void *awaited;
        bool is_held; /* by a wait that cannot be given up */
        bool has_ended;
        task_work_fn work_fn;
        uv_work_t work;
        uv_timer_t timer;
        struct turn_item turn;
        LIST_ENTRY(task) entry;
        TAILQ_ENTRY(task) waiting;
};

/**
 * Start a task.
 * @take_vars  NULL, which jansson gives for invalid UTF-8, fails it.
 * @done       called once unless the task is cancelled; may be NULL.
 * returns     valid until then; never NULL.
 */
struct task *task_start(struct agent *agent, task_step_fn first, json_t *take_vars,
                        task_done_fn done, void *arg);
/** Cancel a task and what it waits for. NULL is allowed. */
void task_cancel(void *take_task);

/** End a task: with a value, with an error, or with the outcome of its last wait. */
void task_finish(struct task *take_task, json_t *take_result);
void task_fail(struct task *take_task, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void task_fail_with(struct task *take_task, const struct error *error);
void task_return(struct task *take_task);

/** Wait for another task. returns  it, not begun yet. */
struct task *task_run(struct task *task, task_step_fn first, json_t *take_vars, task_step_fn next);
/** Wait for @min_ms and a random part of @spread_ms. */
void task_sleep(struct task *task, uint64_t min_ms, uint64_t spread_ms, task_step_fn next);
/** Wait for a task that was started with task_on_child and this one as its argument. */
void task_await(struct task *task, struct task *child, task_step_fn next);
void task_on_child(void *parent, const struct error *error, json_t *result);
/** Wait after a failure, the longer the larger the variable Failures, which is incremented. */
void task_back_off(struct task *task, task_step_fn next);
void task_back_off_up_to(struct task *task, uint64_t max_ms, task_step_fn next);
/** Wait for a function in a thread. */
void task_work(struct task *task, task_work_fn work, task_step_fn next);
/** On a server: wait until the store shows all acknowledged changes. */
void task_catch_up(struct task *task, task_step_fn next);
/** Wait for a change of documents. The result is its index, 0 if a condition did not hold. */
void task_propose(struct task *task, struct document_op ops[], uint32_t count, task_step_fn next);
/** Likewise through a proposer other than the agent's. */
void task_propose_by(struct task *task, struct log_proposer *proposer, struct document_op ops[],
                     uint32_t count, task_step_fn next);

/** Begin a wait. @abandon  NULL: it cannot be given up, and the task's memory outlasts it. */
void task_suspend(struct task *task, task_step_fn abandon, task_step_fn next);
/** End a wait. Without either argument memory has run out. */
void task_resume(struct task *task, const struct error *error, json_t *take_result);
/** End a wait for server_read(). */
void task_resume_after_read(void *task, const char *error);

static inline json_t *task_var(const struct task *task, const char *name)
{
        return json_object_get(task->vars, name);
}

static inline const char *task_text(const struct task *task, const char *name)
{
        return json_text(task->vars, name);
}

static inline json_int_t task_int(const struct task *task, const char *name)
{
        return json_integer_value(task_var(task, name));
}

/** Keep the last result as a variable. */
static inline void task_keep(struct task *task, const char *name)
{
        json_object_set(task->vars, name, task->result);
}

#endif
