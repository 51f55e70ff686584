#include "control/agent/connect/connect_internal.h"
#include "control/agent/rpc_client.h"
#include "control/cluster/server/server.h"

// Threads of libuv's pool that may generate keys and sign; the others stay free for files.
#define WORKING_MAX 2
#define QUEUED_MAX  1024
// The longest blocking query, with its jitter and time to answer.
#define BLOCKING_CALL_MS 700000u

static void start_workers(struct connect *connect);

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
        task->connect->working--;
        start_workers(task->connect);
        task_resume(task, task->error.text, task->awaited);
}

static void leave_queue(struct task *task)
{
        TAILQ_REMOVE(&task->connect->queue, task, waiting);
        task->connect->queued--;
}

static void start_workers(struct connect *connect)
{
        while (connect->working < WORKING_MAX && connect->queued > 0) {
                struct task *task = TAILQ_FIRST(&connect->queue);

                leave_queue(task);
                task_suspend(task, NULL, task->next);
                connect->working++;
                uv_queue_work(&connect->agent->loop, &task->work, in_thread, on_worked);
        }
}

void task_work(struct task *task, task_work_fn work, task_step_fn next)
{
        struct connect *connect = task->connect;

        if (connect->queued == QUEUED_MAX) {
                task_resume(task, CONNECT_LIMITED_TEXT, NULL);
                return;
        }
        task->work_fn = work;
        task_suspend(task, leave_queue, next);
        TAILQ_INSERT_TAIL(&connect->queue, task, waiting);
        connect->queued++;
        start_workers(connect);
}

static void on_answer(void *arg, const char *error, struct pack_slice body)
{
        struct msgpack_reader r = wire_reader_of(body);
        json_t *answer = NULL;

        if (error == NULL && wire_get_json(&r, &answer) < 0)
                error = "the server's answer cannot be read";
        task_resume(arg, error, answer);
}

static void abandon_call(struct task *task)
{
        if (task->agent->server != NULL)
                task->connect->cancel(task->awaited);
        else
                consul_client_cancel(task->awaited);
}

void task_call(struct task *task, const char *method, json_t *take_args, task_step_fn next)
{
        struct byte_buffer args = BYTE_BUFFER_INIT;
        // All of the mesh's calls may be repeated: at worst a certificate is signed twice.
        struct consul_client_question question = {
            .method = method,
            .repeatable = true,
            .done = on_answer,
            .arg = task,
            .timeout_ms = json_schema_int(take_args, "MinQueryIndex") > 0
                              ? BLOCKING_CALL_MS
                              : CONSUL_CLIENT_ANSWER_MS};

        if (take_args == NULL) {
                task_resume(task, NULL, NULL);
                return;
        }
        wire_put_json(&args, take_args);
        json_decref(take_args);
        question.args = (struct pack_slice){args.bytes, (uint32_t)args.len};
        task_suspend(task, abandon_call, next);
        if (task->agent->server != NULL) {
                task->connect->serve(task->agent, &question, &task->awaited);
        } else {
                task->awaited = rpc_client_call(task->agent, "", &question);
                if (task->awaited == NULL)
                        task_resume(task, NULL, NULL);
        }
        byte_buffer_fini(&args);
}

static void on_caught_up(void *arg, const char *error)
{
        task_resume(arg, error, error == NULL ? json_null() : NULL);
}

void task_catch_up(struct task *task, task_step_fn next)
{
        task_suspend(task, NULL, next);
        server_read(task->agent->server, SERVER_READ_DEFAULT, on_caught_up, task);
}

static void on_applied(void *arg, const struct fsm_result *result)
{
        json_int_t index = result->refused ? 0 : (json_int_t)result->index;

        task_resume(arg, result->error.text, fsm_result_ok(result) ? json_integer(index) : NULL);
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
