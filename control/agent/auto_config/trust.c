#include <stdlib.h>

#include "control/agent/auto_config/auto_config_internal.h"
#include "control/agent/connect/ca_tasks.h"
#include "control/base/bytes/memory.h"
#include "control/state/store/store.h"
#include "control/wire/tls/context.h"

bool auto_config_is_offered(const struct config *config)
{
        return setting_bool(config->merged, "auto_encrypt.allow_tls", false) ||
               setting_bool(config->merged, "auto_config.authorization.enabled", false);
}

void auto_config_apply(struct agent *agent, const json_t *enrollment)
{
        const json_t *leaf = json_object_get(enrollment, "Leaf");
        json_t *roots = ca_trusted_pem(json_object_get(enrollment, "Roots"));
        const struct tls_automatic automatic = {
            .certificate = json_text(leaf, "CertPEM"),
            .key = json_text(leaf, "PrivateKeyPEM"),
            .authorities = json_text(enrollment, "Authorities"),
            .mesh_authorities = json_string_value(roots),
            .verify_server_hostname = json_schema_bool(enrollment, "VerifyServerHostname")};
        char error[TLS_ERROR_MAX];

        if (tls_context_set_automatic(agent->tls, &automatic, error, sizeof(error)) < 0)
                log_error(agent->log, AUTO_CONFIG_LOG, "cannot use the certificates: error=\"%s\"",
                          error);
        else if (leaf != NULL)
                log_info(agent->log, AUTO_CONFIG_LOG, "automatically upgraded to TLS: serial=%s",
                         json_text(leaf, "SerialNumber"));
        json_decref(roots);
}

// --- A server follows the roots in its own store, so that it admits clients without a leader too.

static void stop_watching(struct task *task)
{
        watch_remove(store_watches(task->agent->store), task->awaited);
        free(task->awaited);
}

static void on_touched(struct watch *watch)
{
        task_resume(watch->arg, NULL, json_null());
        free(watch);
}

static void trust_roots(struct task *task)
{
        json_t *enrollment = json_pack("{so*}", "Roots", agent_ca_load(task->agent->store));
        struct watch *watch = memory_get(sizeof(*watch));

        auto_config_apply(task->agent, enrollment);
        json_decref(enrollment);
        *watch = (struct watch){.fire = on_touched, .arg = task};
        task->awaited = watch;
        task_suspend(task, stop_watching, trust_roots);
        store_watch_document(task->agent->store, watch, CA_DOCUMENT_KIND, CA_DOCUMENT_NAME);
}

void auto_config_maintain(struct agent *agent)
{
        if (agent->server != NULL && auto_config_is_offered(agent->config))
                task_start(agent, trust_roots, json_object(), NULL, NULL);
        else if (agent->config->tls.is_automatic)
                task_start(agent, auto_config_renew,
                           json_pack("{so*}", "Enrollment", json_copy(agent->enrollment)), NULL,
                           NULL);
}
