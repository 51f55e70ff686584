#include <errno.h>
#include <stdlib.h>

#include "control/agent/auto_config/auto_config_internal.h"
#include "control/base/bytes/memory.h"
#include "control/wire/consul_codec/auto_config.h"
#include "control/wire/consul_codec/struct_codec.h"
#include "control/wire/consul_rpc/rpc_codec.h"
#include "control/wire/server_port/dial.h"

#define CALL_MS         15000
#define ANSWER_MAX      (4u << 20)
#define UNREADABLE_TEXT "the server's answer cannot be read"

struct anonymous_call {
        struct task *task;
        struct dial *dial;
        uv_tcp_t *tcp;
        uv_write_t write;
        struct byte_buffer question;
        struct rpc_reader reader;
        char error[512];
        char chunk[4096];
};

static void free_call(struct anonymous_call *take_call)
{
        byte_buffer_fini(&take_call->question);
        rpc_reader_fini(&take_call->reader);
        free(take_call->tcp);
        free(take_call);
}

static void on_closed(uv_handle_t *handle)
{
        free_call(handle->data);
}

static void hang_up(struct task *task)
{
        struct anonymous_call *call = task->awaited;

        dial_cancel(call->dial);
        if (call->tcp != NULL)
                tls_stream_close((uv_handle_t *)call->tcp, on_closed);
        else
                free_call(call);
}

static void end(struct task *task, const char *error, json_t *take_answer)
{
        task_resume(task, error, take_answer);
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

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
        struct anonymous_call *call = stream->data;
        struct rpc_answer answer;
        int ret;

        if (len < 0)
                end(call->task, uv_strerror((int)len), NULL);
        if (len <= 0)
                return;
        rpc_reader_append(&call->reader, (const uint8_t *)buffer->base, (size_t)len);
        ret = rpc_reader_next_answer(&call->reader, &answer);
        if (ret > 0 && answer.error.length > 0) {
                snprintf(call->error, sizeof(call->error), "%.*s", (int)answer.error.length,
                         (const char *)answer.error.bytes);
                end(call->task, call->error, NULL);
        } else if (ret != 0) {
                end(call->task, UNREADABLE_TEXT,
                    ret > 0 ? decode(call->task->agent->config, answer.result) : NULL);
        }
}

static void lend_chunk(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
        struct anonymous_call *call = handle->data;

        (void)suggested;
        *out = uv_buf_init(call->chunk, sizeof(call->chunk));
}

// Reading reports a broken connection as well.
static void on_written(uv_write_t *request, int status)
{
        (void)request;
        (void)status;
}

static void on_connected(void *arg, uv_tcp_t *take_tcp, int error)
{
        struct anonymous_call *call = arg;
        const uv_buf_t question =
            uv_buf_init((char *)call->question.bytes, (unsigned)call->question.len);

        call->dial = NULL;
        call->tcp = take_tcp;
        if (take_tcp != NULL) {
                take_tcp->data = call;
                error = tls_stream_write(&call->write, (uv_stream_t *)take_tcp, &question, 1,
                                         on_written);
        }
        if (error == 0)
                error = tls_stream_read_start((uv_stream_t *)take_tcp, lend_chunk, on_read);
        if (error < 0)
                end(call->task, call->error[0] != '\0' ? call->error : uv_strerror(error), NULL);
}

static void on_late(uv_timer_t *timer)
{
        end(timer->data, "i/o timeout", NULL);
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
        const struct dial_security security = {
            .tls = task->agent->tls, .datacenter = "", .is_anonymous = true, .error = call->error};

        call->task = task;
        call->reader.args_max = ANSWER_MAX;
        encode(task->agent->config, args, &call->question);
        task->awaited = call;
        task_suspend(task, hang_up, next);
        uv_timer_start(&task->timer, on_late, CALL_MS, 0);
        call->dial = dial_start_secure(&task->agent->loop, address, &security, on_connected, call);
        if (call->dial == NULL)
                end(task, "cannot connect", NULL);
}
