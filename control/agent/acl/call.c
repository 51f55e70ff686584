// The life of a call, and its way to the servers that answer it.

#include "control/agent/acl/login.h"
#include "control/agent/acl/resolver_internal.h"
#include "control/agent/rpc_client.h"
#include "control/base/bytes/ascii.h"
#include "control/wire/consul_codec/acl_json.h"

// Client, server, other datacenter, primary, leader. More means that primaries point at each other.
#define HOPS_MAX            5
#define COLLISIONS_MAX      100
#define RESOLVE_MS          15000u
#define AWAIT_COPY_MS       20
#define UNTIL_REPLICATED_NS 750000000

static void free_call(uv_handle_t *timer)
{
        struct acl_call *call = timer->data;

        json_decref(call->args);
        json_decref(call->input);
        json_decref(call->input_for);
        json_decref(call->answer);
        free(call);
}

static void on_turn(uv_timer_t *timer)
{
        acl_call_serve(timer->data);
}

static void leave_turn(struct acl_call *call)
{
        struct acl_calls *queue = &call->resolver->in_turn;
        struct acl_call *next = TAILQ_NEXT(call, turn);

        if (TAILQ_FIRST(queue) == call && next != NULL)
                uv_timer_start(&next->timer, on_turn, 0, 0);
        TAILQ_REMOVE(queue, call, turn);
}

void acl_call_retry(struct acl_call *call)
{
        if (!call->is_in_turn)
                TAILQ_INSERT_TAIL(&call->resolver->in_turn, call, turn);
        call->is_in_turn = true;
        if (++call->collisions > COLLISIONS_MAX)
                acl_call_finish(call, NULL, ACL_BUSY_TEXT);
        else if (TAILQ_FIRST(&call->resolver->in_turn) == call)
                uv_timer_start(&call->timer, on_turn, 0, 0);
}

void acl_call_cancel(struct acl_call *take_call)
{
        if (take_call == NULL)
                return;
        take_call->done = NULL;
        TAILQ_REMOVE(&take_call->resolver->calls, take_call, entry);
        if (take_call->is_in_turn)
                leave_turn(take_call);
        if (take_call->remote != NULL)
                consul_client_cancel(take_call->remote);
        acl_resolver_unlisten(&take_call->listener);
        acl_resolver_cancel(take_call->wait);
        login_cancel(take_call->login);
        uv_timer_stop(&take_call->timer);
        if (!take_call->is_held)
                uv_close((uv_handle_t *)&take_call->timer, free_call);
}

bool acl_call_resume(struct acl_call *call)
{
        call->is_held = false;
        if (call->done == NULL)
                uv_close((uv_handle_t *)&call->timer, free_call);
        return call->done != NULL;
}

void acl_call_finish(struct acl_call *take_call, json_t *answer, const char *error)
{
        acl_done_fn done = take_call->done;

        acl_call_record(take_call);
        // Its memory stays until the loop turns.
        acl_call_cancel(take_call);
        done(take_call->arg, answer, answer == NULL && error == NULL ? "out of memory" : error);
}

// A primary of Consul's leaves out the policies that do not apply there. They are replicated here.
static void add_scoped_policies(const struct acl_call *call, json_t *answer)
{
        struct acl_model *model = call->resolver->model;
        json_t *policies = json_array();
        const json_t *item;
        size_t i;

        json_array_extend(policies, json_object_get(answer, "Policies"));
        json_array_foreach(json_object_get(call->args, "PolicyIDs"), i, item)
        {
                const char *id = json_string_value(item);

                if (id != NULL && acl_list_find(policies, "ID", id) == NULL)
                        json_array_append_new(
                            policies, acl_show(model, acl_model_get(model, ACL_POLICIES, id)));
        }
        json_object_set_new(answer, "Policies", policies);
}

static void on_forwarded(void *arg, const char *error, struct pack_slice body)
{
        struct acl_call *call = arg;
        json_t *answer = error == NULL ? acl_json_get(body) : NULL;

        call->remote = NULL;
        // This server has ACLs on, so the leader is behind in its version or its configuration.
        if (error != NULL && call->method->on_leader && call->resolver->agent->server != NULL &&
            strstr(error, ACL_DISABLED_TEXT) != NULL)
                error = ACL_DISABLED_TEXT
                    " on the leader: upgrade all servers first, and enable ACLs on each";
        if (error == NULL && answer == NULL)
                error = "the server's answer cannot be read";
        if (answer != NULL && call->resolver->model != NULL && !tokens_are_stored(call->resolver) &&
            strcmp(call->method->name, "ACL.PolicyResolve") == 0)
                add_scoped_policies(call, answer);
        acl_call_finish(call, answer, error);
        json_decref(answer);
}

static enum acl_place place_of(const struct acl_call *call)
{
        return acl_reads_by_secret(call->method, call->args) ? ACL_WITH_SECRET
                                                             : call->method->place;
}

