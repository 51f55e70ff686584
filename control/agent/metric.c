#include "control/agent/metric.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lictor/bytes.h"

struct metric metric_of_summary(const char *name, const char *help, const struct summary *summary)
{
        return (struct metric){.name = name,
                               .help = help,
                               .kind = METRIC_SAMPLE,
                               .value = summary->sum_ms,
                               .count = summary->count,
                               .max = summary->max_ms,
                               .summary = *summary};
}

int metric_order(const void *left, const void *right)
{
        const struct metric *a = left, *b = right;
        int order = strcmp(a->name, b->name);

        if (order == 0)
                order = (int)b->kind - (int)a->kind;
        for (unsigned i = 0; order == 0 && i < a->label_count && i < b->label_count; i++)
                order = strcmp(a->labels[i].value, b->labels[i].value);
        return order != 0 ? order : (int)a->label_count - (int)b->label_count;
}

unsigned metric_recent(const struct metric *metric, uint64_t skipped, time_t now_s,
                       struct metric_sample out[METRIC_RECENT_MAX])
{
        unsigned count = 0;

        for (size_t k = 0; k < ARRAY_LEN(metric->summary.windows); k++) {
                const struct summary_window *window = &metric->summary.windows[k];
                const unsigned kept = window->count < SUMMARY_SLOTS ? window->count : SUMMARY_SLOTS;
                const time_t age = now_s / SUMMARY_WINDOW_S - window->number;

                for (unsigned i = 0; (age == 0 || age == 1) && i < kept; i++)
                        if (window->count_before + window->samples[i].position >= skipped)
                                out[count++] = (struct metric_sample){window->samples[i].ms,
                                                                      (double)window->count / kept};
        }
        return count;
}

static int by_duration(const void *left, const void *right)
{
        const struct metric_sample *a = left, *b = right;

        return (a->ms > b->ms) - (a->ms < b->ms);
}

double metric_quantile(const struct metric *metric, double rank, time_t now_s)
{
        struct metric_sample samples[METRIC_RECENT_MAX];
        const unsigned count = metric_recent(metric, 0, now_s, samples);
        double total = 0, below = 0;

        qsort(samples, count, sizeof(samples[0]), by_duration);
        for (unsigned i = 0; i < count; i++)
                total += samples[i].weight;
        for (unsigned i = 0; i < count; i++) {
                below += samples[i].weight;
                if (below >= rank * total)
                        return samples[i].ms;
        }
        return NAN;
}

double metric_deviation(const struct metric *metric)
{
        const struct summary *s = &metric->summary;
        const double count = (double)s->count;

        if (s->count < 2)
                return 0;
        return sqrt(fmax(0, s->sum_of_squares - s->sum_ms * s->sum_ms / count) / (count - 1));
}
