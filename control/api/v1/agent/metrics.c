#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <zlib.h>

#include "control/agent/metric.h"
#include "control/api/request/acl/check_token.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "lictor/bytes.h"

static void write_labels(struct json_writer *w, const struct metric *metric)
{
        json_writer_key(w, "Labels");
        json_writer_begin_object(w);
        for (unsigned i = 0; i < metric->label_count; i++)
                json_writer_put_string(w, metric->labels[i].name, metric->labels[i].value);
        json_writer_end_object(w);
}

static void write_gauge(struct json_writer *w, const struct metric *metric)
{
        json_writer_begin_object(w);
        json_writer_put_string(w, "Name", metric->name);
        json_writer_key(w, "Value");
        json_writer_double(w, metric->value);
        write_labels(w, metric);
        json_writer_end_object(w);
}

static double bound_ms(unsigned bucket)
{
        return (double)histogram_bound_us(bucket) / 1000;
}

// Each bucket includes those before it, as in Prometheus.
static void write_buckets_json(struct json_writer *w, const struct histogram *histogram)
{
        uint64_t count = 0;

        json_writer_key(w, "Buckets");
        json_writer_begin_array(w);
        for (unsigned i = 0; i < HISTOGRAM_BOUNDS; i++) {
                count += histogram->buckets[i];
                json_writer_begin_object(w);
                json_writer_key(w, "UpTo");
                json_writer_double(w, bound_ms(i));
                json_writer_put_uint(w, "Count", count);
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}

// A counter is shown as that many samples of 1.
static void write_sample_json(struct json_writer *w, const struct metric *metric, double uptime_s)
{
        const bool is_counter = metric->kind == METRIC_COUNTER;
        const uint64_t count = is_counter ? (uint64_t)metric->value : metric->count;
        const double mean = count > 0 ? metric->value / (double)count : 0;
        const struct {
                const char *key;
                double value;
        } numbers[] = {
            {"Rate", metric->value / uptime_s},
            {"Sum", metric->value},
            {"Min", is_counter ? mean : metric->summary.min_ms},
            {"Max", is_counter ? mean : metric->max},
            {"Mean", mean},
            {"Stddev", metric_deviation(metric)},
        };

        json_writer_begin_object(w);
        json_writer_put_string(w, "Name", metric->name);
        json_writer_put_uint(w, "Count", count);
        for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
                json_writer_key(w, numbers[i].key);
                json_writer_double(w, numbers[i].value);
        }
        if (metric->histogram != NULL)
                write_buckets_json(w, metric->histogram);
        write_labels(w, metric);
        json_writer_end_object(w);
}

static void write_kind(struct json_writer *w, const char *key, const struct metric *metrics,
                       size_t count, enum metric_kind kind, double uptime_s)
{
        json_writer_key(w, key);
        json_writer_begin_array(w);
        for (size_t i = 0; i < count; i++) {
                if (metrics[i].kind != kind)
                        continue;
                if (kind == METRIC_GAUGE)
                        write_gauge(w, &metrics[i]);
                else
                        write_sample_json(w, &metrics[i], uptime_s);
        }
        json_writer_end_array(w);
}

static void put_empty(struct json_writer *w, const char *key)
{
        json_writer_key(w, key);
        json_writer_begin_array(w);
        json_writer_end_array(w);
}

static double uptime_s_of(const struct agent *agent)
{
        return (double)(uv_now(&agent->loop) - agent->start_ms + 1) / 1000;
}

static void write_document(struct json_writer *w, double uptime_s, const struct metric *metrics,
                           size_t count)
{
        time_t now = time(NULL);
        char timestamp[64] = "";
        struct tm utc;

        gmtime_r(&now, &utc);
        strftime(timestamp, sizeof(timestamp), "%Y-%m-%d %H:%M:%S +0000 UTC", &utc);
        json_writer_begin_object(w);
        json_writer_put_string(w, "Timestamp", timestamp);
        write_kind(w, "Gauges", metrics, count, METRIC_GAUGE, uptime_s);
        put_empty(w, "Points");
        write_kind(w, "Counters", metrics, count, METRIC_COUNTER, uptime_s);
        write_kind(w, "Samples", metrics, count, METRIC_SAMPLE, uptime_s);
        json_writer_end_object(w);
}

