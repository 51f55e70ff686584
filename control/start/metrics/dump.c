#include <stdbool.h>
#include <stdlib.h>
#include <time.h>

#include "control/start/metrics/metrics.h"

static void write_name(const struct metric *metric, FILE *out)
{
        fputs(metric->name, out);
        for (unsigned i = 0; i < metric->label_count; i++)
                fprintf(out, ".%s", metric->labels[i].value);
}

void metrics_dump(const struct agent *agent, FILE *out)
{
        char time_text[40] = "";
        struct metric *metrics;
        time_t now = time(NULL);
        struct tm local;
        size_t count;

        if (metrics_gather(agent, &metrics, &count) < 0)
                return;
        localtime_r(&now, &local);
        strftime(time_text, sizeof(time_text), "%Y-%m-%d %H:%M:%S %z %Z", &local);
        for (size_t i = 0; i < count; i++) {
                static const char kinds[] = {
                    [METRIC_GAUGE] = 'G', [METRIC_COUNTER] = 'C', [METRIC_SAMPLE] = 'S'};
                const struct metric *metric = &metrics[i];

                fprintf(out, "[%s][%c] '", time_text, kinds[metric->kind]);
                write_name(metric, out);
                if (metric->kind == METRIC_GAUGE)
                        fprintf(out, "': %.3f\n", metric->value);
                else
                        fprintf(out, "': Count: %.0f Sum: %.3f\n",
                                metric->kind == METRIC_SAMPLE ? (double)metric->count
                                                              : metric->value,
                                metric->value);
        }
        fflush(out);
        free(metrics);
}
