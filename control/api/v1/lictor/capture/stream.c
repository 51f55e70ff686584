#include "control/api/v1/lictor/capture/stream.h"

#include <stdlib.h>

#include "control/api/request/acl/check_token.h"
#include "control/base/text/strconv.h"

bool capture_read_number(struct http_request *request, const char *name, uint32_t max,
                         uint32_t *out)
{
        const char *text = http_request_param(request, name);
        uint64_t number = *out;

        if (text != NULL && (go_parse_uint(text, &number) != NULL || number < 1 || number > max)) {
                http_reply_text(request, 400, "Invalid %s: expected 1 to %u", name, max);
                return false;
        }
        *out = (uint32_t)number;
        return true;
}

void *capture_stream_create(const struct api *api, struct http_request *request,
                            const struct capture_options *options, size_t size)
{
        struct capture_stream *stream;
        int ret;

        if (api->agent->runtime == NULL) {
                http_reply_text(request, 409, "This agent answers no DNS");
                return NULL;
        }
        stream = calloc(1, size);
        ret =
            stream != NULL ? capture_open(api->agent->runtime, options, &stream->capture) : -ENOMEM;
        if (ret < 0) {
                free(stream);
                if (ret == -EBUSY)
                        http_reply_text(request, 429, "%u captures are running already",
                                        WORKER_TAP_MAX);
                else
                        http_reply_text(request, 500, "out of memory");
                return NULL;
        }
        stream->request = request;
        uv_timer_init(&api->agent->loop, &stream->timer);
        stream->timer.data = stream;
        return stream;
}

void capture_stream_put(struct capture_stream *stream, struct json_writer *take_writer)
{
        if (take_writer->failed) {
                stream->is_complete = true;
        } else {
                byte_buffer_append(&stream->body, take_writer->data, take_writer->len);
                byte_buffer_append(&stream->body, "\n", 1);
        }
        json_writer_fini(take_writer);
}

static long read_body(void *arg, char *out, size_t size)
{
        struct capture_stream *stream = arg;

        if (stream->body.len == 0)
                return stream->is_complete ? 0 : HTTP_STREAM_WAIT;
        if (size > stream->body.len - stream->sent)
                size = stream->body.len - stream->sent;
        memcpy(out, stream->body.bytes + stream->sent, size);
        stream->sent += size;
        if (stream->sent == stream->body.len)
                stream->sent = stream->body.len = 0;
        return (long)size;
}

static void on_closed(uv_handle_t *timer)
{
        free(timer->data);
}

static void end(void *take_stream)
{
        struct capture_stream *stream = take_stream;

        capture_close(stream->capture);
        byte_buffer_fini(&stream->body);
        uv_close((uv_handle_t *)&stream->timer, on_closed);
}

void capture_stream_start(struct capture_stream *take_stream, const char *content_type,
                          uv_timer_cb tick, uint64_t interval_ms)
{
        uv_timer_start(&take_stream->timer, tick, interval_ms, interval_ms);
        api_reply_endless(take_stream->request, content_type, read_body, end, take_stream);
}