// Names in Prometheus have letters, digits, underscores and colons only.
static void write_name(FILE *file, const char *name)
{
        if (text_is_digit(*name))
                fputc('_', file);
        for (; *name != '\0'; name++)
                fputc(text_is_letter(*name) || text_is_digit(*name) || *name == ':' ? *name : '_',
                      file);
}

static void write_label_value(FILE *file, const char *value)
{
        for (; *value != '\0'; value++) {
                if (*value == '"' || *value == '\\')
                        fputc('\\', file);
                fputc(*value == '\n' ? ' ' : *value, file);
        }
}

static void write_line(FILE *file, const struct metric *metric, const char *ending, double number)
{
        char value[JSON_DOUBLE_MAX];

        write_name(file, metric->name);
        fputs(ending, file);
        for (unsigned i = 0; i < metric->label_count; i++) {
                fprintf(file, "%s%s=\"", i == 0 ? "{" : ",", metric->labels[i].name);
                write_label_value(file, metric->labels[i].value);
                fputc('"', file);
        }
        json_format_double(number, value);
        fprintf(file, "%s %s\n", metric->label_count > 0 ? "}" : "", isnan(number) ? "NaN" : value);
}

static void write_buckets(FILE *file, const struct metric *metric)
{
        struct metric bucket = {.name = metric->name, .label_count = 1, .labels = {{"le", ""}}};
        struct metric_label *bound = &bucket.labels[0];
        uint64_t count = 0;

        for (unsigned i = 0; i < HISTOGRAM_BOUNDS; i++) {
                count += metric->histogram->buckets[i];
                snprintf(bound->value, sizeof(bound->value), "%g", bound_ms(i));
                write_line(file, &bucket, "_bucket", (double)count);
        }
        *bound = (struct metric_label){"le", "+Inf"};
        write_line(file, &bucket, "_bucket", (double)metric->count);
}

static void write_quantiles(FILE *file, const struct metric *metric)
{
        static const double ranks[] = {0.5, 0.9, 0.99};
        struct metric line = *metric;
        struct metric_label *label = &line.labels[line.label_count++];

        label->name = "quantile";
        for (size_t i = 0; i < ARRAY_LEN(ranks); i++) {
                snprintf(label->value, sizeof(label->value), "%g", ranks[i]);
                write_line(file, &line, "", metric_quantile(metric, ranks[i], time(NULL)));
        }
}

static void write_sample(FILE *file, const struct metric *metric)
{
        if (metric->histogram != NULL)
                write_buckets(file, metric);
        else if (metric->kind == METRIC_SAMPLE)
                write_quantiles(file, metric);
        if (metric->kind == METRIC_SAMPLE) {
                write_line(file, metric, "_count", (double)metric->count);
                write_line(file, metric, "_sum", metric->value);
        } else {
                write_line(file, metric, "", metric->value);
        }
}

static const char *type_of(const struct metric *metric)
{
        if (metric->kind == METRIC_SAMPLE)
                return metric->histogram != NULL ? "histogram" : "summary";
        return metric->kind == METRIC_GAUGE ? "gauge" : "counter";
}

static void write_head(FILE *file, const struct metric *metric, const char *ending,
                       const char *type)
{
        fputs("# HELP ", file);
        write_name(file, metric->name);
        fprintf(file, "%s %s\n# TYPE ", ending, metric->help);
        write_name(file, metric->name);
        fprintf(file, "%s %s\n", ending, type);
}

