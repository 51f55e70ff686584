// Calls of ConnectCA.*, which a server answers by its own table of Consul's RPC.

#include "control/agent/connect/connect_internal.h"
#include "control/agent/rpc_client.h"

// The longest blocking query, with its jitter and time to answer.
#define BLOCKING_CALL_MS 700000u

static void on_answer(void *arg, const struct error *error, struct pack_slice body)
{
        struct msgpack_reader r = wire_reader_of(body);
        const struct error unreadable = {.text = ERROR_UNREADABLE_TEXT};
        json_t *answer = NULL;

        if (error == NULL && wire_get_json(&r, &answer) < 0)
                error = &unreadable;
        task_resume(arg, error, answer);
}

static void abandon_call(struct task *task)
{
        if (task->agent->server != NULL)
                task->agent->connect->cancel(task->awaited);
        else
                consul_client_cancel(task->awaited);
}

void connect_call(struct task *task, const char *method, json_t *take_args, task_step_fn next)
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
                task->agent->connect->serve(task->agent, &question, &task->awaited);
        } else {
                task->awaited = rpc_client_call(task->agent, "", &question);
                if (task->awaited == NULL)
                        task_resume(task, NULL, NULL);
        }
        byte_buffer_fini(&args);
}
