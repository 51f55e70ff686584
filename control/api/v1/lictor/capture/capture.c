#include "control/api/v1/lictor/capture/endpoints.h"
#include "control/api/v1/lictor/capture/stream.h"

#define TICK_MS         10u
#define QUIET_TICKS_MAX 500u // then a loss of 0 is sent, to notice a client that has vanished
#define ONE_IN_MAX      1000000000u

struct capturing {
        struct capture_stream stream;
        uint64_t lost_told;
        unsigned quiet_ticks;
};

static void put_loss(struct capturing *c, uint64_t count)
{
        const struct capture_record loss = {
            .path = CAPTURE_LOSS, .weight = count < UINT32_MAX ? (uint32_t)count : UINT32_MAX};
        uint8_t head[CAPTURE_HEAD_SIZE];

        capture_head_encode(&loss, head);
        byte_buffer_append(&c->stream.body, head, sizeof(head));
        c->lost_told += loss.weight;
}

static void on_tick(uv_timer_t *timer)
{
        struct capturing *c = timer->data;
        struct capture_stream *stream = &c->stream;
        const uint64_t lost = capture_lost(stream->capture) - c->lost_told;
        size_t length;

        // For a slow client the rings fill, and count what it misses.
        if (stream->body.len > 0)
                return;
        length = capture_read(stream->capture, stream->records, sizeof(stream->records));
        if (length == 0 && lost == 0 && ++c->quiet_ticks < QUIET_TICKS_MAX)
                return;
        c->quiet_ticks = 0;
        if (length > 0)
                byte_buffer_append(&stream->body, stream->records, length);
        if (length == 0 || lost > 0)
                put_loss(c, lost);
        http_reply_stream_continue(stream->request);
}

static void put_preamble(struct capture_stream *stream, const struct agent *agent)
{
        struct json_writer w;
        const char *name;

        json_writer_init(&w, false);
        json_writer_begin_object(&w);
        json_writer_put_uint(&w, "Format", CAPTURE_FORMAT);
        json_writer_put_string(&w, "Node", agent->config->node_name);
        json_writer_key(&w, "Workers");
        json_writer_begin_array(&w);
        for (unsigned i = 0; (name = capture_worker_name(agent->runtime, i)) != NULL; i++)
                json_writer_string(&w, name);
        json_writer_end_array(&w);
        json_writer_end_object(&w);
        capture_stream_put(stream, &w);
}

void api_capture(struct http_request *request, void *app)
{
        const char *filter = http_request_param(request, "filter");
        struct capture_options options = {.one_in = 1};
        struct capture_filter_error error;
        struct capture_stream *stream;
        const struct api *api = app;

        if (filter != NULL && capture_filter_compile(filter, &options.filter, &error) < 0) {
                http_reply_text(request, 400, "Invalid filter at column %zu: %s", error.offset + 1,
                                error.message);
                return;
        }
        if (!capture_read_number(request, "sample", ONE_IN_MAX, &options.one_in))
                return;
        stream = capture_stream_create(api, request, &options, sizeof(struct capturing));
        if (stream == NULL)
                return;
        log_info(api->agent->log, "agent.dns", "Capturing DNS traffic: filter=\"%.200s\"",
                 filter != NULL ? filter : "");
        put_preamble(stream, api->agent);
        capture_stream_start(stream, "application/octet-stream", on_tick, TICK_MS);
}