// Strict parsers refuse a summary that has a series without a quantile. A gauge may have both.
static void write_namesakes(FILE *file, const struct metric *samples, const struct metric *gauge)
{
        write_head(file, gauge, "", "gauge");
        write_sample(file, gauge);
        write_quantiles(file, samples);
        write_head(file, samples, "_count", "counter");
        write_line(file, samples, "_count", (double)samples->count);
        write_head(file, samples, "_sum", "counter");
        write_line(file, samples, "_sum", samples->value);
}

static void write_prometheus(struct api_writing *writing, const struct metric *metrics,
                             size_t count)
{
        char *text = NULL;
        size_t len = 0;
        FILE *file = open_memstream(&text, &len);

        if (file == NULL) {
                writing->w.failed = true;
                return;
        }
        for (size_t i = 0; i < count; i++) {
                const struct metric *metric = &metrics[i];

                if (i + 1 < count && metric[1].kind != metric->kind &&
                    strcmp(metric[1].name, metric->name) == 0) {
                        write_namesakes(file, metric, &metrics[++i]);
                        continue;
                }
                if (i == 0 || strcmp(metric->name, metric[-1].name) != 0)
                        write_head(file, metric, "", type_of(metric));
                write_sample(file, metric);
        }
        if (fclose(file) != 0)
                writing->w.failed = true;
        else
                api_writing_put_bytes(writing, "text/plain; version=0.0.4; charset=utf-8", text,
                                      len);
        free(text);
}

struct gathered {
        struct metric *metrics;
        size_t count;
        struct arena histograms;
        double uptime_s;
        bool is_for_prometheus;
};

static void write_gathered(struct api_writing *writing)
{
        const struct gathered *g = writing->given;

        // Usual numbers of them stay on the loop, which answers even when all threads are busy.
        if (g->count > READER_TRIAL_ROWS &&
            !work_meter_add(store_meter(writing->view.store), g->count))
                return;
        if (g->is_for_prometheus)
                write_prometheus(writing, g->metrics, g->count);
        else
                write_document(&writing->w, g->uptime_s, g->metrics, g->count);
}

static void release_gathered(void *take_gathered)
{
        struct gathered *g = take_gathered;

        free(g->metrics);
        arena_fini(&g->histograms);
        free(g);
}

// returns  NULL without memory.
static struct gathered *gather(const struct agent *agent, bool is_for_prometheus)
{
        struct gathered *g = memory_get(sizeof(*g));

        *g = (struct gathered){.uptime_s = uptime_s_of(agent),
                               .is_for_prometheus = is_for_prometheus};
        if (agent->control->gather_metrics(agent, &g->metrics, &g->count) < 0) {
                free(g);
                return NULL;
        }
        for (size_t i = 0; i < g->count; i++) {
                const struct histogram **histogram = &g->metrics[i].histogram;

                if (*histogram != NULL)
                        *histogram = memcpy(arena_get(&g->histograms, sizeof(**histogram)),
                                            *histogram, sizeof(**histogram));
        }
        return g;
}

// Whether an Accept header names Prometheus' format: OpenMetrics, or text/plain with its version.
static bool accepts_prometheus(const char *accept)
{
        static const char open[] = "application/openmetrics-text", plain[] = "text/plain";

        while (accept != NULL && *accept != '\0') {
                size_t len, parameter;

                accept += strspn(accept, " ,");
                len = strcspn(accept, ",; ");
                if (len == sizeof(open) - 1 && strncasecmp(accept, open, len) == 0)
                        return true;
                parameter = len + strspn(accept + len, "; ");
                if (len == sizeof(plain) - 1 && strncasecmp(accept, plain, len) == 0 &&
                    strcspn(accept + parameter, ",; ") == 13 &&
                    strncmp(accept + parameter, "version=0.4.0", 13) == 0)
                        return true;
                accept += strcspn(accept, ",");
        }
        return false;
}

