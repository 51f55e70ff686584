// What tasks wait for: threads, the store and the log.

#include "control/agent/task/task.h"
#include "control/cluster/server/server.h"

// Threads of libuv's pool that may generate keys and sign; the others stay free for files.
#define WORKING_MAX 2
#define QUEUED_MAX  1024

static void start_workers(struct task_scheduler *scheduler);

static void in_thread(uv_work_t *work)
{
        struct task *task = work->data;

        error_format(&task->error, "out of memory");
        task->awaited = task->work_fn(task->vars, &task->error);
}

static void on_worked(uv_work_t *work, int status)
{
        struct task *task = work->data;

        (void)status;
        task->agent->scheduler.working--;
        start_workers(&task->agent->scheduler);
        task_resume(task, &task->error, task->awaited);
}

static void leave_queue(struct task *task)
{
        TAILQ_REMOVE(&task->agent->scheduler.queue, task, waiting);
        task->agent->scheduler.queued--;
}

static void start_workers(struct task_scheduler *scheduler)
{
        while (scheduler->working < WORKING_MAX && scheduler->queued > 0) {
                struct task *task = TAILQ_FIRST(&scheduler->queue);

                leave_queue(task);
                task_suspend(task, NULL, task->next);
                scheduler->working++;
                uv_queue_work(&task->agent->loop, &task->work, in_thread, on_worked);
        }
}

void task_work(struct task *task, task_work_fn work, task_step_fn next)
{
        struct task_scheduler *scheduler = &task->agent->scheduler;

        if (scheduler->queued == QUEUED_MAX) {
                task_resume(task, error_of(ERROR_CA_RATE), NULL);
                return;
        }
        task->work_fn = work;
        task_suspend(task, leave_queue, next);
        if (scheduler->queued == 0)
                TAILQ_INIT(&scheduler->queue);
        TAILQ_INSERT_TAIL(&scheduler->queue, task, waiting);
        scheduler->queued++;
        start_workers(scheduler);
}

void task_resume_after_read(void *task, const char *error)
{
        struct error cause;

        if (error != NULL)
                error_raise(&cause, ERROR_NO_LEADER, "%s", error);
        task_resume(task, error != NULL ? &cause : NULL, error == NULL ? json_null() : NULL);
}

void task_catch_up(struct task *task, task_step_fn next)
{
        task_suspend(task, NULL, next);
        server_read(task->agent->server, SERVER_READ_DEFAULT, task_resume_after_read, task);
}

static void on_applied(void *arg, const struct fsm_result *result)
{
        json_int_t index = result->refused ? 0 : (json_int_t)result->index;

        task_resume(arg, &result->error, fsm_result_ok(result) ? json_integer(index) : NULL);
}

void task_propose(struct task *task, struct document_op ops[], uint32_t count, task_step_fn next)
{
        task_propose_by(task, task->agent->proposer, ops, count, next);
}

void task_propose_by(struct task *task, struct log_proposer *proposer, struct document_op ops[],
                     uint32_t count, task_step_fn next)
{
        struct command command = {.type = COMMAND_DOCUMENTS, .documents = {ops, count}};

        task_suspend(task, NULL, next);
        propose_command(proposer, &command, on_applied, task);
}
