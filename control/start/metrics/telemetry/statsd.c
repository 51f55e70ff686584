#include "control/start/metrics/telemetry/statsd.h"

#include <stdio.h>
#include <string.h>

#define RESERVED_IN_NAME ":|@#,"
#define RESERVED_IN_TAG  "|#,"

struct writer {
        struct byte_buffer *out;
        const struct statsd_dialect *dialect;
        const struct metric *metric;
};

static void put(struct byte_buffer *out, const char *text)
{
        byte_buffer_append(out, text, strlen(text));
}

static void replace_reserved(struct byte_buffer *out, size_t from, const char *reserved)
{
        for (size_t i = from; i < out->len; i++)
                if (out->bytes[i] <= ' ' || strchr(reserved, out->bytes[i]) != NULL)
                        out->bytes[i] = '_';
}

// Without an exponent, which not every server reads, and without trailing zeros.
static void put_number(struct byte_buffer *out, double number, int decimals)
{
        char text[64];
        size_t length;

        snprintf(text, sizeof(text), "%.*f", decimals, number);
        length = strlen(text);
        while (text[length - 1] == '0')
                length--;
        byte_buffer_append(out, text, length - (text[length - 1] == '.'));
}

static void put_name(const struct writer *w)
{
        const struct metric *metric = w->metric;
        const size_t start = w->out->len;
        const char *rest = metric->name;

        if (metric->kind == METRIC_GAUGE && w->dialect->hostname != NULL) {
                byte_buffer_append(w->out, rest, metric->prefix_length);
                put(w->out, w->dialect->hostname);
                put(w->out, ".");
                rest += metric->prefix_length;
        }
        put(w->out, rest);
        for (unsigned i = 0; !w->dialect->has_tags && i < metric->label_count; i++) {
                put(w->out, ".");
                put(w->out, metric->labels[i].value);
        }
        replace_reserved(w->out, start, RESERVED_IN_NAME);
}

static void put_tag(struct byte_buffer *out, size_t index, const char *name, const char *value)
{
        size_t start;

        put(out, index == 0 ? "|#" : ",");
        start = out->len;
        put(out, name != NULL ? name : "");
        put(out, *value != '\0' ? ":" : "");
        put(out, value);
        replace_reserved(out, start, RESERVED_IN_TAG);
}

static void put_line(const struct writer *w, double value, const char *type, double sample_rate)
{
        const size_t common = json_array_size(w->dialect->tags);

        put_name(w);
        put(w->out, ":");
        put_number(w->out, value, 6);
        put(w->out, type);
        if (sample_rate < 1) {
                put(w->out, "|@");
                put_number(w->out, sample_rate, 15);
        }
        for (size_t i = 0; i < common; i++)
                put_tag(w->out, i, json_string_value(json_array_get(w->dialect->tags, i)), "");
        for (unsigned i = 0; w->dialect->has_tags && i < w->metric->label_count; i++)
                put_tag(w->out, common + i, w->metric->labels[i].name, w->metric->labels[i].value);
        put(w->out, "\n");
}

static void put_durations(const struct writer *w, const struct metric *before, time_t now_s)
{
        const double added = (double)(w->metric->count - before->count);
        struct metric_sample samples[METRIC_RECENT_MAX];
        const unsigned count = metric_recent(w->metric, before->summary.count, now_s, samples);

        for (unsigned i = 0; i < count; i++)
                put_line(w, samples[i].ms, "|ms", count / added);
        if (count == 0 && w->metric->value >= before->value)
                put_line(w, (w->metric->value - before->value) / added, "|ms", 1 / added);
}

static void put_metric(const struct writer *w, const struct metric *before, time_t now_s)
{
        const struct metric *metric = w->metric;

        if (metric->kind == METRIC_GAUGE) {
                // To statsd a sign means a change.
                if (metric->value < 0 && !w->dialect->has_tags)
                        put_line(w, 0, "|g", 1);
                put_line(w, metric->value, "|g", 1);
        } else if (metric->kind == METRIC_COUNTER && metric->value > before->value) {
                put_line(w, metric->value - before->value, "|c", 1);
        } else if (metric->kind == METRIC_SAMPLE && metric->count > before->count) {
                put_durations(w, before, now_s);
        }
}

void statsd_write(struct byte_buffer *out, const struct statsd_dialect *dialect,
                  const struct metric_reading *before, const struct metric_reading *now)
{
        static const struct metric unseen = {0};
        size_t next = 0;

        for (size_t i = 0; i < now->count; i++) {
                const struct metric *metric = &now->metrics[i], *old = &unseen;

                // Servers want one type for a name.
                if (i > 0 && metric[-1].kind != metric->kind &&
                    strcmp(metric[-1].name, metric->name) == 0)
                        continue;
                while (next < before->count && metric_order(&before->metrics[next], metric) < 0)
                        next++;
                if (next < before->count && metric_order(&before->metrics[next], metric) == 0)
                        old = &before->metrics[next++];
                put_metric(&(struct writer){out, dialect, metric}, old, now->at_s);
        }
}
