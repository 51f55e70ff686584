#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "control/agent/auto_config/auto_config.h"
#include "control/base/log/log_file.h"
#include "control/cli/agent/agent_flags.h"
#include "control/cli/cli.h"
#include "control/cli/hints/hints.h"
#include "control/start/privileges.h"
#include "control/start/start.h"
#include "control/start/upgrade/upgrade.h"
#include "lictor/version.h"

// How long the end of the agent waits for a reader of its last lines.
#define LAST_LINES_MS 1000u

static const char *yes_no(bool value)
{
        return value ? "true" : "false";
}

// The lines that Consul 1.16 adds to the banner, and its end.
static void print_security(const struct log *log, const struct config *config)
{
        static const char *const versions[] = {"TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2",
                                               "TLSv1_3"};
        const struct config_tls_listener *https = &config->tls.listeners[TLS_HTTPS];
        const struct config_tls_listener *grpc = &config->tls.listeners[TLS_GRPC];
        const struct config_tls_listener *rpc = &config->tls.listeners[TLS_RPC];
        char text[1024];

        snprintf(text, sizeof(text),
                 "          gRPC-TLS: %d\n"
                 "       ACL Enabled: %s\n"
                 "ACL Default Policy: %s\n"
                 "         HTTPS TLS: Verify Incoming: %s, Verify Outgoing: %s, Min Version: %s\n"
                 "          gRPC TLS: Verify Incoming: %s, Min Version: %s\n"
                 "  Internal RPC TLS: Verify Incoming: %s, Verify Outgoing: %s "
                 "(Verify Hostname: %s), Min Version: %s\n\n"
                 "==> Log data will now stream in as it occurs:\n\n",
                 config->ports.grpc_tls, yes_no(config->acl.enabled),
                 config->acl.default_allows ? "allow" : "deny", yes_no(https->verify_incoming),
                 yes_no(https->verify_outgoing), versions[https->min_version],
                 yes_no(grpc->verify_incoming), versions[grpc->min_version],
                 yes_no(rpc->verify_incoming), yes_no(rpc->verify_outgoing),
                 yes_no(config->tls.verify_server_hostname), versions[rpc->min_version]);
        log_print(log, false, text);
}

// The block operators' scripts look for, labels right-aligned as Consul prints it.
static void print_banner(const struct agent *agent)
{
        const struct log *log = agent->log;
        const struct config *config = agent->config;
        char *text;

        if (asprintf(&text,
                     "==> Starting Lictor agent...\n"
                     "           Version: '%s' (Consul API %s)\n"
                     "        Build Date: '" LICTOR_BUILD_DATE "'\n"
                     "           Node ID: '%s'\n"
                     "         Node name: '%s'\n"
                     "        Datacenter: '%s' (Segment: '%s')\n"
                     "            Server: %s (Bootstrap: %s)\n"
                     "       Client Addr: %s (HTTP: %d, HTTPS: %d, gRPC: %d, DNS: %d)\n"
                     "      Cluster Addr: %s (LAN: %d, WAN: %d)\n"
                     "           Encrypt: Gossip: %s, TLS-Outgoing: %s, TLS-Incoming: %s, "
                     "Auto-Encrypt-TLS: %s\n",
                     LICTOR_VERSION, LICTOR_CONSUL_API_VERSION, agent->node_id, config->node_name,
                     config->datacenter, config->server ? "<all>" : "", yes_no(config->server),
                     yes_no(config->bootstrap), config->client_text, config->ports.http,
                     config->ports.https, config->ports.grpc, config->ports.dns,
                     config->advertise_address, config->ports.serf_lan, config->ports.serf_wan,
                     yes_no(config->gossip.key[0] != '\0'),
                     yes_no(config->tls.listeners[TLS_RPC].verify_outgoing),
                     yes_no(config->tls.listeners[TLS_RPC].verify_incoming),
                     yes_no(config->tls.is_automatic)) < 0)
                return;
        log_print(log, false, text);
        free(text);
        print_security(log, config);
}

// Logged, and printed where the operator looks for errors: after the log, which may go there, too.
static void report_failure(const struct log *log, const char *error)
{
        char line[1100];

        log_error(log, "agent", "Error starting agent: error=\"%s\"", error);
        snprintf(line, sizeof(line), "==> %s\n", error);
        log_flush(log, LAST_LINES_MS);
        log_print(log, true, line);
        successor_fail(error);
}

