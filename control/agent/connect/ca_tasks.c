#include "control/agent/connect/ca_tasks.h"

#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "control/agent/acl/resolver.h"
#include "control/agent/connect/connect_internal.h"
#include "control/agent/connect/leaves.h"
#include "control/base/json/json_read.h"
#include "control/cluster/server/server.h"
#include "control/config/blocks/connect.h"
#include "control/config/settings.h"
#include "control/state/store/store.h"

#define LEADERSHIP_POLL_MS 1000
#define DUTIES_INTERVAL_MS 60000
#define UPDATE_POLL_MS     20

json_t *agent_ca_load(const struct store *store)
{
        const struct document_record *record =
            store_document_get(store, CA_DOCUMENT_KIND, CA_DOCUMENT_NAME);
        json_t *state, *root;
        size_t i;

        if (record == NULL)
                return NULL;
        state =
            json_read(record->document.json, strlen(record->document.json), JSON_ALLOW_NUL, NULL);
        json_object_update_new(
            state, json_pack("{sIsI}", "CreateIndex", (json_int_t)record->head.create_index,
                             "ModifyIndex", (json_int_t)record->head.modify_index));
        // A root without an index came with the last change; the next change stores that index.
        json_array_foreach(json_object_get(state, "Roots"), i, root)
        {
                if (json_object_get(root, "CreateIndex") == NULL)
                        json_object_set(root, "CreateIndex", json_object_get(state, "ModifyIndex"));
        }
        return state;
}

json_t *agent_ca_roots(const json_t *state)
{
        json_t *roots = json_deep_copy(json_object_get(state, "Roots")), *root;
        char domain[SPIFFE_PART_SIZE];
        size_t i;

        json_array_foreach(roots, i, root)
        {
                json_object_del(root, "TrustedUntil");
                json_object_set(root, "ModifyIndex", json_object_get(state, "ModifyIndex"));
        }
        return json_pack("{ss ss so}", "ActiveRootID", json_text(ca_active_root(state), "ID"),
                         "TrustDomain", ca_trust_domain(state, domain), "Roots", roots);
}

bool agent_ca_trust_domain(const struct store *store, char out[SPIFFE_PART_SIZE])
{
        json_t *state = agent_ca_load(store);

        if (state == NULL)
                return false;
        ca_trust_domain(state, out);
        json_decref(state);
        return true;
}

bool agent_ca_is_primary(const struct agent *agent)
{
        const struct config *config = agent->config;

        return *config->primary_datacenter == '\0' ||
               strcasecmp(config->primary_datacenter, config->datacenter) == 0;
}

// --- An update: the state Before is transformed in a thread, and stored if nobody else came first.

static void begin_update(struct task *task);

static void return_state(struct task *task)
{
        task_finish(task, agent_ca_load(task->agent->store));
}

static void on_stored(struct task *task)
{
        const json_t *state = task_var(task, "State");
        bool is_stored = json_integer_value(task->result) > 0;
        char domain[SPIFFE_PART_SIZE];

        if (is_stored)
                log_info(task->agent->log, "connect.ca",
                         "updated the certificate authority: trust_domain=%s active_root=%s",
                         ca_trust_domain(state, domain), json_text(ca_active_root(state), "ID"));
        task_catch_up(task, is_stored ? return_state : begin_update);
}

static void store_state(struct task *task)
{
        const json_t *before = task_var(task, "Before");
        char *text = json_dumps(task_var(task, "State"), JSON_COMPACT);
        struct document_op ops[] = {
            {DOCUMENT_CHECK,
             {CA_DOCUMENT_KIND, CA_DOCUMENT_NAME, NULL},
             (uint64_t)json_schema_int(before, "ModifyIndex")},
            {DOCUMENT_SET, {CA_DOCUMENT_KIND, CA_DOCUMENT_NAME, text}, 0},
        };

        if (text == NULL)
                task_finish(task, NULL);
        else if (json_equal(before, task_var(task, "State")))
                return_state(task);
        else
                task_propose(task, ops, 2, on_stored);
        free(text);
}

static json_t *take_intermediate(json_t *vars, struct error *error)
{
        return ca_secondary_finish(json_object_get(vars, "State"), json_text(vars, "Intermediate"),
                                   error) < 0
                   ? NULL
                   : json_null();
}

static void on_intermediate(struct task *task)
{
        task_keep(task, "Intermediate");
        task_work(task, take_intermediate, store_state);
}

static void on_transformed(struct task *task)
{
        const struct agent *agent = task->agent;
        json_t *request = json_object_get(task_var(task, "State"), "CSR");

        if (request == NULL)
                store_state(task);
        else
                connect_call(task, "ConnectCA.SignIntermediate",
                             json_pack("{ss ss sO}", "Datacenter",
                                       agent->config->primary_datacenter, "Token",
                                       acl_agent_token(agent->acl_resolver, OWN_TOKEN_REPLICATION),
                                       "CSR", request),
                             on_intermediate);
}

