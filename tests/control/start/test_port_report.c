#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/start/reports/port_report.h"
#include "lictor/bytes.h"

static struct port_told told;

// The lines that a change makes, without their times.
static char *report(const struct runtime_port_status *now, uint64_t now_ms)
{
        struct log log = {.level = LOG_LEVEL_INFO};
        char *text = NULL;
        size_t size = 0;

        log.stream = open_memstream(&text, &size);
        port_report(&told, now, &log, now_ms);
        fclose(log.stream);
        return text;
}

static void expect(const struct runtime_port_status *now, uint64_t now_ms, const char *level,
                   const char *wanted)
{
        char *text = report(now, now_ms);

        cr_expect_not_null(strstr(text, level), "%s: %s", level, text);
        cr_expect_not_null(strstr(text, wanted), "%s: %s", wanted, text);
        free(text);
}

static void expect_silence(const struct runtime_port_status *now, uint64_t now_ms)
{
        char *text = report(now, now_ms);

        cr_expect_str_empty(text);
        free(text);
}

Test(port_report, tells_each_change_once)
{
        struct runtime_port_status s = {.name = "net_vhost0"};

        expect_silence(&s, 1000);
        s.is_up = true;
        expect(&s, 2000, "[INFO]", "Port is up: port=net_vhost0 losses=0");
        expect_silence(&s, 3000);
        s.is_up = false;
        s.losses = 1;
        expect(&s, 4000, "[WARN]", "Port is down: port=net_vhost0 losses=1");
        snprintf(s.problem, sizeof(s.problem), "no such device");
        expect(&s, 5000, "[ERROR]",
               "Failed to open port anew: port=net_vhost0 error=\"no such dev");
        expect_silence(&s, 6000);
        s.problem[0] = '\0';
        s.reopened = 1;
        expect(&s, 7000, "[INFO]", "Opened port anew, as its device was gone: port=net_vhost0");
        s.kernel_reopened = 1;
        expect(&s, 8000, "[WARN]", "kernel interface anew");
}

Test(port_report, tells_of_a_loss_between_two_looks)
{
        struct runtime_port_status s = {.name = "net_tap0", .is_up = true};

        free(report(&s, 1000));
        s.losses = 1;
        expect(&s, 2000, "[INFO]", "Port is up: port=net_tap0 losses=1");
}

Test(port_report, tells_who_claims_an_address_and_when_that_ends)
{
        struct runtime_port_status s = {.name = "net_tap0",
                                        .is_contested = true,
                                        .claim = "address=10.99.0.2 mac=02:00:00:00:00:09"};

        expect(&s, 1000, "[WARN]", "port=net_tap0 address=10.99.0.2 mac=02:00:00:00:00:09");
        expect_silence(&s, 2000);
        s.is_contested = false;
        expect(&s, 40000, "[INFO]", "No other station claims our addresses any more");
}

Test(port_report, sums_up_a_link_that_flaps)
{
        struct runtime_port_status s = {.name = "net_tap0"};
        unsigned lines = 0;

        for (uint64_t ms = 60000; ms < 119000; ms += 1000) {
                char *text;

                s.is_up = !s.is_up;
                s.losses += !s.is_up;
                text = report(&s, ms);
                lines += *text != '\0';
                free(text);
        }
        cr_expect_eq(lines, 8);
        expect(&s, 120000, "[INFO]", "Port is up: port=net_tap0 losses=29");
}
