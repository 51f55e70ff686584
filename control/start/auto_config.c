#include <errno.h>
#include <signal.h>
#include <stdlib.h>

#include "control/agent/acl/resolver.h"
#include "control/agent/auto_config/auto_config.h"
#include "control/agent/connect/connect.h"
#include "control/base/hosts/lookup.h"
#include "control/start/start_internal.h"
#include "control/start/upgrade/upgrade.h"
#include "control/wire/tls/context.h"

// The first enrollment precedes the agent's parts, because auto_config changes the settings that
// they start with. It has the loop to itself, with the few parts that it needs.

static void on_ended(void *arg, const struct error *error, json_t *enrollment)
{
        struct agent *agent = arg;

        (void)error;
        agent->enrollment = json_incref(enrollment);
        uv_stop(&agent->loop);
}

static void try_servers(struct task *task)
{
        task_run(task, auto_config_enroll, json_object(), task_return);
}

// With auto_encrypt the agent starts all the same and goes on asking, also servers found by gossip.
static void on_failed(struct task *task)
{
        log_warn(task->agent->log, "agent.auto_config", "%s", task->error.text);
        if (auto_config_configures(task->agent->config))
                task_back_off(task, try_servers);
        else
                task_return(task);
}

static int ask_servers(struct agent *agent, char *error, size_t error_size)
{
        int ret = acl_resolver_create(agent, error, error_size);

        if (ret == 0 && (hosts_create(&agent->loop, &agent->hosts) < 0 ||
                         connect_create(agent, NULL, NULL) < 0))
                ret = error_set(error, error_size, "out of memory");
        if (ret == 0) {
                signal(SIGHUP, SIG_IGN);
                task_start(agent, try_servers, json_object(), on_ended, agent)->on_error =
                    on_failed;
                uv_run(&agent->loop, UV_RUN_DEFAULT);
        }
        task_cancel_all(&agent->scheduler);
        connect_destroy(agent->connect);
        hosts_destroy(agent->hosts);
        acl_resolver_stop(agent->acl_resolver);
        uv_run(&agent->loop, UV_RUN_NOWAIT);
        acl_resolver_destroy(agent->acl_resolver);
        agent->hosts = NULL;
        agent->acl_resolver = NULL;
        return ret;
}

static int take_settings(struct agent *agent, char *error, size_t error_size)
{
        struct config_report report;
        struct config *config;
        int ret = successor_build_config(&agent->input, &config, &report);

        if (ret < 0)
                error_set(error, error_size, "the settings of auto_config cannot be used: %s",
                          report.error != NULL ? report.error : "out of memory");
        config_report_fini(&report);
        if (ret < 0)
                return ret;
        config_destroy(agent->config);
        agent->config = config;
        agent->input.advertise_address = config->advertise_address;
        tls_context_close(agent->tls);
        agent->tls = NULL;
        ret = tls_files_read(&config->tls, &agent->tls_files, error, error_size);
        return ret < 0 ? ret : agent_start_tls(agent, error, error_size);
}

int agent_auto_config(struct agent *agent, char *error, size_t error_size)
{
        int ret = 0;

        if (!agent->config->tls.is_automatic)
                return 0;
        agent->enrollment = auto_config_load(agent->config);
        if (agent->enrollment == NULL)
                ret = ask_servers(agent, error, error_size);
        agent->input.automatic = json_object_get(agent->enrollment, "Settings");
        if (agent->input.automatic != NULL)
                ret = take_settings(agent, error, error_size);
        if (ret == 0 && agent->enrollment != NULL)
                auto_config_apply(agent, agent->enrollment);
        return ret;
}
