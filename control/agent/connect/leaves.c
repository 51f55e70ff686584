#include "control/agent/connect/leaves.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/agent/connect/connect.h"
#include "control/cluster/ca/ca_state.h"
#include "control/config/settings.h"

// After a rotation, renewals are spread over this time so that they do not all come at once.
#define SPREAD_NS     INT64_C(10000000000)
#define SPREAD_MIN_MS 50
// Timers stand still while a machine is suspended, so the clock is read at least this often.
#define CLOCK_CHECK_S   60
#define LIMITED_RETRIES 4

static const struct connect_cache_kind roots_kind = {.name = "ConnectCA.Roots"};

void roots_read(struct task *task, const char *datacenter, uint64_t min_index, uint64_t wait_ms,
                task_step_fn next)
{
        connect_cache_read(
            task,
            &(struct connect_cache_query){&roots_kind, json_pack("{ss}", "Datacenter", datacenter),
                                          min_index, wait_ms},
            next);
}

json_t *leaf_request(json_t *vars, struct error *error)
{
        if (json_object_set_new(vars, "Key", pki_key_create("ec", 256, error)) < 0)
                return NULL;
        return pki_request_create(json_text(vars, "Key"), json_object_get(vars, "Names"), NULL,
                                  error);
}

json_t *leaf_create(const json_t *issued, json_t *key, const json_t *roots)
{
        json_int_t now_s = time(NULL), percent, delay_s;
        struct pki_facts facts;
        json_t *leaf;

        if (!pki_inspect(json_text(issued, "CertPEM"), &facts))
                return NULL;
        // The fingerprint's first byte serves as a random number.
        percent = 60 + strtol(facts.fingerprint, NULL, 16) * 30 / 255;
        delay_s = (facts.not_after_s - now_s) * percent / 100;
        leaf = json_pack("{sO sI ss ss sI sI}", "PrivateKeyPEM", key, "Index",
                         json_schema_int(issued, "ModifyIndex"), "SigningKeyID",
                         facts.issuer_key_id, "RootID", json_text(roots, "ActiveRootID"), "RenewAt",
                         now_s + (delay_s > 1 ? delay_s : 1), "ExpiresAt",
                         (json_int_t)facts.not_after_s);
        json_object_update_missing(leaf, (json_t *)(uintptr_t)issued);
        return leaf;
}

bool leaf_has_expired(const json_t *leaf)
{
        return json_schema_int(leaf, "ExpiresAt") <= time(NULL);
}

static bool is_rotated_out(const json_t *leaf, const json_t *roots)
{
        const json_t *root = ca_active_root(roots);

        return root != NULL &&
               (strcmp(json_text(leaf, "SigningKeyID"), json_text(root, "SigningKeyID")) != 0 ||
                strcmp(json_text(leaf, "RootID"), json_text(root, "ID")) != 0);
}

// --- Waiting for the time to renew.

static void report_due(struct task *task)
{
        task_finish(task, json_true());
}

static void judge(struct task *task)
{
        const struct config *config = task->agent->config;
        const json_t *leaf = task_var(task, "Previous"), *seen = task_var(task, "RootsIndex");
        json_int_t left_s = json_schema_int(leaf, "RenewAt") - time(NULL),
                   index = json_schema_int(task->result, "Index");
        int64_t spread_ns =
            setting_duration_ns(config->merged, "connect.test_ca_leaf_root_change_spread",
                                config->dev_mode ? 0 : SPREAD_NS);

        if (seen != NULL && json_integer_value(seen) != index)
                task_finish(task, json_false());
        else if (left_s <= 0)
                report_due(task);
        else if (is_rotated_out(leaf, task->result))
                task_sleep(task, SPREAD_MIN_MS, spread_ns > 0 ? (uint64_t)spread_ns / 1000000 : 0,
                           report_due);
        else
                roots_read(task, task_text(task, "Datacenter"), index > 0 ? (uint64_t)index : 1,
                           (uint64_t)(left_s < CLOCK_CHECK_S ? left_s : CLOCK_CHECK_S) * 1000,
                           judge);
}

void leaf_await_renewal(struct task *task)
{
        roots_read(task, task_text(task, "Datacenter"), 0, 0, judge);
}

// --- A service's leaf.

static void on_signed(struct task *task)
{
        json_t *leaf = leaf_create(task->result, task_var(task, "Key"), task_var(task, "Roots"));

        if (leaf != NULL)
                task_finish(task, leaf);
        else
                task_fail(task, "the server's certificate cannot be read");
}

static void ask_for_signature(struct task *task)
{
        connect_call(task, "ConnectCA.Sign",
                     json_pack("{sOsOsO}", "Datacenter", task_var(task, "Datacenter"), "Token",
                               task_var(task, "Token"), "CSR", task_var(task, "CSR")),
                     on_signed);
}

static void on_refused(struct task *task)
{
        if (task->error.code == ERROR_CA_RATE &&
            json_schema_int(task->vars, "Failures") < LIMITED_RETRIES)
                task_back_off(task, ask_for_signature);
        else
                task_return(task);
}

static void on_requested(struct task *task)
{
        task_keep(task, "CSR");
        task->on_error = on_refused;
        ask_for_signature(task);
}

static void on_roots(struct task *task)
{
        const char *domain = json_text(task->result, "TrustDomain");
        char uri[SPIFFE_URI_SIZE];

        if (*domain == '\0') {
                task_fail(task, "cluster has no CA bootstrapped yet");
        } else if (*task_text(task, "Service") == '\0') {
                task_fail(task, "URI must be either service, agent, server, or kind");
        } else if (!spiffe_format(SPIFFE_SERVICE, domain, task_text(task, "Datacenter"),
                                  task_text(task, "Service"), uri)) {
                task_fail(task, "a service's name must be printable and shorter than %d bytes",
                          SPIFFE_PART_SIZE);
        } else {
                task_keep(task, "Roots");
                json_object_set_new(task->vars, "Names", json_pack("{s[s]}", "URIs", uri));
                task_work(task, leaf_request, on_requested);
        }
}

static void renew(struct task *task)
{
        roots_read(task, task_text(task, "Datacenter"), 0, 0, on_roots);
}

static void fetch(struct task *task)
{
        if (task_var(task, "Previous") == NULL)
                renew(task);
        else
                task_run(task, leaf_await_renewal, json_copy(task->vars), renew);
}

static bool is_outdated(struct agent *agent, const json_t *key, const json_t *leaf)
{
        return leaf_has_expired(leaf) ||
               is_rotated_out(leaf, connect_cache_peek(agent, &roots_kind,
                                                       json_pack("{ss}", "Datacenter",
                                                                 json_text(key, "Datacenter"))));
}

const struct connect_cache_kind leaves = {"leaf", fetch, is_outdated};
