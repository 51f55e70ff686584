#include <stdio.h>
#include <stdlib.h>

#include "control/agent/auto_config/auto_config_internal.h"
#include "control/base/bytes/memory.h"
#include "control/wire/consul_codec/auto_config.h"
#include "control/wire/consul_codec/struct_codec.h"
#include "control/wire/consul_rpc/rpc_codec.h"
#include "control/wire/server_port/dial.h"

#define CALL_MS    15000
#define ANSWER_MAX (4u << 20)

struct anonymous_call {
        struct task *task;
        struct connection *connection;
        struct rpc_reader reader;
};

static void on_closed(void *arg)
{
        struct anonymous_call *call = arg;

        rpc_reader_fini(&call->reader);
        free(call);
}

static void hang_up(struct task *task)
{
        struct anonymous_call *call = task->awaited;

        if (call->connection != NULL)
                connection_close(call->connection);
        else
                on_closed(call);
}

static void end(struct task *task, const char *error, json_t *take_answer)
{
        task_resume(task, error != NULL ? error_receive(&task->error, error, strlen(error)) : NULL,
                    take_answer);
        hang_up(task);
}

static json_t *decode(const struct config *config, struct pack_slice body)
{
        struct msgpack_reader r = wire_reader_of(body);
        struct pack_slice message;
        json_t *answer;

        if (auto_config_configures(config))
                return pack_get_raw(&r, &message) == 0 ? auto_config_answer_get(message) : NULL;
        return wire_get_json(&r, &answer) == 0 ? answer : NULL;
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct anonymous_call *call = arg;
        struct rpc_answer answer;
        char error[512];
        int ret;

        rpc_reader_append(&call->reader, bytes, len);
        ret = rpc_reader_next_answer(&call->reader, &answer);
        if (ret > 0 && answer.error.length > 0) {
                snprintf(error, sizeof(error), "%.*s", (int)answer.error.length,
                         (const char *)answer.error.bytes);
                end(call->task, error, NULL);
        } else if (ret != 0) {
                end(call->task, ERROR_UNREADABLE_TEXT,
                    ret > 0 ? decode(call->task->agent->config, answer.result) : NULL);
        }
}

static void on_ended(void *arg, int error, const char *text)
{
        const struct anonymous_call *call = arg;

        (void)error;
        end(call->task, text, NULL);
}

static void encode(const struct config *config, const json_t *args, struct byte_buffer *out)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;

        if (!auto_config_configures(config)) {
                rpc_put_call_head(out, pack_slice_of("AutoEncrypt.Sign"), 1);
                wire_put_json(out, args);
                return;
        }
        rpc_put_call_head(out, pack_slice_of("AutoConfig.InitialConfiguration"), 1);
        auto_config_request_put(&message, args);
        pack_put_raw(out, (struct pack_slice){message.bytes, (uint32_t)message.len});
        byte_buffer_fini(&message);
}

void auto_config_call(struct task *task, const char *address, const json_t *args, task_step_fn next)
{
        struct anonymous_call *call = memory_get_zeroed(1, sizeof(*call));
        const struct connection_security security = {
            .tls = task->agent->tls, .datacenter = "", .is_anonymous = true};
        const struct connection_events events = {
            .arg = call, .received = on_received, .ended = on_ended, .closed = on_closed};
        struct byte_buffer request = BYTE_BUFFER_INIT;

        call->task = task;
        call->reader.args_max = ANSWER_MAX;
        task->awaited = call;
        task_suspend(task, hang_up, next);
        call->connection = dial_start(&task->agent->loop, address, &security, &events);
        if (call->connection == NULL) {
                end(task, "cannot connect", NULL);
                return;
        }
        connection_set_deadline(call->connection, CALL_MS);
        encode(task->agent->config, args, &request);
        connection_write(call->connection, request.bytes, request.len);
        byte_buffer_fini(&request);
}
