#include <stdio.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/agent/connect/ca_tasks.h"
#include "control/agent/mesh/mesh.h"
#include "control/agent/task/remote_watch.h"
#include "control/base/bytes/ascii.h"
#include "control/base/log/log.h"
#include "control/cluster/server/server.h"
#include "control/config/settings.h"
#include "control/state/mesh/entries/entry.h"

#define LEADERSHIP_POLL_MS 200
// The entries are compared at least this often, which also undoes a restore in this datacenter.
#define REPLICATION_WAIT_NS  INT64_C(60000000000)
#define REPLICATION_PAUSE_MS 50
// After an answer without news, which a primary that keeps no entries gives at once.
#define REPLICATION_IDLE_MS 1000

// Logged at powers of two, as the cause may last.
static void report(const struct task *task, const char *what)
{
        json_int_t failures = mesh_int(task->vars, "Failures");

        if ((failures & (failures - 1)) == 0)
                log_warn(task->agent->log, "agent.server", "cannot %s, will retry: error=\"%s\"",
                         what, task->error.text);
}

// --- config_entries.bootstrap: each new leader creates those that are missing. The variable Left
// has the entries of this pass, Failed those of the next, for an entry may depend on a later one.

// returns  a new list, or NULL with @error.
static json_t *configured_entries(const struct config *config, struct error *error)
{
        const json_t *given = setting_get(config->merged, "config_entries.bootstrap");
        size_t count = json_is_object(given) ? 1 : json_array_size(given);
        json_t *entries = json_array();

        for (size_t i = 0; i < count; i++) {
                json_t *entry =
                    entry_decode(json_is_array(given) ? json_array_get(given, i) : given, error);

                json_object_del(entry, "ModifyIndex");
                if (json_array_append_new(entries, entry) < 0 || !entry_check(entry, error)) {
                        mesh_fail_within(error, "config_entries.bootstrap[%zu]: ", i);
                        json_decref(entries);
                        return NULL;
                }
        }
        return entries;
}

int mesh_check_config(const struct config *config, char *error, size_t error_size)
{
        struct error cause = {0};
        json_t *entries = configured_entries(config, &cause);

        if (entries == NULL)
                return error_set(error, error_size, "%s", cause.text);
        json_decref(entries);
        return 0;
}

static void bootstrap(struct task *task);

static void on_bootstrapped(struct task *task)
{
        json_t *entry = mesh_at(task->vars, "Left", 0);
        char what[200];

        if (task->result == NULL) {
                snprintf(what, sizeof(what), "apply configuration entry \"%s\" / \"%s\"",
                         json_text(entry, "Kind"), entry_name(entry));
                report(task, what);
                json_array_append(task_var(task, "Failed"), entry);
        }
        json_array_remove(task_var(task, "Left"), 0);
        bootstrap(task);
}

static void begin_pass(struct task *task, const char *list)
{
        json_object_set_new(task->vars, "Left", json_copy(task_var(task, list)));
        json_object_set_new(task->vars, "Failed", json_array());
}

static void bootstrap(struct task *task)
{
        json_t *entry = mesh_at(task->vars, "Left", 0);
        bool leads = server_leads(task->agent->server);

        if (!leads || entry == NULL)
                task->agent->mesh_bootstrapping = !leads;
        if (leads && entry != NULL) {
                mesh_await(task, &mesh_entry_apply,
                           json_pack("{sssO}", "Op", "upsert-cas", "Entry", entry), true,
                           on_bootstrapped);
                return;
        }
        begin_pass(task, leads ? "Failed" : "Entries");
        if (leads && mesh_has(task->vars, "Left"))
                task_back_off(task, bootstrap);
        else
                task_sleep(task, LEADERSHIP_POLL_MS, 0, bootstrap);
}

// --- Replication: the variable Listed is the primary's last answer, Index that of the last one
// applied.

static void fetch(struct task *task);
static void apply_listed(struct task *task);

static void on_applied(struct task *task)
{
        const json_int_t index = mesh_int(task_var(task, "Listed"), "Index");

        if (mesh_has(task->result, "Value")) {
                apply_listed(task);
                return;
        }
        json_object_del(task->vars, "Listed");
        remote_watch_again(task, index);
}

static void apply_listed(struct task *task)
{
        if (server_leads(task->agent->server))
                mesh_await(task, &mesh_entry_replicate,
                           json_pack("{sOsO}", "Kinds", task_var(task, "Kinds"), "Entries",
                                     json_object_get(task_var(task, "Listed"), "Entries")),
                           true, on_applied);
        else
                fetch(task);
}

static void on_listed(struct task *task)
{
        if (!mesh_has(task->result, "ResultsFilteredByACLs"))
                json_object_del(task->vars, "Filtered");
        else if (mesh_set_add(task->vars, "Filtered"))
                log_warn(task->agent->log, "agent.server",
                         "some config entries or intentions are not replicated: the replication "
                         "token may not read them");
        task_keep(task, "Listed");
        apply_listed(task);
}

static void fetch(struct task *task)
{
        const struct agent *agent = task->agent;
        const char *primary = agent->config->primary_datacenter;
        const char *token = acl_own_secret(agent, OWN_TOKEN_REPLICATION);
        // The anonymous token may see only some entries, and the others would be deleted here.
        bool lacks_token = acl_enforced(agent) &&
                           !acl_resolver_default_allows(agent->acl_resolver) && *token == '\0';

        if (lacks_token && server_leads(agent->server) && mesh_set_add(task->vars, "Warned"))
                log_warn(agent->log, "agent.server",
                         "config entries and intentions are not replicated until there is a "
                         "replication token");
        if (!server_leads(agent->server) || !agent_knows_datacenter(agent, primary) ||
            lacks_token) {
                remote_watch_postpone(task, LEADERSHIP_POLL_MS);
                return;
        }
        mesh_await(task, &mesh_entry_list_all,
                   json_pack("{sssssOsO*sI}", "Datacenter", primary, "Token", token, "Kinds",
                             task_var(task, "Kinds"), "MinQueryIndex", task_var(task, "Index"),
                             "MaxQueryTime", (json_int_t)REPLICATION_WAIT_NS),
                   false, on_listed);
}

static void on_replication_failed(struct task *task)
{
        report(task, "replicate config entries");
}

static const struct remote_watch replication = {fetch, on_replication_failed, REPLICATION_PAUSE_MS,
                                                REPLICATION_IDLE_MS, 0};

// Exports are each datacenter's own.
static json_t *replicated_kinds(void)
{
        json_t *kinds = json_array();

        for (size_t i = 0; i < entry_kind_count; i++) {
                if (strcmp(entry_kinds[i]->name, ENTRY_EXPORTS) != 0 &&
                    entry_kinds[i]->write != ENTRY_BY_NOBODY)
                        json_array_append_new(kinds, json_string(entry_kinds[i]->name));
        }
        return kinds;
}

void mesh_start(struct agent *agent)
{
        struct error ignored = {0};
        json_t *entries;

        mesh_follow_defaults(agent);
        if (agent->server == NULL)
                return;
        if (!agent_ca_is_primary(agent)) {
                remote_watch_start(agent, &replication,
                                   json_pack("{so}", "Kinds", replicated_kinds()), NULL);
                return;
        }
        entries = configured_entries(agent->config, &ignored);
        if (json_array_size(entries) > 0) {
                struct task *task =
                    task_start(agent, bootstrap, json_pack("{sO}", "Entries", entries), NULL, NULL);

                task->on_error = on_bootstrapped;
                begin_pass(task, "Entries");
                agent->mesh_bootstrapping = true;
        }
        json_decref(entries);
}