static void send_to(struct acl_call *call, const char *servers)
{
        bool resolves =
            call->method->place == ACL_WITH_SECRET || json_schema_bool(call->args, "Grant");
        struct consul_client_question question = {.method = call->method->name,
                                                  .repeatable = call->method->reads,
                                                  .unlimited = resolves,
                                                  .done = on_forwarded,
                                                  .arg = call};
        json_int_t hops = json_schema_int(call->args, "Hops");
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        if (hops < 0 || hops >= HOPS_MAX) {
                acl_call_finish(call, NULL, RELAY_NO_PATH_TEXT);
                return;
        }
        if (json_schema_int(call->args, "MinQueryIndex") == 0)
                question.timeout_ms = resolves ? RESOLVE_MS : CONSUL_CLIENT_ANSWER_MS;
        json_object_set_new(call->args, "Hops", json_integer(hops + 1));
        acl_json_put(&bytes, call->args);
        question.args = (struct pack_slice){bytes.bytes, (uint32_t)bytes.len};
        call->remote = rpc_client_call(call->resolver->agent, servers, &question);
        byte_buffer_fini(&bytes);
        if (call->remote == NULL)
                acl_call_finish(call, NULL, ACL_BUSY_TEXT);
}

void acl_call_forward(struct acl_call *call, const char *datacenter)
{
        const struct agent *agent = call->resolver->agent;

        json_object_set_new(call->args, "Datacenter", json_string_nocheck(datacenter));
        datacenter = json_text(call->args, "Datacenter");
        if (agent->server != NULL && !agent_knows_datacenter(agent, datacenter))
                acl_call_finish(call, NULL, RELAY_NO_PATH_TEXT);
        else
                send_to(call, datacenter);
}

void acl_call_forward_to_leader(struct acl_call *call)
{
        send_to(call, RELAY_LEADER);
}

static bool belongs_to_primary(const struct acl_call *call)
{
        switch (place_of(call)) {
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

static void pass_to_primary(struct acl_call *call)
{
        // The primary's local tokens are not valid here.
        json_object_del(call->args, "IncludeLocal");
        json_object_set_new(call->args, "IncludeGlobal", json_true());
        // Soon the tokens will be here, and the primary knows nothing of changes to local ones.
        if (call->method->place == ACL_WITH_SECRET && call->resolver->config->replicates_tokens)
                json_object_set_new(call->args, "MaxQueryTime", json_integer(UNTIL_REPLICATED_NS));
        acl_call_forward(call, call->resolver->agent->config->primary_datacenter);
}

static void route(uv_timer_t *timer)
{
        struct acl_call *call = timer->data;
        const struct agent *agent = call->resolver->agent;
        const char *own = agent->config->datacenter, *wanted = json_text(call->args, "Datacenter");

        if (!acl_resolver_enabled(call->resolver)) {
                acl_call_finish(call, NULL, ACL_DISABLED_TEXT);
        } else if (agent->server == NULL || (*wanted != '\0' && !text_equal_fold(wanted, own))) {
                acl_call_forward(call, *wanted != '\0' ? wanted : own);
        } else if (belongs_to_primary(call)) {
                if (json_schema_bool(call->args, "Grant") && replication_is_awaited(call->resolver))
                        uv_timer_start(timer, route, AWAIT_COPY_MS, 0);
                else
                        pass_to_primary(call);
        } else if (call->method->place == ACL_WITH_LOGINS && !tokens_may_be_local(call->resolver)) {
                acl_call_finish(call, NULL,
                                "Token replication is required for auth methods to function");
        } else if (call->method->on_leader && !server_leads(agent->server) &&
                   server_has_caught_up(agent->server) &&
                   *server_leader_address(agent->server) != '\0') {
                acl_call_forward_to_leader(call);
        } else {
                call->served_ns = uv_hrtime();
                acl_call_serve(call);
        }
}

struct acl_call *acl_call_method(struct acl_resolver *resolver, const struct acl_method *method,
                                 json_t *take_args, acl_done_fn done, void *arg)
{
        struct acl_call *call = method != NULL && json_is_object(take_args) && !resolver->is_stopped
                                    ? malloc(sizeof(*call))
                                    : NULL;

        if (call == NULL) {
                json_decref(take_args);
                return NULL;
        }
        *call = (struct acl_call){
            .resolver = resolver, .method = method, .args = take_args, .done = done, .arg = arg};
        TAILQ_INSERT_TAIL(&resolver->calls, call, entry);
        uv_timer_init(&resolver->agent->loop, &call->timer);
        call->timer.data = call->work.data = call->listener.arg = call;
        uv_timer_start(&call->timer, route, 0, 0);
        return call;
}

struct acl_call *acl_call_start(struct acl_resolver *resolver, const char *method,
                                json_t *take_args, acl_done_fn done, void *arg)
{
        return acl_call_method(resolver, acl_method_find(method), take_args, done, arg);
}