void api_agent_metrics(struct http_request *request, void *app)
{
        const char *format = http_request_param(request, "format");
        bool prometheus = (format != NULL && strcmp(format, "prometheus") == 0) ||
                          accepts_prometheus(http_request_header(request, "Accept"));
        static const struct api_query query = {
            .write = write_gathered, .release = release_gathered, .is_own = true};
        struct api *api = app;
        struct gathered *gathered;

        if (prometheus && api->agent->config->prometheus_retention_ms == 0) {
                http_reply_text(request, 415,
                                "Prometheus is not enabled since its retention time is not "
                                "positive");
                return;
        }
        gathered = gather(api->agent, prometheus);
        if (gathered != NULL)
                api_read_own(api, request, &query, "", gathered);
        else
                http_reply_text(request, 500, "out of memory");
}

// --- The stream: a document now and one for each interval.

#define STREAM_INTERVAL_MS 10000u
#define GZIP_WINDOW        (15 + 16)
#define FLUSH_BYTES        16 // that Z_SYNC_FLUSH may add to deflateBound()

struct stream {
        const struct agent *agent;
        struct http_request *request;
        uv_timer_t timer;
        char *text; // the latest document
        size_t len, sent;
        bool is_gzip;
        z_stream deflater;
};

// Each document is flushed, so that the client can read it before the next one comes.
static void compress_document(struct stream *stream)
{
        z_stream *z = &stream->deflater;
        size_t bound = deflateBound(z, stream->len) + FLUSH_BYTES;
        char *packed = memory_resize(NULL, bound);

        z->next_in = (Bytef *)stream->text;
        z->avail_in = (uInt)stream->len;
        z->next_out = (Bytef *)packed;
        z->avail_out = (uInt)bound;
        (void)deflate(z, Z_SYNC_FLUSH);
        free(stream->text);
        stream->text = packed;
        stream->len = bound - z->avail_out;
}

static void on_interval(uv_timer_t *timer)
{
        struct stream *stream = timer->data;
        struct metric *metrics;
        struct json_writer w;
        size_t count;

        // A client that has not read the last document misses this one.
        if (stream->sent < stream->len ||
            stream->agent->control->gather_metrics(stream->agent, &metrics, &count) < 0)
                return;
        json_writer_init(&w, true);
        write_document(&w, uptime_s_of(stream->agent), metrics, count);
        json_writer_finish(&w);
        free(metrics);
        free(stream->text);
        stream->text = json_writer_take(&w, &stream->len);
        if (stream->is_gzip && stream->text != NULL)
                compress_document(stream);
        stream->sent = stream->text != NULL ? 0 : stream->len;
        http_reply_stream_continue(stream->request);
}

static long read_stream(void *arg, char *out, size_t size)
{
        struct stream *stream = arg;
        size_t left = stream->len - stream->sent, len = left < size ? left : size;

        if (len == 0)
                return HTTP_STREAM_WAIT;
        memcpy(out, stream->text + stream->sent, len);
        stream->sent += len;
        return (long)len;
}

static void free_stream(uv_handle_t *timer)
{
        struct stream *stream = timer->data;

        if (stream->is_gzip)
                deflateEnd(&stream->deflater);
        free(stream->text);
        free(stream);
}

static void end_stream(void *arg)
{
        uv_close((uv_handle_t *)&((struct stream *)arg)->timer, free_stream);
}

void api_agent_metrics_stream(struct http_request *request, void *app)
{
        struct stream *stream = calloc(1, sizeof(*stream));
        const struct api *api = app;

        if (stream == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        stream->agent = api->agent;
        stream->request = request;
        stream->is_gzip = http_request_takes_gzip(request) &&
                          deflateInit2(&stream->deflater, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW, 8,
                                       Z_DEFAULT_STRATEGY) == Z_OK;
        if (stream->is_gzip)
                http_reply_header(request, "Content-Encoding", "gzip");
        uv_timer_init(&api->agent->loop, &stream->timer);
        stream->timer.data = stream;
        uv_timer_start(&stream->timer, on_interval, 0, STREAM_INTERVAL_MS);
        api_reply_endless(request, "application/json", read_stream, end_stream, stream);
}
