// The methods ACL.* as a family of calls (agent/call.h): which servers answer one.

#include "control/agent/acl/resolver_internal.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/wire/consul_codec/acl_json.h"

// Client, server, other datacenter, primary, leader. More means that primaries point at each other.
#define HOPS_MAX            5
#define RESOLVE_MS          15000u
#define AWAIT_COPY_MS       20
#define UNTIL_REPLICATED_NS 750000000

// A primary of Consul's leaves out the policies that do not apply there. They are replicated here.
static void add_scoped_policies(const struct acl_call *call, json_t *answer)
{
        struct acl_model *model = call->resolver->model;
        json_t *policies = json_array();
        const json_t *item;
        size_t i;

        json_array_extend(policies, json_object_get(answer, "Policies"));
        json_array_foreach(json_object_get(call->call.task->vars, "PolicyIDs"), i, item)
        {
                const char *id = json_string_value(item);

                if (id != NULL && acl_list_find(policies, "ID", id) == NULL)
                        json_array_append_new(
                            policies, acl_show(model, acl_model_get(model, ACL_POLICIES, id)));
        }
        json_object_set_new(answer, "Policies", policies);
}

static json_t *read_reply(const struct task *task, struct pack_slice body)
{
        const struct acl_call *call = task->data;
        json_t *answer = acl_json_get(body);

        if (answer != NULL && call->resolver->model != NULL && !tokens_are_stored(call->resolver) &&
            strcmp(call->method->name, "ACL.PolicyResolve") == 0)
                add_scoped_policies(call, answer);
        return answer;
}

// This server has ACLs on, so a leader without them is behind in its version or its configuration.
static void on_leader_failed(struct task *task)
{
        if (task->error.code == ERROR_ACL_DISABLED)
                error_raise(&task->error, ERROR_ACL_DISABLED,
                            "%s on the leader: upgrade all servers first, and enable ACLs on each",
                            error_of(ERROR_ACL_DISABLED)->text);
        task_return(task);
}

static void send_to(struct task *task, const char *servers)
{
        const struct acl_call *call = task->data;
        bool resolves =
            call->method->place == ACL_WITH_SECRET || json_is_true(task_var(task, "Grant"));
        struct consul_client_question question = {
            .method = call->method->name, .repeatable = call->method->reads, .unlimited = resolves};
        json_int_t hops = task_int(task, "Hops");
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        if (hops < 0 || hops >= HOPS_MAX) {
                task_fail_with(task, error_of(ERROR_NO_PATH));
                return;
        }
        if (task_int(task, "MinQueryIndex") == 0)
                question.timeout_ms = resolves ? RESOLVE_MS : CONSUL_CLIENT_ANSWER_MS;
        if (call->method->on_leader && task->agent->server != NULL)
                task->on_error = on_leader_failed;
        json_object_set_new(task->vars, "Hops", json_integer(hops + 1));
        acl_json_put(&bytes, task->vars);
        question.args = (struct pack_slice){bytes.bytes, (uint32_t)bytes.len};
        if (!call_pass_on(task, servers, &question))
                task_fail_with(task, error_of(ERROR_ACL_BUSY));
        byte_buffer_fini(&bytes);
}

void acl_call_forward(struct task *task, const char *datacenter)
{
        json_object_set_new(task->vars, "Datacenter", json_string_nocheck(datacenter));
        datacenter = task_text(task, "Datacenter");
        if (task->agent->server != NULL && !agent_knows_datacenter(task->agent, datacenter))
                task_fail_with(task, error_of(ERROR_NO_PATH));
        else
                send_to(task, datacenter);
}

void acl_call_forward_to_leader(struct task *task)
{
        send_to(task, RELAY_LEADER);
}

static bool belongs_to_primary(const struct acl_call *call, bool by_secret)
{
        switch (by_secret ? ACL_WITH_SECRET : call->method->place) {
        case ACL_IN_PRIMARY:
                return !call->resolver->in_primary;
        case ACL_WITH_TOKENS:
                return !tokens_may_be_local(call->resolver);
        case ACL_WITH_SECRET:
                return !tokens_are_stored(call->resolver);
        default:
                return false;
        }
}

static void pass_to_primary(struct task *task)
{
        const struct acl_call *call = task->data;

        // The primary's local tokens are not valid here.
        json_object_del(task->vars, "IncludeLocal");
        json_object_set_new(task->vars, "IncludeGlobal", json_true());
        // Soon the tokens will be here, and the primary knows nothing of changes to local ones.
        if (call->method->place == ACL_WITH_SECRET && call->resolver->config->replicates_tokens)
                json_object_set_new(task->vars, "MaxQueryTime", json_integer(UNTIL_REPLICATED_NS));
        acl_call_forward(task, task->agent->config->primary_datacenter);
}

static void route(struct task *task)
{
        struct acl_call *call = task->data;
        const struct acl_method *method = call->method;
        const struct agent *agent = task->agent;
        const char *own = agent->config->datacenter, *wanted = task_text(task, "Datacenter");
        const bool by_secret = acl_reads_by_secret(method, task->vars),
                   is_grant = json_is_true(task_var(task, "Grant"));

        if (!acl_resolver_enabled(call->resolver)) {
                task_fail_with(task, error_of(ERROR_ACL_DISABLED));
        } else if (agent->server == NULL || (*wanted != '\0' && !text_equal_fold(wanted, own))) {
                acl_call_forward(task, *wanted != '\0' ? wanted : own);
        } else if (belongs_to_primary(call, by_secret)) {
                if (is_grant && replication_is_awaited(call->resolver))
                        task_sleep(task, AWAIT_COPY_MS, 0, route);
                else
                        pass_to_primary(task);
        } else if (method->place == ACL_WITH_LOGINS && !tokens_may_be_local(call->resolver)) {
                task_fail_with(task, error_of(ERROR_ACL_NOT_REPLICATED));
        } else if (method->on_leader && !server_leads(agent->server) &&
                   server_has_caught_up(agent->server) &&
                   *server_leader_address(agent->server) != '\0') {
                acl_call_forward_to_leader(task);
        } else {
                call->call.needs_token =
                    (method->right != ACL_UNSET || method->needs_identity) && !by_secret;
                // The caller caches the token, so allow a stale read only when there is no leader.
                call->call.prefers_fresh = method->reads && is_grant;
                call->served_ns = uv_hrtime();
                call_serve(task);
        }
}

static void release(struct task *task)
{
        struct acl_call *call = task->data;

        acl_call_record(call);
        json_decref(call->input);
        json_decref(call->input_for);
        json_decref(call->answer);
}

struct task *acl_call(struct agent *agent, const struct acl_method *method, json_t *take_args,
                      task_done_fn done, void *arg)
{
        static const struct error conflict = {.text = ERROR_ACL_BUSY_TEXT, .code = ERROR_ACL_BUSY};
        static const struct call_family family = {
            CALL_QUEUE_ACL, route, acl_call_run, read_reply, release, &conflict, true};
        struct acl_call *call = memory_get(sizeof(*call));

        *call = (struct acl_call){.call = {.family = &family, .reads = method->reads},
                                  .resolver = agent->acl_resolver,
                                  .method = method};
        return call_start(agent, &call->call, take_args, done, arg);
}

void acl_await(struct task *task, const struct acl_method *method, json_t *take_args,
               task_step_fn next)
{
        task_await(task, acl_call(task->agent, method, take_args, task_on_child, task), next);
}
