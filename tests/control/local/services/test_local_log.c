#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "control/local/services/local_internal.h"
#include "tests/control/local/services/local_fixture.h"

struct lines {
        struct log_sink sink;
        char text[8192];
        unsigned count;
};

static void take(void *arg, const char *line, size_t len)
{
        struct lines *lines = arg;
        size_t used = strlen(lines->text);

        cr_assert_lt(used + len, sizeof(lines->text));
        memcpy(lines->text + used, line, len);
        lines->count++;
}

static void listen_to(struct local_fixture *f, struct lines *lines)
{
        *lines = (struct lines){.sink = {.level = LOG_LEVEL_INFO, .write = take, .arg = lines}};
        log_add_sink(&f->log, &lines->sink);
}

static void set_status(struct local_fixture *f, const char *status)
{
        local_update_ttl(f->local, "web", status, "no answer", local_fixture_done, f);
}

Test(local_report, a_check_that_flaps_is_named_a_few_times)
{
        struct local_fixture f = {0};
        struct local_metrics figures;
        struct lines lines;

        local_fixture_start(&f, "{}");
        local_fixture_check(&f, "{\"ID\":\"web\",\"Name\":\"w\",\"TTL\":\"10m\"}");
        listen_to(&f, &lines);
        set_status(&f, "passing");
        set_status(&f, "passing");
        cr_expect_eq(lines.count, 1, "%s", lines.text);
        cr_expect_not_null(strstr(lines.text, "[INFO]  agent: Check is now passing: check=web"),
                           "%s", lines.text);
        for (int i = 0; i < 50; i++)
                set_status(&f, i % 2 == 0 ? "critical" : "passing");
        cr_expect_eq(lines.count, 5, "%s", lines.text);
        cr_expect_not_null(strstr(lines.text, "[WARN]  agent: Check is now critical: check=web "
                                              "output=\"no answer\""),
                           "%s", lines.text);
        local_metrics(f.local, &figures);
        cr_expect_eq(figures.check_changes, 51);
        local_run_deadlines(f.local, f.local->now_ms + 50000);
        cr_expect_eq(lines.count, 5, "%s", lines.text);
        local_run_deadlines(f.local, f.local->now_ms + 10000);
        cr_expect_eq(lines.count, 6, "%s", lines.text);
        cr_expect_not_null(strstr(lines.text, "is now passing: check=web flaps=51"), "%s",
                           lines.text);
        log_remove_sink(&f.log, &lines.sink);
        local_fixture_stop(&f);
}

Test(local_report, a_check_that_never_passed_says_why_at_once)
{
        struct local_fixture f = {0};
        struct lines lines;

        local_fixture_start(&f, "{\"check_update_interval\":\"5m\"}");
        local_fixture_check(&f, "{\"ID\":\"web\",\"Name\":\"w\",\"TTL\":\"10m\"}");
        listen_to(&f, &lines);
        set_status(&f, "critical");
        local_update_ttl(f.local, "web", "critical", "still none", local_fixture_done, &f);
        cr_expect_eq(lines.count, 1, "%s", lines.text);
        cr_expect_str_eq(store_check_get(f.store, "node1", "web")->check.output, "no answer");
        log_remove_sink(&f.log, &lines.sink);
        local_fixture_stop(&f);
}

Test(local_report, services_that_cannot_be_registered_share_a_line)
{
        struct local_fixture f = {0};
        struct local_metrics figures;
        struct lines lines;
        char service[64];

        local_fixture_start(&f, "{}");
        listen_to(&f, &lines);
        f.is_down = true;
        for (int i = 0; i < 100; i++) {
                snprintf(service, sizeof(service), "{\"Name\":\"web%d\"}", i);
                local_fixture_service(&f, service);
        }
        cr_expect_lt(lines.count, 10, "%s", lines.text);
        local_metrics(f.local, &figures);
        cr_expect_geq(figures.sync_failures, 100);
        log_remove_sink(&f.log, &lines.sink);
        local_fixture_stop(&f);
}
