#include "control/agent/doctor/doctor.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/cli/agent/agent_flags.h"
#include "control/cli/common/fetch.h"
#include "control/cli/diagnose/commands.h"
#include "control/cli/diagnose/output.h"
#include "control/cli/diagnose/port_test.h"

#define AGENT_FLAGS_MAX 64

struct options {
        struct output_options output;
        char *agent_flags[AGENT_FLAGS_MAX];
        int agent_flag_count;
        const char *user, *port;
};

static int pass_on(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct options *options = context;

        *why = "too many flags";
        if (options->agent_flag_count == AGENT_FLAGS_MAX ||
            asprintf(&options->agent_flags[options->agent_flag_count], "-%s=%s", flag->name,
                     value) < 0)
                return -E2BIG;
        options->agent_flag_count++;
        return 0;
}

static const struct flag flags[] = {
    OUTPUT_FLAGS,
    {"bind", FLAG_STRING, "<address>", "As for the agent.", pass_on, NULL},
    {"config-dir", FLAG_STRING, "<path>", "Examine this folder of settings, not a running agent.",
     pass_on, NULL},
    {"config-file", FLAG_STRING, "<path>", "Examine this file of settings, not a running agent.",
     pass_on, NULL},
    {"config-format", FLAG_STRING, "<format>", "As for the agent.", pass_on, NULL},
    {"data-dir", FLAG_STRING, "<path>", "As for the agent.", pass_on, NULL},
    {"dev", FLAG_BOOL, "", "Examine the settings of a development agent.", pass_on, NULL},
    {"hcl", FLAG_STRING, "<text>", "As for the agent.", pass_on, NULL},
    {"port", FLAG_STRING, "<device>",
     "Test a DPDK port of the running agent, or without a name all of them, by sending it "
     "questions. Run this on another host of the port's network.",
     FLAG_OPTION(port)},
    {"server", FLAG_BOOL, "", "As for the agent.", pass_on, NULL},
    {"user", FLAG_STRING, "<name>",
     "For root, with settings: the agent's user, who must be able to read its files. The default "
     "is the owner of the data folder.",
     FLAG_OPTION(user)},
};

const struct flag_set doctor_flag_set = {
    "Usage: lictor doctor [options]",
    "  Tells how DNS is answered (DPDK, AF_XDP or sockets), why not faster, and what is wrong\n"
    "  with the host, each with a command to fix it. It asks the running agent, which needs\n"
    "  operator:read; given settings, it examines this host for them, with your own rights.\n"
    "  The exit status is 0 without a failure, 2 with one, and 1 after an error.\n"
    "\n"
    "      $ lictor doctor\n"
    "      $ lictor doctor -config-dir=/etc/lictor.d\n"
    "      $ lictor doctor -port -http-addr=10.0.0.5:8500",
    flags,
    ARRAY_LEN(flags),
};

// returns  false for a user who does not exist.
static bool choose_user(const char *name, struct doctor_facts *facts)
{
        const struct passwd *user = NULL;
        struct stat status;

        if (name != NULL)
                user = getpwnam(name);
        else if (stat(facts->data_dir, &status) == 0)
                user = getpwuid(status.st_uid);
        if (user != NULL && geteuid() == 0)
                snprintf(facts->user, sizeof(facts->user), "%s", user->pw_name);
        return name == NULL || user != NULL;
}

static json_t *examine_settings(const struct options *options)
{
        struct config_report problems;
        struct agent_flags parsed;
        struct doctor_facts *facts = NULL;
        struct config *config;
        json_t *report = NULL;

        if (agent_flags_parse(options->agent_flag_count, options->agent_flags, &parsed) >= 0)
                return NULL;
        if (config_build(&parsed.input, &config, &problems) == 0)
                facts = doctor_facts_create(config, &parsed.input);
        if (facts != NULL && !choose_user(options->user, facts)) {
                problems.error = strdup("-user names nobody on this host");
        } else if (facts != NULL) {
                doctor_gather_facts(facts);
                report = doctor_apply_rules(facts);
        }
        if (report == NULL)
                fprintf(stderr, "Error reading the settings: %s\n",
                        problems.error != NULL ? problems.error : "out of memory");
        free(facts);
        config_destroy(config);
        config_report_fini(&problems);
        agent_flags_fini(&parsed);
        return report;
}

