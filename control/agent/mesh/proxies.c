#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/agent/mesh/mesh.h"
#include "control/agent/task/remote_watch.h"
#include "control/base/bytes/memory.h"
#include "control/base/log/log.h"
#include "control/config/settings.h"
#include "control/local/services/local.h"
#include "control/local/services/local_proxies.h"
#include "control/state/mesh/central.h"

// enable_central_service_config: a task for each registration of a proxy follows its defaults.

#define DEFAULTS                                                                                   \
        "ProxyConfig UpstreamConfigs Mode TransparentProxy MeshGateway Expose AccessLogs "         \
        "EnvoyExtensions"
// After an answer without news, which servers that keep no entries give at once.
#define IDLE_MS 2000

struct proxy {
        const struct service_record *registered;
        struct watch watch;
};

static void on_defaults(struct task *task)
{
        const struct service_record *own = ((struct proxy *)task->data)->registered;
        struct service_record *merged = central_apply(own, task->result);

        local_set_proxy(
            task->agent->local, own->service.id,
            (mesh_count(task->result, DEFAULTS) > 0 ? merged : own)->service.proxy_json);
        record_release(&merged->head);
        remote_watch_again(task, mesh_int(task->result, "Index"));
}

static void on_failed(struct task *task)
{
        log_debug(task->agent->log, "agent", "cannot read a proxy's defaults: error=\"%s\"",
                  task->error.text);
}

static void ask(struct task *task)
{
        const struct catalog_service *service = &((struct proxy *)task->data)->registered->service;
        json_t *args = central_request(service);

        mesh_put_text(args, "Token", acl_own_secret(task->agent, OWN_TOKEN_AGENT));
        mesh_put_text(args, "Token", local_service_token(task->agent->local, service->id));
        json_object_set(args, "MinQueryIndex", task_var(task, "Index"));
        mesh_await(task, &mesh_service_config, args, false, on_defaults);
}

static void watch_registration(struct watch *watch)
{
        struct task *task = watch->arg;
        const char *id = ((struct proxy *)task->data)->registered->service.id;

        if (local_is_defined_by(task->agent->local, id, task_var(task, "Definition")))
                watch_add(local_watches(task->agent->local), watch, LOCAL_WATCH_SERVICE,
                          WATCH_EXACT, id, strlen(id));
        else
                task_cancel(task);
}

static void clean_up(struct task *task)
{
        struct proxy *proxy = task->data;

        watch_remove(local_watches(task->agent->local), &proxy->watch);
        record_release(&proxy->registered->head);
        free(proxy);
}

static void on_registered(void *arg, const struct service_record *record, json_t *definition)
{
        static const struct remote_watch defaults = {ask, on_failed, .idle_ms = IDLE_MS};
        struct agent *agent = arg;
        struct proxy *proxy;
        struct task *task;

        if (agent->connect == NULL)
                return;
        proxy = memory_get(sizeof(*proxy));
        task = remote_watch_start(agent, &defaults, json_pack("{sO}", "Definition", definition),
                                  proxy);
        *proxy = (struct proxy){record, {.fire = watch_registration, .arg = task}};
        record_take(&record->head);
        task->cleanup = clean_up;
        watch_registration(&proxy->watch);
}

void mesh_follow_defaults(struct agent *agent)
{
        if (setting_bool(agent->config->merged, "enable_central_service_config", true))
                local_report_proxies(agent->local, on_registered, agent);
}