static void print_hint(const struct log *log, const struct config_ports *ports, int error)
{
        char *hint = hint_second_agent(ports, error);

        if (hint != NULL)
                log_print(log, true, hint);
        free(hint);
}

static int run_agent(const struct agent_options *options, const struct config_report *report)
{
        const struct config_ports ports = options->config->ports;
        const bool awaits_settings = auto_config_configures(options->config);
        struct agent *agent = calloc(1, sizeof(*agent));
        char error[1024] = "out of memory";
        int ret = agent != NULL ? agent_prepare(agent, options, error, sizeof(error)) : -ENOMEM;
        int status = 1;

        if (ret < 0) {
                report_failure(options->log, error);
                print_hint(options->log, &ports, ret);
                free(agent);
                return 1;
        }
        if (!awaits_settings)
                print_banner(agent);
        for (size_t i = 0; i < report->warning_count; i++)
                log_warn(options->log, "agent", "%s", report->warnings[i]);
        ret = agent_start(agent, awaits_settings ? print_banner : NULL, error, sizeof(error));
        if (ret == 0) {
                status = agent_run(agent);
        } else {
                successor_withdraw(agent);
                report_failure(options->log, error);
        }
        if (!agent_stop(agent)) {
                log_stop(options->log, LAST_LINES_MS);
                _exit(status);
        }
        print_hint(options->log, &ports, ret);
        free(agent);
        return status;
}

static uint64_t now_ns(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME, &now);
        return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static int open_log(const struct config *config, struct log *log)
{
        const struct log_file_options options = {.path = config->log_file,
                                                 .bytes_max = config->log_rotate_bytes,
                                                 .duration_ns = config->log_rotate_ns,
                                                 .files_max = config->log_rotate_files};
        char error[512];

        agent_start_pool();
        log->json = config->log_json;
        if (*config->syslog_facility != '\0') {
                if (log_syslog_open(config->syslog_facility) < 0) {
                        fprintf(stderr, "==> Syslog setup failed: invalid facility: %s\n",
                                config->syslog_facility);
                        return -EINVAL;
                }
                log->syslog = true;
        }
        if (*config->log_file != '\0' &&
            log_file_open(&options, now_ns(), &log->file, error, sizeof(error)) < 0) {
                fprintf(stderr, "==> %s\n", error);
                return -EINVAL;
        }
        if (log_start(log) < 0) {
                fprintf(stderr, "==> cannot start the log's threads\n");
                return -EAGAIN;
        }
        return 0;
}

static int build_and_run(const struct agent_flags *flags)
{
        struct log log = {.stream = stdout};
        struct agent_options options = {
            .input = flags->input,
            .log = &log,
        };
        struct config_report report;
        int ret = successor_build_config(&options.input, &options.config, &report), status = 1;

        if (ret < 0) {
                fprintf(stderr, "==> %s\n", report.error != NULL ? report.error : strerror(-ret));
                if (flags->source_count == 0 && flags->fragment_count == 0 && !flags->dev_mode &&
                    json_object_size(flags->settings) == 0)
                        fputs("    To try it out, keeping nothing: lictor agent -dev\n"
                              "    With your settings: lictor agent -config-dir=/etc/lictor.d\n",
                              stderr);
                successor_fail(report.error != NULL ? report.error : strerror(-ret));
        } else if (log_level_parse(options.config->log_level_text, &log.level) < 0) {
                fprintf(stderr,
                        "==> Invalid log level: %s. Valid log levels are: [TRACE DEBUG INFO WARN "
                        "ERR]\n",
                        options.config->log_level_text);
                config_destroy(options.config);
        } else if ((ret = privileges_drop(options.config)) < 0) {
                fprintf(stderr, "==> cannot drop capabilities: %s\n", strerror(-ret));
                config_destroy(options.config);
        } else if (open_log(options.config, &log) < 0) {
                config_destroy(options.config);
        } else {
                status = run_agent(&options, &report);
        }
        log_stop(&log, LAST_LINES_MS);
        log_file_close(log.file);
        config_report_fini(&report);
        return status;
}

int command_agent(int argc, char *const argv[])
{
        struct agent_flags flags;
        int status = agent_flags_parse(argc, argv, &flags);

        if (status >= 0)
                return status;
        status = successor_begin(argv);
        if (status < 0)
                fprintf(stderr, "==> cannot take over from the old process: %s\n",
                        strerror(-status));
        status = status < 0 ? 1 : build_and_run(&flags);
        successor_end();
        agent_flags_fini(&flags);
        return status;
}
