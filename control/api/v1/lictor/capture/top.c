#include <arpa/inet.h>
#include <assert.h>

#include "control/api/v1/lictor/capture/endpoints.h"
#include "control/api/v1/lictor/capture/ranking.h"
#include "control/api/v1/lictor/capture/stream.h"
#include "control/base/text/duration.h"
#include "lictor/units.h"

#define TICK_MS         100u
#define DURATION_MAX_MS 60000
#define LIMIT_MAX       100u

static_assert(DISSECT_NAME_SIZE <= RANKING_KEY_SIZE, "names are ranked whole");

struct survey {
        struct capture_stream stream;
        uint64_t begun_ms, duration_ms;
        uint64_t samples, queries;
        uint32_t limit;
        struct ranking names, clients;
};

static void count(struct survey *survey, const struct capture_record *sample)
{
        char key[DISSECT_NAME_SIZE];

        survey->samples++;
        survey->queries += sample->weight;
        if (dissect_question(&sample->query, key) >= 0)
                ranking_add(&survey->names, key, sample->weight);
        inet_ntop(sample->flow.ip_version == 4 ? AF_INET : AF_INET6, sample->flow.client.address,
                  key, sizeof(key));
        ranking_add(&survey->clients, key, sample->weight);
}

static void write_ranking(struct json_writer *w, const char *key, struct ranking *ranking,
                          uint32_t limit)
{
        ranking_finish(ranking);
        json_writer_key(w, key);
        json_writer_begin_array(w);
        for (size_t i = 0; i < ranking->used && i < limit; i++) {
                json_writer_begin_object(w);
                json_writer_put_string(w, "Name", ranking->entries[i].key);
                json_writer_put_uint(w, "Queries", ranking->entries[i].count);
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}

static void finish(struct survey *survey, uint64_t elapsed_ms)
{
        struct capture_stream *stream = &survey->stream;
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(stream->request));
        json_writer_begin_object(&w);
        json_writer_put_uint(&w, "Milliseconds", elapsed_ms);
        json_writer_put_uint(&w, "Samples", survey->samples);
        json_writer_put_uint(&w, "Queries", survey->queries);
        write_ranking(&w, "Names", &survey->names, survey->limit);
        write_ranking(&w, "Clients", &survey->clients, survey->limit);
        json_writer_end_object(&w);
        capture_stream_put(stream, &w);
        stream->is_complete = true;
        uv_timer_stop(&stream->timer);
        http_reply_stream_continue(stream->request);
}

static void on_tick(uv_timer_t *timer)
{
        struct survey *survey = timer->data;
        struct capture_stream *stream = &survey->stream;
        const size_t length =
            capture_read(stream->capture, stream->records, sizeof(stream->records));
        const uint64_t elapsed_ms = uv_now(timer->loop) - survey->begun_ms;
        struct capture_record sample;
        size_t at = 0;
        int size;

        while ((size = capture_record_decode(stream->records + at, length - at, &sample)) > 0) {
                count(survey, &sample);
                at += (size_t)size;
        }
        if (elapsed_ms >= survey->duration_ms)
                finish(survey, elapsed_ms);
}

void api_capture_top(struct http_request *request, void *app)
{
        const struct capture_options options = {.one_in = 1, .is_survey = true};
        const char *duration = http_request_param(request, "duration");
        struct survey *survey;
        uint32_t limit = 10;
        int64_t duration_ns;

        if (duration_parse(duration != NULL ? duration : "1s", &duration_ns) < 0 ||
            duration_ns < TICK_MS * NS_PER_MS || duration_ns > DURATION_MAX_MS * NS_PER_MS) {
                http_reply_text(request, 400, "Invalid duration: expected 100ms to 1m");
                return;
        }
        if (!capture_read_number(request, "limit", LIMIT_MAX, &limit))
                return;
        survey = capture_stream_create(app, request, &options, sizeof(*survey));
        if (survey == NULL)
                return;
        survey->begun_ms = uv_now(survey->stream.timer.loop);
        survey->duration_ms = (uint64_t)(duration_ns / NS_PER_MS);
        survey->limit = limit;
        capture_stream_start(&survey->stream, "application/json", on_tick, TICK_MS);
}
