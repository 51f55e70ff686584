#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/base/hosts/lookup.h"

// Nothing here asks a name server; tests/e2e/checks/test_names.py does.

#define LOOKUPS 4

struct told {
        struct hosts *hosts;
        struct host_lookup *lookups[LOOKUPS], *victim; // the victim is cancelled by the first told
        char order[LOOKUPS + 1];
        int error;
        union name_address first;
};

static void on_found(void *arg, const struct host_answer *answer)
{
        struct told *told = arg;

        told->error = answer->error;
        if (answer->count > 0)
                told->first = answer->addresses[0];
        told->order[strlen(told->order)] = 'x';
        hosts_cancel(told->victim);
        told->victim = NULL;
}

static void start(uv_loop_t *loop, struct told *told)
{
        *told = (struct told){0};
        uv_loop_init(loop);
        cr_assert_eq(hosts_create(loop, &told->hosts), 0);
}

static void stop(uv_loop_t *loop, struct told *told)
{
        hosts_destroy(told->hosts);
        uv_run(loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(loop), 0, "handles are left");
}

Test(hosts, what_needs_no_name_server_is_found_after_return)
{
        static const struct {
                const char *host, *address;
                int error;
        } cases[] = {
            {"10.1.2.3", "10.1.2.3", 0},
            {"fd00::1", "fd00::1", 0},
            {"localhost", "127.0.0.1", 0},
            {"db.LocalHost", "127.0.0.1", 0},
            {"", "", -ENOENT},
        };
        char long_name[300];
        struct told told;
        uv_loop_t loop;

        start(&loop, &told);
        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
                char address[INET6_ADDRSTRLEN] = "";

                told.order[0] = '\0';
                cr_assert_not_null(hosts_find(told.hosts, cases[i].host, 53, 0, on_found, &told));
                cr_expect_str_empty(told.order, "%s was told too early", cases[i].host);
                uv_run(&loop, UV_RUN_DEFAULT);
                cr_expect_str_eq(told.order, "x");
                cr_expect_eq(told.error, cases[i].error, "%s", cases[i].host);
                if (told.error != 0)
                        continue;
                uv_ip_name(&told.first.any, address, sizeof(address));
                // The system's file may put ::1 first.
                cr_expect(strcmp(address, cases[i].address) == 0 || strcmp(address, "::1") == 0,
                          "%s is %s", cases[i].host, address);
                cr_expect_eq(told.first.four.sin_port, htons(53));
        }
        memset(long_name, 'n', sizeof(long_name) - 1);
        long_name[sizeof(long_name) - 1] = '\0';
        hosts_find(told.hosts, long_name, 0, 0, on_found, &told);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_eq(told.error, -ENOENT);
        stop(&loop, &told);
}

Test(hosts, a_cancelled_lookup_is_not_told)
{
        struct told told;
        uv_loop_t loop;

        start(&loop, &told);
        for (int i = 0; i < LOOKUPS; i++)
                told.lookups[i] = hosts_find(told.hosts, "127.0.0.1", 0, 0, on_found, &told);
        hosts_cancel(told.lookups[2]);
        // Whichever is told first, it ends one that is still to be told.
        told.victim = told.lookups[0];
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_str_eq(told.order, "xx");
        stop(&loop, &told);
}

Test(hosts, those_who_wait_are_told_when_all_ends)
{
        struct told told;
        uv_loop_t loop;

        start(&loop, &told);
        hosts_find(told.hosts, "127.0.0.1", 0, 0, on_found, &told);
        stop(&loop, &told);
        cr_expect_str_eq(told.order, "x");
}

Test(hosts, failures_are_worded_as_by_go)
{
        static const struct {
                int error;
                const char *text;
        } cases[] = {
            {-ENOENT, "lookup db.test: no such host"},
            {-ETIMEDOUT, "lookup db.test: i/o timeout"},
            {-EIO, "lookup db.test: server misbehaving"},
        };
        char text[HOSTS_FAILURE_MAX];

        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
                cr_expect_str_eq(hosts_failure("db.test", cases[i].error, text), cases[i].text);
}