static json_t *ask_agent(const struct options *options)
{
        json_t *report =
            fetch_json(&options->output.client, &(struct fetch){.path = "/v1/lictor/doctor",
                                                                .what = "Error asking the agent"});

        if (report == NULL)
                fputs("With ACLs, set CONSUL_HTTP_TOKEN.\n"
                      "Without an agent: lictor doctor -config-dir=/etc/lictor.d, or lictor doctor "
                      "-dev\n",
                      stderr);
        return report;
}

static unsigned count_level(const json_t *findings, const char *level)
{
        unsigned count = 0;

        for (size_t i = 0; i < json_array_size(findings); i++)
                count += strcmp(json_text(json_array_get(findings, i), "Level"), level) == 0;
        return count;
}

static void print_report(const json_t *report)
{
        const json_t *findings = json_object_get(report, "Findings");
        const unsigned failures = count_level(findings, "failure"),
                       warnings = count_level(findings, "warning");

        output_line("%s %s: %u failure%s, %u warning%s",
                    json_is_true(json_object_get(report, "Running")) ? "Agent" : "Settings of",
                    json_text(report, "Node"), failures, failures == 1 ? "" : "s", warnings,
                    warnings == 1 ? "" : "s");
        putchar('\n');
        for (size_t i = 0; i < json_array_size(findings); i++) {
                const json_t *finding = json_array_get(findings, i);
                char label[32];

                snprintf(label, sizeof(label), "%-9.9s%-12.12s", json_text(finding, "Level"),
                         json_text(finding, "Topic"));
                output_folded(label, json_text(finding, "Text"));
                if (*json_text(finding, "Fix") != '\0')
                        output_line("%*s$ %s", (int)strlen(label), "", json_text(finding, "Fix"));
        }
        port_test_print_facts(report);
}

static int run(const struct options *options)
{
        json_t *report = options->port != NULL
                             ? port_test_run(&options->output.client, options->port)
                         : options->agent_flag_count > 0 ? examine_settings(options)
                                                         : ask_agent(options);
        unsigned failures;

        if (report == NULL)
                return 1;
        (options->output.as_json ? output_json : print_report)(report);
        failures = count_level(json_object_get(report, "Findings"), "failure");
        json_decref(report);
        return failures > 0 ? OUTPUT_EXIT_TROUBLE : 0;
}

// The name behind -port may be left out.
static enum flags_outcome parse(int argc, char *const argv[], struct options *options, int *rest)
{
        static char all_ports[] = "-port=";
        char **words = memory_get_zeroed((size_t)argc + 1, sizeof(char *));
        enum flags_outcome outcome;

        for (int i = 0; i < argc; i++) {
                const bool is_port =
                    strcmp(argv[i], "-port") == 0 || strcmp(argv[i], "--port") == 0;

                words[i] = is_port && (i + 1 == argc || *argv[i + 1] == '-') ? all_ports : argv[i];
        }
        outcome = flags_parse(&doctor_flag_set, argc, words, options, rest);
        free((void *)words);
        return outcome;
}

int command_doctor(int argc, char *const argv[])
{
        struct options options = {0};
        int rest = 0, status = 1;
        enum flags_outcome outcome = parse(argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                status = outcome != FLAGS_HELP;
        else if (rest < argc)
                status = client_too_many(0, argc - rest);
        else if (options.agent_flag_count > 0 && options.output.client.http_addr != NULL)
                fputs("Give either settings or -http-addr\n", stderr);
        else if (options.agent_flag_count > 0 && options.port != NULL)
                fputs("Give either settings or -port, which tests a running agent\n", stderr);
        else
                status = run(&options);
        for (int i = 0; i < options.agent_flag_count; i++)
                free(options.agent_flags[i]);
        return status;
}