static json_t *transform(json_t *vars, struct error *error)
{
        const json_t *primary = json_object_get(vars, "Primary");
        json_t *state = json_object_get(vars, "State");
        int ret = primary != NULL ? ca_secondary_update(state, primary, time(NULL), error)
                                  : ca_primary_update(state, time(NULL), error);

        return ret < 0 ? NULL : json_null();
}

static void on_primary_roots(struct task *task)
{
        task_keep(task, "Primary");
        task_work(task, transform, on_transformed);
}

// The agent's own settings count only for the first state, as in Consul.
static int configure_first(const json_t *merged, json_t *state, struct error *error)
{
        const char *provider = setting_string(merged, "connect.ca_provider", "");
        json_t *configuration =
            json_pack("{ss so}", "Provider", *provider != '\0' ? provider : "consul", "Config",
                      ca_settings_of_file(setting_get(merged, "connect.ca_config")));
        int ret = ca_configure(state, configuration, error);

        json_decref(configuration);
        return ret;
}

static void begin_update(struct task *task)
{
        const struct config *config = task->agent->config;
        const json_t *configuration = task_var(task, "Configuration");
        json_t *before = agent_ca_load(task->agent->store);
        struct error error = {.text = "out of memory"};
        int ret = json_object_update_new(
            task->vars,
            json_pack("{so so?}", "State", before != NULL ? json_deep_copy(before) : json_object(),
                      "Before", before));

        if (ret == 0 && configuration != NULL)
                ret = ca_configure(task_var(task, "State"), configuration, &error);
        else if (ret == 0 && before == NULL)
                ret = configure_first(config->merged, task_var(task, "State"), &error);
        if (ret < 0)
                task_fail_with(task, &error);
        else if (agent_ca_is_primary(task->agent))
                task_work(task, transform, on_transformed);
        else
                connect_call(task, "ConnectCA.Roots",
                             json_pack("{ss}", "Datacenter", config->primary_datacenter),
                             on_primary_roots);
}

static void end_update(struct task *task)
{
        task->agent->connect->updating = NULL;
}

// One at a time, so that many first uses do not generate a key each.
void agent_ca_update(struct task *task)
{
        if (task->agent->connect->updating != NULL) {
                task_sleep(task, UPDATE_POLL_MS, UPDATE_POLL_MS, agent_ca_update);
                return;
        }
        task->agent->connect->updating = task;
        task->cleanup = end_update;
        task_catch_up(task, begin_update);
}

static bool exists(const struct agent *agent)
{
        return store_document_get(agent->store, CA_DOCUMENT_KIND, CA_DOCUMENT_NAME) != NULL;
}

static void load_or_make(struct task *task)
{
        if (exists(task->agent))
                return_state(task);
        else
                agent_ca_update(task);
}

void agent_ca_open(struct task *task)
{
        task_catch_up(task, load_or_make);
}

// --- The leader's periodic work.

static void attend(struct task *task);

static void on_primary_changed(struct task *task)
{
        json_object_set(task->vars, "PrimaryIndex", json_object_get(task->result, "Index"));
        attend(task);
}

static void on_attended(struct task *task)
{
        json_object_del(task->vars, "Failures");
        if (agent_ca_is_primary(task->agent))
                task_sleep(task, DUTIES_INTERVAL_MS, 0, attend);
        else
                roots_read(task, task->agent->config->primary_datacenter,
                           (uint64_t)json_schema_int(task->vars, "PrimaryIndex"),
                           DUTIES_INTERVAL_MS, on_primary_changed);
}

static void on_duty_failed(struct task *task)
{
        json_int_t failures = json_schema_int(task->vars, "Failures");

        // Logged at powers of two: a cause such as older servers may last for days.
        if ((failures & (failures - 1)) == 0)
                log_warn(task->agent->log, "connect.ca",
                         "cannot update the certificate authority, will retry: error=\"%s\"",
                         task->error.text);
        task_back_off(task, attend);
}

static void attend(struct task *task)
{
        const struct agent *agent = task->agent;

        if (server_leads(agent->server) &&
            (exists(agent) || config_connect_requested(agent->config)))
                task_run(task, agent_ca_update, json_object(), on_attended);
        else
                task_sleep(task, LEADERSHIP_POLL_MS, 0, attend);
}

void agent_ca_start(struct agent *agent)
{
        if (agent->server != NULL && config_connect_enabled(agent->config))
                task_start(agent, attend, json_object(), NULL, NULL)->on_error = on_duty_failed;
}
