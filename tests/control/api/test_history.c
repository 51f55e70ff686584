#include <criterion/criterion.h>
#include <string.h>

#include "control/api/v1/lictor/history.h"

static void expect_written(const struct history *history, unsigned seconds, const char *part)
{
        struct json_writer w;

        json_writer_init(&w, false);
        history_write(history, seconds, &w);
        cr_expect_not_null(memmem(w.data, w.len, part, strlen(part)), "%s in %.*s", part,
                           (int)w.len, w.data);
        json_writer_fini(&w);
}

Test(history, rates_are_by_second_also_after_the_ring_wraps_and_workers_change)
{
        struct runtime_worker_info workers[] = {{.name = "new"}, {.name = "old"}};
        struct runtime_counters *counters = &workers[1].counters;
        struct history history = {0};

        expect_written(&history, HISTORY_SECONDS, "[]");
        for (uint64_t second = 1; second <= 200; second++) {
                counters->answered += second;
                counters->busy_cycles += 25;
                counters->total_cycles += 100;
                counters->dns_dropped[DNS_DROP_DENIED] += second == 199;
                history_add(&history, &workers[1], 1, second * 1000);
        }
        expect_written(&history, HISTORY_SECONDS, "\"Answered\":[81,82,");
        expect_written(&history, 2, "\"Drops\":{\"denied\":[1,0]},\"Busy\":[0.25,0.25]");
        expect_written(&history, 1, "\"Drops\":{},");
        counters->answered += 40;
        history_add(&history, workers, 2, 204000);
        expect_written(&history, 2, "\"new\",\"Received\":[0,0],\"Answered\":[0,0]");
        expect_written(&history, 2, "\"old\",\"Received\":[0,0],\"Answered\":[200,10]");
        history_fini(&history);
}
