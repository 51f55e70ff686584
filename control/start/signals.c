#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/start/metrics/metrics.h"
#include "control/start/notify.h"
#include "control/start/periodic/periodic.h"
#include "control/start/reports/descriptor_report.h"
#include "control/start/reports/drop_report.h"
#include "control/start/reports/port_report.h"
#include "control/start/start_internal.h"
#include "control/start/upgrade/upgrade.h"
#include "dataplane/port/ethdev/eal.h"
#include "lictor/bytes.h"

// Signals, and messages to the operator and the service manager.

#define REPORT_INTERVAL_MS 1000u

static void print_metrics(const struct agent *agent)
{
        char *text = NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);

        if (out == NULL)
                return;
        metrics_dump(agent, out);
        if (fclose(out) == 0)
                log_print(agent->log, true, text);
        free(text);
}

static void on_reloaded(void *arg, const char *error)
{
        const struct agent *agent = arg;

        if (error != NULL)
                log_error(agent->log, "agent", "Failed to reload: error=\"%s\"", error);
}

static void on_signal(uv_signal_t *handle, int number)
{
        struct agent *agent = handle->data;
        const struct config *config = agent->config;
        bool leave =
            number == SIGTERM ? config->leave_on_terminate : !config->skip_leave_on_interrupt;

        if (upgrade_takes_signal(agent->upgrade, number))
                return;
        if (number == SIGUSR1) {
                print_metrics(agent);
                return;
        }
        log_info(agent->log, "agent", "Caught: signal=%s",
                 number == SIGHUP    ? "hangup"
                 : number == SIGTERM ? "terminated"
                                     : "interrupt");
        if (number == SIGHUP) {
                agent_reload(agent, on_reloaded, agent);
                return;
        }
        if (leave) {
                log_info(agent->log, "agent", "Gracefully shutting down agent...");
                (void)agent_leave(agent, NULL, NULL);
        } else {
                // Consul's status is 1, which a service manager would show as a failure.
                agent_end(agent, number == SIGTERM && agent->notifier != NULL ? 0 : 1);
        }
}

static void on_report(uv_timer_t *timer)
{
        struct agent *agent = timer->data;

        eal_run_timers();
        drop_report_run(agent->drop_report, agent->runtime, agent->log, uv_now(&agent->loop));
        descriptor_report_run(agent->descriptor_report, agent, uv_now(&agent->loop));
}

int agent_start_handles(struct agent *agent, char *error, size_t error_size)
{
        static const int numbers[] = {SIGHUP, SIGTERM, SIGINT, SIGUSR1};

        snprintf(error, error_size, "out of memory");
        agent->drop_report = drop_report_create();
        agent->descriptor_report = descriptor_report_create();
        if (agent->drop_report == NULL || agent->descriptor_report == NULL)
                return -ENOMEM;
        if (notifier_create(&agent->notifier, &agent->loop) < 0)
                log_warn(agent->log, "agent", "cannot tell the service manager of the agent: %s",
                         getenv("NOTIFY_SOCKET"));
        for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
                uv_signal_init(&agent->loop, &agent->signals[i]);
                agent->signals[i].data = agent;
        }
        uv_timer_init(&agent->loop, &agent->report_timer);
        uv_timer_init(&agent->loop, &agent->end_timer);
        uv_timer_init(&agent->loop, &agent->catch_up_timer);
        agent->report_timer.data = agent->end_timer.data = agent->catch_up_timer.data = agent;
        agent->handles_open = true;
        port_report_last_words(agent->log);
        for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
                if (uv_signal_start(&agent->signals[i], on_signal, numbers[i]) < 0)
                        return -EIO;
        }
        uv_timer_start(&agent->report_timer, on_report, REPORT_INTERVAL_MS, REPORT_INTERVAL_MS);
        return periodic_start(agent, error, error_size);
}

// An agent that is to join others serves when it has joined.
void agent_tell_ready(struct agent *agent)
{
        const struct config_pool *lan = &agent->config->gossip.lan;

        if (agent->started && (agent->joined || lan->retry_join_count + lan->start_join_count == 0))
                notifier_ready(agent->notifier);
}

void agent_stop_handles(struct agent *agent)
{
        if (!agent->handles_open)
                return;
        port_report_last_words(NULL);
        for (size_t i = 0; i < ARRAY_LEN(agent->signals); i++)
                uv_close((uv_handle_t *)&agent->signals[i], NULL);
        uv_close((uv_handle_t *)&agent->report_timer, NULL);
        uv_close((uv_handle_t *)&agent->end_timer, NULL);
        uv_close((uv_handle_t *)&agent->catch_up_timer, NULL);
        periodic_stop(agent);
        notifier_destroy(agent->notifier);
        agent->notifier = NULL;
}
