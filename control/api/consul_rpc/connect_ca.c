#include "control/api/consul_rpc/connect_ca.h"

#include "control/agent/connect/ca_tasks.h"
#include "control/agent/connect/connect.h"
#include "control/api/v1/connect/render.h"
#include "control/config/blocks/connect.h"

// Holds a configuration with a key and a chain of roots.
#define ARGS_MAX (128u << 10)

json_t *consul_ca_time(int64_t unix_s)
{
        return consul_binary_time(unix_s, 0);
}

static void on_done(void *arg, const struct error *error, json_t *result)
{
        if (error != NULL)
                consul_call_refuse(arg, "%s", error->text);
        else
                consul_call_answer_json(arg, json_incref(result));
}

void consul_answer_by(struct consul_call *call, task_step_fn first, json_t *take_vars)
{
        struct task *task = task_start(call->service->agent, first, take_vars, on_done, call);

        task->data = call;
        consul_call_on_cancel(call, task_cancel, task);
}

void consul_ca_serve(struct consul_call *call, task_step_fn first)
{
        struct msgpack_reader r = wire_reader_of(call->args);
        json_t *args;

        if (!config_connect_enabled(call->service->agent->config))
                consul_call_refuse(call, "%s", error_of(ERROR_CONNECT_DISABLED)->text);
        else if (call->args.length > ARGS_MAX)
                consul_call_refuse(call, "the arguments are longer than %u bytes", ARGS_MAX);
        else if (wire_get_json(&r, &args) < 0)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else
                consul_answer_by(call, first, args);
}

// --- Roots.

static uint64_t index_in(const struct store *store)
{
        const struct document_record *record =
            store_document_get(store, CA_DOCUMENT_KIND, CA_DOCUMENT_NAME);

        return record != NULL ? record->head.modify_index : 0;
}

static uint64_t roots_index(const struct store *store, const char *name)
{
        (void)name;
        return index_in(store);
}

// A restore may take the authority away from a call that waits.
static bool has_roots(const struct read *read, struct error *error)
{
        if (index_in(read->store) == 0)
                error_format(error, "CA has not finished initializing");
        return index_in(read->store) > 0;
}

static void watch_roots(const struct store *store, struct watch *watch, const char *name)
{
        (void)name;
        store_watch_document(store, watch, CA_DOCUMENT_KIND, CA_DOCUMENT_NAME);
}

json_t *consul_ca_stored_roots(const struct store *store, connect_time_fn time_of)
{
        json_t *state = agent_ca_load(store), *roots = agent_ca_roots(state),
               *shaped = connect_render_roots(roots, time_of);

        json_object_set(shaped, "Index", json_object_get(state, "ModifyIndex"));
        json_decref(roots);
        json_decref(state);
        return shaped;
}

static void write_roots(struct consul_read *read, struct byte_buffer *b)
{
        json_t *roots = consul_ca_stored_roots(read->base.store, consul_ca_time);

        wire_pair_text(b, "ActiveRootID", json_text(roots, "ActiveRootID"));
        wire_pair_text(b, "TrustDomain", json_text(roots, "TrustDomain"));
        wire_put_name(b, "Roots");
        wire_put_json(b, json_object_get(roots, "Roots"));
        json_decref(roots);
}

static const struct read_key by_roots = {roots_index, watch_roots};
const struct consul_read_kind consul_ca_roots_kind = {
    {.key = &by_roots, .permits = has_roots}, .write = write_roots, .pair_count = 3};

static void on_first_use(void *arg, const struct error *error, json_t *state)
{
        (void)state;
        consul_call_on_cancel(arg, NULL, NULL);
        if (error != NULL)
                consul_call_refuse(arg, "%s", error->text);
        else
                consul_call_when_readable(arg, SERVER_READ_STALE, consul_read_serve);
}

void consul_ca_roots(struct consul_call *call)
{
        struct agent *agent = call->service->agent;

        if (!config_connect_enabled(agent->config)) {
                consul_call_refuse(call, "%s", error_of(ERROR_CONNECT_DISABLED)->text);
        } else if (call->args.length > ARGS_MAX) {
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        } else if (index_in(agent->store) > 0) {
                consul_read_serve(call);
        } else {
                consul_call_keep_args(call);
                consul_call_on_cancel(
                    call, task_cancel,
                    task_start(agent, agent_ca_open, json_object(), on_first_use, call));
        }
}

// --- The configuration.

static void on_opened(struct task *task)
{
        json_t *configuration = connect_render_configuration(task->result);

        json_object_set(configuration, "ClusterID", json_object_get(task->result, "ClusterID"));
        task_finish(task, configuration);
}

static void get_configuration(struct task *task)
{
        task_run(task, agent_ca_open, json_object(), on_opened);
}

void consul_ca_configuration(struct consul_call *call)
{
        consul_ca_serve(call, get_configuration);
}

static void on_configured(struct task *task)
{
        task_finish(task, json_null());
}

static void set_configuration(struct task *task)
{
        task_run(task, agent_ca_update,
                 json_pack("{sO?}", "Configuration", task_var(task, "Config")), on_configured);
}

void consul_ca_configure(struct consul_call *call)
{
        consul_ca_serve(call, set_configuration);
}

// --- Signatures.

void consul_ca_sign_for_caller(struct task *task, task_step_fn next)
{
        const struct consul_call *call = task->data;

        agent_ca_sign_as(
            task_run(task, agent_ca_sign, json_pack("{ss}", "CSR", task_text(task, "CSR")), next),
            call->identity);
}

static void on_signed(struct task *task)
{
        task_finish(task, connect_render_leaf(task->result, consul_ca_time));
}

static void sign(struct task *task)
{
        consul_ca_sign_for_caller(task, on_signed);
}

void consul_ca_sign(struct consul_call *call)
{
        consul_ca_serve(call, sign);
}

static void sign_intermediate(struct task *task)
{
        task_run(task, agent_ca_sign_intermediate, json_pack("{ss}", "CSR", task_text(task, "CSR")),
                 task_return);
}

void consul_ca_sign_intermediate(struct consul_call *call)
{
        consul_ca_serve(call, sign_intermediate);
}
