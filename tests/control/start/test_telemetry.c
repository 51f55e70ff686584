#include <math.h>

#include "control/start/metrics/telemetry/naming.h"
#include "control/start/metrics/telemetry/statsd.h"
#include "lictor/bytes.h"
#include "tests/control/quoted_json.h"

#define NOW_S 1000

static void expect_lines(const char *block, const struct statsd_dialect *dialect,
                         const struct metric *old, const struct metric metrics[], size_t count,
                         const char *expected)
{
        struct metric_reading before = {.count = old != NULL},
                              now = {.count = count, .at_s = NOW_S};
        struct byte_buffer lines = BYTE_BUFFER_INIT;
        json_t *telemetry = quoted_json(block);

        before.metrics = metrics_name(telemetry, old, &before.count);
        now.metrics = metrics_name(telemetry, metrics, &now.count);
        statsd_write(&lines, dialect, &before, &now);
        byte_buffer_append(&lines, "", 1);
        cr_expect_str_eq((char *)lines.bytes, expected, "%s: %s", block, lines.bytes);
        byte_buffer_fini(&lines);
        free(before.metrics);
        free(now.metrics);
        json_decref(telemetry);
}

Test(telemetry, the_longest_rule_decides_about_the_final_name)
{
        static const struct metric metrics[] = {
            {.name = "lictor.c"}, {.name = "consul.a.b"}, {.name = "consul.a"}};
        static const char *const cases[][2] = {
            {"{'prefix_filter': ['', 'consul']}", "consul.a:0|g\nconsul.a.b:0|g\nlictor.c:0|g\n"},
            {"{'prefix_filter': ['+consul.a.', '-consul']}", "consul.a.b:0|g\nlictor.c:0|g\n"},
            {"{'prefix_filter': ['-consul', '+consul']}", "lictor.c:0|g\n"},
            {"{'filter_default': false, 'prefix_filter': ['+l']}", "lictor.c:0|g\n"},
            {"{'metrics_prefix': 'x', 'prefix_filter': ['-x.a.b']}", "lictor.c:0|g\nx.a:0|g\n"},
            {"{'metrics_prefix': ''}", "a:0|g\na.b:0|g\nlictor.c:0|g\n"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                expect_lines(cases[i][0], &(struct statsd_dialect){0}, NULL, metrics,
                             ARRAY_LEN(metrics), cases[i][1]);
}

Test(telemetry, each_dialect_has_its_place_for_labels)
{
        static const struct metric old = {"consul.c", .kind = METRIC_COUNTER, .value = 5};
        static const struct metric metrics[] = {
            {"consul.a", .kind = METRIC_COUNTER},
            {"consul.c", .kind = METRIC_COUNTER, .value = 105},
            {"consul.g", .label_count = 1, .labels = {{"w", "a:1 #|\n"}}, .value = 5.4e11},
        };
        json_t *tags = quoted_json("['env:x']");

        expect_lines("{}", &(struct statsd_dialect){.hostname = "h"}, &old, metrics, 3,
                     "consul.c:100|c\nconsul.h.g.a_1____:540000000000|g\n");
        expect_lines("{}", &(struct statsd_dialect){.has_tags = true, .tags = tags}, &old, metrics,
                     3, "consul.c:100|c|#env:x\nconsul.g:540000000000|g|#env:x,w:a:1____\n");
        json_decref(tags);
}

Test(telemetry, a_duration_is_sent_once_and_the_rate_makes_up_for_those_not_kept)
{
        struct summary summary = {0};
        struct metric old, now;

        summary_add(&summary, 9, NOW_S - 1);
        old = metric_of_summary("consul.t", "", &summary);
        summary_add(&summary, 0.25, NOW_S);
        now = metric_of_summary("consul.t", "", &summary);
        expect_lines("{}", &(struct statsd_dialect){0}, &old, &now, 1, "consul.t:0.25|ms\n");
        now.count += 3;
        expect_lines("{}", &(struct statsd_dialect){0}, &old, &now, 1, "consul.t:0.25|ms|@0.25\n");
}

Test(telemetry, quantiles_weigh_their_windows_and_expire)
{
        struct summary summary = {0};
        struct metric metric;

        for (int i = 0; i < 64; i++)
                summary_add(&summary, 1e6, NOW_S - 1);
        for (int i = 0; i < 10000; i++)
                summary_add(&summary, i, NOW_S);
        metric = metric_of_summary("t", "", &summary);
        cr_expect_lt(fabs(metric_quantile(&metric, 0.5, NOW_S) - 5000), 1500);
        cr_expect_lt(fabs(metric_quantile(&metric, 0.9, NOW_S) - 9000), 1000);
        cr_expect_gt(metric_quantile(&metric, 1, NOW_S), 10000);
        cr_expect_lt(metric_quantile(&metric, 1, NOW_S + 10), 10000);
        cr_expect(isnan(metric_quantile(&metric, 0.5, NOW_S + 20)));
}
