#include "control/cli/capture/top.h"

#include <errno.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <uv.h>

#include "control/base/json/json_read.h"
#include "control/base/text/duration.h"
#include "control/base/text/strconv.h"
#include "control/cli/capture/commands.h"
#include "control/cli/capture/terminal.h"
#include "control/cli/common/client_flags.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

#define PATIENCE_S   30
#define PROBLEM_SIZE 512u

struct top {
        struct client_options client;
        int64_t interval_ns;
        uint64_t limit;
        bool is_once, is_json, is_live;
        struct http_multi *calls;
        long status;    // of the last request
        bool is_denied; // the survey: asking again would only fill the agent's log
        char problem[PROBLEM_SIZE], no_survey[PROBLEM_SIZE];
        json_t *report; // the last good one
};

static int set_option(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct top *top = context;
        bool is_good = true;

        if (flag->kind == FLAG_BOOL) {
                top->is_once = strcmp(value, "true") == 0;
        } else if (flag->kind == FLAG_INT) {
                *why = "expected 1 to 100";
                is_good = go_parse_uint(value, &top->limit) == NULL && top->limit >= 1 &&
                          top->limit <= 100;
        } else if (flag->kind == FLAG_DURATION) {
                *why = "expected whole seconds from 1s to 1m";
                is_good = duration_parse(value, &top->interval_ns) == 0 && top->interval_ns > 0 &&
                          top->interval_ns <= 60 * NS_PER_S && top->interval_ns % NS_PER_S == 0;
        } else {
                *why = "expected pretty or json";
                top->is_json = strcmp(value, "json") == 0;
                is_good = top->is_json || strcmp(value, "pretty") == 0;
        }
        return is_good ? 0 : -EINVAL;
}

static const struct flag flags[] = {
    {"format", FLAG_STRING, "<format>", "pretty, or json for one object a line.", set_option, NULL},
    {"interval", FLAG_DURATION, "<duration>", "The time that a report covers. Default: 1s.",
     set_option, NULL},
    {"limit", FLAG_INT, "<number>", "Names and clients to list. Default: 10.", set_option, NULL},
    {"once", FLAG_BOOL, "", "Print one report and end.", set_option, NULL},
    CLIENT_FLAGS,
};

const struct flag_set top_flag_set = {
    "Usage: lictor top [options]",
    "  Shows what an agent is doing: DNS rates, response codes and drops, how busy\n"
    "  each worker is, the most frequent names and clients, Raft, gossip and memory.\n"
    "\n"
    "      $ lictor top\n"
    "      $ lictor top -once -format=json",
    flags,
    ARRAY_LEN(flags),
};

// returns  the answer, or NULL with @problem set.
static json_t *ask(struct top *top, const char *path, char problem[PROBLEM_SIZE])
{
        const struct client_call call = {
            .method = "GET", .path = path, .timeout_s = top->interval_ns / NS_PER_S + PATIENCE_S};
        struct pending pending = {0};
        json_t *answer = NULL;
        char body[PROBLEM_SIZE - 32];

        http_multi_begin(top->calls, &top->client, &call, &pending);
        while (!pending.done && !terminal_wants_end())
                terminal_poll(top->calls);
        top->status = pending.done && pending.result == 0 ? pending.reply.status : 0;
        if (top->status == 200)
                answer = json_read(pending.reply.body, pending.reply.length, 0, NULL);
        if (top->status == 0)
                terminal_safe(pending.error, problem, PROBLEM_SIZE);
        else if (answer == NULL)
                snprintf(problem, PROBLEM_SIZE, "%s (%ld)",
                         terminal_safe(pending.reply.body, body, sizeof(body)), top->status);
        http_multi_forget(top->calls, &pending);
        return answer;
}

// The survey takes an interval and so sets the pace; a pause stands in for one that failed.
static json_t *survey(struct top *top)
{
        const uint64_t end_ns = uv_hrtime() + (uint64_t)top->interval_ns;
        json_t *answer = NULL;
        char path[80];

        snprintf(path, sizeof(path), "/v1/lictor/top?duration=%ds&limit=%d",
                 (int)(top->interval_ns / NS_PER_S), (int)top->limit);
        if (!top->is_denied) {
                answer = ask(top, path, top->no_survey);
                top->is_denied = top->status == 403;
        }
        while (answer == NULL && top->report != NULL && uv_hrtime() < end_ns &&
               !terminal_wants_end())
                terminal_poll(top->calls);
        return answer;
}

// returns  false with top->problem set.
static bool refresh(struct top *top)
{
        struct top_sources from = {.survey = survey(top), .no_survey = top->no_survey};
        json_t *report = NULL;
        char path[80];

        snprintf(top->problem, sizeof(top->problem), "out of memory");
        snprintf(path, sizeof(path), "/v1/lictor/workers?seconds=%d",
                 (int)(top->interval_ns / NS_PER_S));
        from.workers = ask(top, path, top->problem);
        if (from.workers != NULL)
                from.self = ask(top, "/v1/agent/self", top->problem);
        if (from.self != NULL)
                from.metrics = ask(top, "/v1/agent/metrics", top->problem);
        if (from.metrics != NULL)
                report = top_report(&from);
        json_decref(from.survey);
        json_decref(from.workers);
        json_decref(from.self);
        json_decref(from.metrics);
        if (report == NULL)
                return false;
        json_decref(top->report);
        top->report = report;
        top->problem[0] = '\0';
        return true;
}

static void show(struct top *top)
{
        struct winsize size = {0};

        if (top->is_json) {
                json_dumpf(top->report, stdout,
                           JSON_COMPACT | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(10));
                putchar('\n');
                return;
        }
        if (!top->is_once && !top->is_live)
                top->is_live = terminal_take();
        if (top->is_live && (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) < 0 || size.ws_row == 0))
                size = (struct winsize){.ws_row = 24, .ws_col = 80};
        top_draw((struct top_screen){.file = stdout, .rows = size.ws_row, .columns = size.ws_col},
                 top->report, top->problem);
}

// A live screen waits for an agent that has gone; scripts get an error.
static int run(struct top *top)
{
        do {
                const bool is_current = refresh(top);

                if (terminal_wants_end())
                        break;
                if (!is_current && !top->is_live) {
                        fprintf(stderr, "Error querying the agent: %s\n", top->problem);
                        return 1;
                }
                show(top);
                if (fflush(stdout) != 0)
                        return 1;
        } while (!top->is_once);
        return 0;
}

int command_top(int argc, char *const argv[])
{
        struct top top = {.interval_ns = NS_PER_S, .limit = 10};
        int rest = 0, status;
        const enum flags_outcome outcome = flags_parse(&top_flag_set, argc, argv, &top, &rest);

        if (outcome != FLAGS_OK)
                return outcome != FLAGS_HELP;
        if (rest < argc)
                return client_too_many(0, argc - rest);
        top.calls = http_multi_create();
        if (top.calls == NULL) {
                fputs("Error: out of memory\n", stderr);
                return 1;
        }
        terminal_catch_signals();
        status = run(&top);
        terminal_release();
        json_decref(top.report);
        http_multi_destroy(top.calls);
        return status;
}
