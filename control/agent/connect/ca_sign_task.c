#include <string.h>
#include <time.h>

#include "control/agent/connect/ca_tasks.h"
#include "control/agent/connect/connect_internal.h"
#include "control/state/acl/identity.h"

// How long a request may wait for its turn under CSRMaxPerSecond or CSRMaxConcurrent.
#define TURN_WAIT_MS 500
#define TURN_POLL_MS 10

static struct ca_request request_of(const json_t *vars)
{
        return (struct ca_request){.csr = json_text(vars, "CSR"),
                                   .names = json_object_get(vars, "Names"),
                                   .datacenter = json_text(vars, "Datacenter"),
                                   .domain = json_text(vars, "Domain"),
                                   .now_s = time(NULL)};
}

static json_t *read_names(json_t *vars, struct error *error)
{
        return pki_request_names(json_text(vars, "CSR"), error);
}

// --- Leaves, from the last step to the first.

static void on_numbered(struct task *task)
{
        json_t *issued = task_var(task, "Issued");

        json_object_set(issued, "CreateIndex", task->result);
        json_object_set(issued, "ModifyIndex", task->result);
        task_finish(task, json_incref(issued));
}

// Blocking queries tell leaves apart by their indexes, so each takes one from the log.
static void on_signed(struct task *task)
{
        struct document_op op = {DOCUMENT_SET, {CA_DOCUMENT_KIND, "last-leaf", "{}"}, 0};

        task_keep(task, "Issued");
        task_propose(task, &op, 1, on_numbered);
}

static json_t *sign_leaf(json_t *vars, struct error *error)
{
        const struct ca_request request = request_of(vars);

        return ca_sign_leaf(json_object_get(vars, "State"), &request, error);
}

static void end_turn(struct task *task)
{
        task->agent->connect->signing--;
}

static void take_turn(struct task *task)
{
        task->agent->connect->signing++;
        task->cleanup = end_turn;
        task_work(task, sign_leaf, on_signed);
}

static void await_rate(struct task *task, double per_s)
{
        double now_ms = (double)uv_now(&task->agent->loop), interval_ms = 1000 / per_s;
        double *next_ms = &task->agent->connect->next_signature_ms;

        // A time further ahead stems from a lower rate that was configured before.
        if (*next_ms < now_ms || *next_ms > now_ms + TURN_WAIT_MS + interval_ms)
                *next_ms = now_ms;
        if (*next_ms > now_ms + TURN_WAIT_MS) {
                task_fail_with(task, error_of(ERROR_CA_RATE));
                return;
        }
        task_sleep(task, (uint64_t)(*next_ms - now_ms), 0, take_turn);
        *next_ms += interval_ms;
}

static void await_turn(struct task *task)
{
        json_int_t waited_ms = json_schema_int(task->vars, "Waited");
        struct ca_settings settings;

        json_object_set_new(task->vars, "Waited", json_integer(waited_ms + TURN_POLL_MS));
        if (ca_settings_read(json_object_get(task_var(task, "State"), "Config"), &settings,
                             &task->error) < 0)
                task_fail_with(task, &task->error);
        else if (settings.requests_per_s > 0)
                await_rate(task, settings.requests_per_s);
        else if (settings.concurrent_requests <= 0 ||
                 task->agent->connect->signing < settings.concurrent_requests)
                take_turn(task);
        else if (waited_ms < TURN_WAIT_MS)
                task_sleep(task, TURN_POLL_MS, 0, await_turn);
        else
                task_fail_with(task, error_of(ERROR_CA_RATE));
}

static void on_opened(struct task *task)
{
        const struct config *config = task->agent->config;

        task_run(task, await_turn,
                 json_pack("{sO sO sO ss ss}", "State", task->result, "CSR", task_var(task, "CSR"),
                           "Names", task_var(task, "Names"), "Datacenter", config->datacenter,
                           "Domain", config->domain),
                 task_return);
}

static void check_rights(struct task *task)
{
        static const enum acl_resource needed[] = {[SPIFFE_SERVICE] = ACL_SERVICE,
                                                   [SPIFFE_AGENT] = ACL_NODE,
                                                   [SPIFFE_SERVER] = ACL_ACL,
                                                   [SPIFFE_GATEWAY] = ACL_MESH,
                                                   [SPIFFE_AUTHORITY] = ACL_OPERATOR};
        const char *node = json_string_value(task_var(task, "Node"));
        struct error refusal;
        struct spiffe_id id;

        task_keep(task, "Names");
        if (ca_requested_identity(task->result, &id, &task->error) < 0)
                task_fail_with(task, &task->error);
        else if (node != NULL && id.kind != SPIFFE_AGENT)
                task_fail(task, "SPIFFE ID is not an Agent ID");
        else if (node != NULL && strcmp(id.name, node) != 0)
                task_fail(task,
                          "Spiffe ID agent name (%s) of the certificate signing request is not for "
                          "the correct node (%s)",
                          id.name, node);
        else if (!acl_require(task->data, needed[id.kind], ACL_WRITE, id.name, &refusal))
                task_fail_with(task, &refusal);
        else
                task_run(task, agent_ca_open, json_object(), on_opened);
}

static void release_identity(struct task *task)
{
        acl_identity_release(task->data);
}

void agent_ca_sign_as(struct task *task, const struct acl_identity *identity)
{
        task->data = acl_identity_hold(identity);
        task->cleanup = release_identity;
}

void agent_ca_sign(struct task *task)
{
        // Refused here, so that long texts do not fill the queue.
        if (json_string_length(task_var(task, "CSR")) > PKI_TEXT_MAX)
                task_fail(task, "CSR is longer than %d bytes", PKI_TEXT_MAX);
        else
                task_work(task, read_names, check_rights);
}

// --- Intermediates.

static json_t *sign_intermediate(json_t *vars, struct error *error)
{
        struct ca_request request;

        if (json_object_set_new(vars, "Names", read_names(vars, error)) < 0)
                return NULL;
        request = request_of(vars);
        return ca_sign_intermediate(json_object_get(vars, "State"), &request, error);
}

static void on_opened_for_intermediate(struct task *task)
{
        task_keep(task, "State");
        task_work(task, sign_intermediate, task_return);
}

void agent_ca_sign_intermediate(struct task *task)
{
        if (agent_ca_is_primary(task->agent))
                task_run(task, agent_ca_open, json_object(), on_opened_for_intermediate);
        else
                task_fail(task, "not the primary datacenter");
}
