#include <time.h>

#include "control/agent/auto_config/auto_config_internal.h"
#include "control/agent/connect/connect.h"

// Up to four minutes, far longer than after a failure: each enrollment may leave a token behind.
#define PAUSE_MS        UINT64_C(1000)
#define PAUSE_DOUBLINGS 8

static json_t *enrolled(const struct task *task, const char *member)
{
        return json_object_get(task_var(task, "Enrollment"), member);
}

static void apply(struct task *task, task_step_fn next)
{
        json_object_del(task->vars, "Failures");
        auto_config_apply(task->agent, task_var(task, "Enrollment"));
        auto_config_save(task, next);
}

// Asking again at once would bring another certificate of the same kind.
static void pause_renewal(struct task *task)
{
        const json_int_t pauses = json_schema_int(task->vars, "Pauses");
        const uint64_t delay_ms = PAUSE_MS << (pauses < PAUSE_DOUBLINGS ? pauses : PAUSE_DOUBLINGS);

        log_warn(task->agent->log, AUTO_CONFIG_LOG,
                 "the new certificate is expired or due for renewal already, check the clocks and "
                 "leaf_cert_ttl: retry_in=%us",
                 (unsigned)(delay_ms / 1000));
        json_object_set_new(task->vars, "Pauses", json_integer(pauses + 1));
        task_sleep(task, delay_ms * 3 / 4, delay_ms / 2, auto_config_renew);
}

static void on_new_leaf(struct task *task)
{
        const json_t *leaf = enrolled(task, "Leaf");
        // No leaf is made with less than a second until its renewal.
        const bool is_due = leaf != NULL && json_schema_int(leaf, "RenewAt") <= time(NULL) + 1;

        if (!is_due)
                json_object_del(task->vars, "Pauses");
        apply(task, is_due ? pause_renewal : auto_config_renew);
}

static void on_enrolled(struct task *task)
{
        task_keep(task, "Enrollment");
        on_new_leaf(task);
}

static void on_roots(struct task *task)
{
        json_object_set(task_var(task, "Enrollment"), "Roots", task->result);
        apply(task, auto_config_renew);
}

static void on_signed(struct task *task)
{
        json_t *leaf = leaf_create(task->result, task_var(task, "Key"), enrolled(task, "Roots"));

        if (json_object_set_new(task_var(task, "Enrollment"), "Leaf", leaf) < 0)
                task_resume(task, ERROR_SAYING("the server's certificate cannot be read"), NULL);
        else
                on_new_leaf(task);
}

static void on_requested(struct task *task)
{
        const struct agent *agent = task->agent;

        connect_call(task, "ConnectCA.Sign",
                     json_pack("{ss ss sO}", "Datacenter", agent->config->datacenter, "Token",
                               acl_agent_token(agent->acl_resolver, OWN_TOKEN_AGENT), "CSR",
                               task->result),
                     on_signed);
}

static void on_woken(struct task *task)
{
        if (json_is_true(task->result))
                auto_config_request(task, on_requested);
        else
                roots_read(task, task->agent->config->datacenter, 0, 0, on_roots);
}

static void on_failed(struct task *task)
{
        // The first failures are those of every start, before gossip has found a server.
        log_write(task->agent->log,
                  json_schema_int(task->vars, "Failures") < 3 ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN,
                  AUTO_CONFIG_LOG,
                  "cannot update the agent's certificate, will retry: error=\"%s\"",
                  task->error.text);
        task_back_off(task, auto_config_renew);
}

// A valid certificate is renewed over ordinary RPC; without one the agent must enroll again.
void auto_config_renew(struct task *task)
{
        json_t *leaf = enrolled(task, "Leaf");

        task->on_error = on_failed;
        if (task_var(task, "Enrollment") != NULL && leaf == NULL)
                task_finish(task, json_null());
        else if (leaf == NULL || leaf_has_expired(leaf))
                task_run(task, auto_config_enroll, json_object(), on_enrolled);
        else
                task_run(task, leaf_await_renewal,
                         json_pack("{ss sO sI}", "Datacenter", task->agent->config->datacenter,
                                   "Previous", leaf, "RootsIndex",
                                   json_schema_int(enrolled(task, "Roots"), "Index")),
                         on_woken);
}
