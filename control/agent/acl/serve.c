// A call on the server that answers it. Whatever it has waited for, it goes on in run(), which
// checks its token again.

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "control/agent/acl/login.h"
#include "control/agent/acl/resolver_internal.h"
#include "control/agent/limits/request_limits.h"
#include "control/config/query_time.h"

#define NS_PER_MS   1000000
#define WAIT_DUE_MS 5000 // for the initial management token

static void run(void *arg);

// --- What methods ask for.

static void run_with(struct acl_call *call, json_t *take_input)
{
        json_decref(call->input);
        call->input = take_input;
        if (take_input != NULL)
                acl_call_serve(call);
        else
                acl_call_finish(call, NULL, NULL);
}

// The file is removed when its number is the one in call->reset_index, which it replaces.
static void read_reset_file(uv_work_t *work)
{
        struct acl_call *call = work->data;
        const char *folder = call->resolver->agent->config->data_dir;
        uint64_t wanted = call->reset_index;
        char path[PATH_MAX], text[64];
        FILE *file;

        snprintf(path, sizeof(path), "%s/acl-bootstrap-reset", *folder != '\0' ? folder : ".");
        file = fopen(path, "re");
        call->reset_index =
            file != NULL && fgets(text, sizeof(text), file) != NULL ? strtoull(text, NULL, 10) : 0;
        if (file != NULL)
                fclose(file);
        if (call->reset_index == wanted)
                unlink(path);
}

static void on_reset_file(uv_work_t *work, int status)
{
        struct acl_call *call = work->data;

        (void)status;
        if (acl_call_resume(call))
                run_with(call, json_integer((json_int_t)call->reset_index));
}

static void on_verified(void *arg, json_t *fields, const char *error)
{
        struct acl_call *call = arg;
        struct error text;

        call->login = NULL;
        if (error == NULL) {
                run_with(call, json_incref(fields));
                return;
        }
        snprintf(text.text, sizeof(text.text), "%s%s",
                 call->method->kind == ACL_AUTH_METHODS ? "Invalid Auth Method: " : "", error);
        acl_call_finish(call, NULL, text.text);
}

static void verify(struct acl_call *call, json_t *method, const char *bearer)
{
        json_decref(call->input_for);
        call->input_for = json_incref(method);
        call->login = login_start(call->resolver, method, bearer, on_verified, call);
        if (call->login == NULL)
                acl_call_finish(call, NULL, ACL_BUSY_TEXT);
}

// --- Changes.

static void on_next_part(uv_timer_t *timer)
{
        acl_call_serve(timer->data);
}

// The store of a follower has the change, so that its next request sees it.
static void on_visible(void *arg, const char *error)
{
        struct acl_call *call = arg;

        (void)error;
        if (acl_call_resume(call))
                acl_call_finish(call, call->answer, NULL);
}

static void on_applied(void *arg, const struct fsm_result *result)
{
        struct acl_call *call = arg;
        const struct agent *agent = call->resolver->agent;

        if (!acl_call_resume(call))
                return;
        if (!fsm_result_ok(result)) {
                acl_call_finish(call, NULL, result->error.text);
        } else if (result->refused) {
                acl_call_retry(call);
        } else if (call->answer == NULL) {
                uv_timer_start(&call->timer, on_next_part, 1, 0);
        } else {
                if (json_schema_int(call->answer, "CreateIndex") == 0)
                        json_integer_set(json_object_get(call->answer, "CreateIndex"),
                                         (json_int_t)result->index);
                json_integer_set(json_object_get(call->answer, "ModifyIndex"),
                                 (json_int_t)result->index);
                call->is_held = true;
                if (store_applied_index(agent->store) >= result->index)
                        on_visible(call, NULL);
                else
                        server_read(agent->server, SERVER_READ_DEFAULT, on_visible, call);
        }
}

static void propose(struct acl_call *call, const struct acl_request *request, json_t *answer)
{
        struct command command = {.type = COMMAND_DOCUMENTS,
                                  .documents = {request->ops, (uint32_t)request->op_count}};

        // A change that overtook those in turn might make them collide for ever.
        if (!call->is_in_turn && !TAILQ_EMPTY(&call->resolver->in_turn)) {
                acl_call_retry(call);
                return;
        }
        json_decref(call->answer);
        call->answer = json_incref(answer);
        call->is_held = true;
        propose_command(request_limits_proposer(call->resolver->agent), &command, on_applied, call);
}

// --- Running.

static void answer_now(struct acl_call *call, const struct acl_request *request)
{
        struct server_contact contact;

        server_contact(call->resolver->agent->server, &contact);
        if (!json_schema_bool(call->args, "AllowStale"))
                contact.last_contact_ms = 0;
        if (call->method->reads)
                json_object_update_new(request->answer,
                                       json_pack("{sIsbsI}", "Index",
                                                 (json_int_t)acl_request_index(request),
                                                 "KnownLeader", contact.known_leader, "LastContact",
                                                 (json_int_t)contact.last_contact_ms * NS_PER_MS));
        acl_call_finish(call, request->answer, NULL);
}

static void carry_out(struct acl_call *call, const struct acl_request *request,
                      enum acl_outcome outcome)
{
        struct agent *agent = call->resolver->agent;

        switch (outcome) {
        case ACL_DONE:
                if (request->op_count > 0)
                        propose(call, request, request->answer);
                else
                        answer_now(call, request);
                break;
        case ACL_PARTLY_DONE:
                propose(call, request, NULL);
                break;
        case ACL_FAILED:
                acl_call_finish(call, NULL, request->error.text);
                break;
        case ACL_AT_PRIMARY:
                acl_call_forward(call, agent->config->primary_datacenter);
                break;
        case ACL_NEEDS_RESET_INDEX:
                // The file is the leader's, who may have been unknown when the call was routed.
                if (!server_leads(agent->server)) {
                        acl_call_forward_to_leader(call);
                        break;
                }
                call->is_held = true;
                call->reset_index =
                    store_document_get(agent->store, ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK)
                        ->head.modify_index;
                uv_queue_work(&agent->loop, &call->work, read_reset_file, on_reset_file);
                break;
        case ACL_NEEDS_STATUS:
                run_with(call, replication_status(call->resolver));
                break;
        case ACL_NEEDS_PROBE:
                verify(call, request->answer, NULL);
                break;
        case ACL_NEEDS_FIELDS:
                verify(call, request->answer,
                       json_text(json_object_get(call->args, "Auth"), "BearerToken"));
                break;
        }
}

static void on_resolved(void *arg, const struct acl_identity *identity, const char *error)
{
        struct acl_call *call = arg;

        call->wait = NULL;
        if (identity != NULL)
                run(call);
        else
                acl_call_finish(call, NULL, error);
}

// returns  false when the call has ended, or waits for its token.
static bool admit(struct acl_call *call, struct acl_request *request)
{
        const struct acl_method *method = call->method;
        const char *secret = json_text(call->args, "Token"), *error;

        request->identity = acl_nobody();
        if ((method->right == ACL_UNSET && !method->needs_identity) ||
            acl_reads_by_secret(method, call->args))
                return true;
        request->identity = acl_resolve(call->resolver, secret, &error);
        if (request->identity != NULL) {
                if (method->right == ACL_UNSET ||
                    acl_require(request->identity, ACL_ACL, method->right, NULL, &request->error))
                        return true;
                error = request->error.text;
        }
        if (error == NULL)
                call->wait = acl_resolve_later(call->resolver, secret, on_resolved, call);
        if (call->wait == NULL)
                acl_call_finish(call, NULL, error != NULL ? error : ACL_BUSY_TEXT);
        return false;
}

static void on_time_over(uv_timer_t *timer)
{
        struct acl_call *call = timer->data;

        call->has_waited = true;
        run(call);
}

// returns  whether the call waits for a change.
static bool block(struct acl_call *call, const struct acl_request *request)
{
        const char *source = json_text(call->args, "SourceDatacenter"); // of the caller's index
        json_int_t wait_ns = json_schema_int(call->args, "MaxQueryTime");
        uint64_t wait_ms = query_time_ms(call->resolver->agent->config, wait_ns);

        if (!call->method->reads || call->has_waited)
                return false;
        if (acl_request_lacks_token(request)) {
                if (!token_is_due(call->resolver, json_text(call->args, "TokenID")))
                        return false;
                wait_ms = WAIT_DUE_MS;
        } else if ((*source != '\0' && strcmp(source, request->datacenter) != 0) ||
                   acl_request_index(request) >
                       (uint64_t)json_schema_int(call->args, "MinQueryIndex")) {
                return false;
        }
        if (call->listener.changed == NULL) {
                call->listener.changed = run;
                acl_resolver_listen(call->resolver, &call->listener);
                uv_timer_start(&call->timer, on_time_over, wait_ms, 0);
        }
        return true;
}

static void run(void *arg)
{
        struct acl_call *call = arg;
        const struct acl_resolver *resolver = call->resolver;
        struct acl_request request = {
            .method = call->method,
            .model = resolver->model,
            .store = resolver->agent->store,
            .args = call->args,
            .input = call->input,
            .input_for = call->input_for,
            .node = resolver->agent->config->node_name,
            .datacenter = resolver->agent->config->datacenter,
            .default_policy = resolver->config->default_allows ? "allow" : "deny",
            .down_policy = config_down_policy_name(resolver->config->down_policy),
            .in_primary = resolver->in_primary,
            .has_local_tokens = tokens_may_be_local(resolver),
        };
        uint8_t random[2][16];

        clock_gettime(CLOCK_REALTIME, &request.now);
        if (call->wait != NULL || !admit(call, &request) || block(call, &request))
                return;
        if (getentropy(random, sizeof(random)) < 0) {
                acl_call_finish(call, NULL, "no random numbers");
                return;
        }
        uuid_make(random[0], request.fresh_ids[0]);
        uuid_make(random[1], request.fresh_ids[1]);
        carry_out(call, &request, call->method->run(&request));
        acl_request_fini(&request);
}

static void on_readable(void *arg, const char *error)
{
        struct acl_call *call = arg;

        if (!acl_call_resume(call))
                return;
        if (error == NULL || (call->method->reads && json_schema_bool(call->args, "Grant") &&
                              server_has_caught_up(call->resolver->agent->server)))
                run(call);
        else
                acl_call_finish(call, NULL, error);
}

// The caller caches the token, so allow a stale read only when there is no leader.
static enum server_consistency call_consistency(const struct acl_call *call)
{
        struct query_options options = {
            .consistent = json_schema_bool(call->args, "RequireConsistent"),
            .max_stale_ns = json_schema_int(call->args, "MaxStaleDuration")};
        struct server_contact contact;

        server_contact(call->resolver->agent->server, &contact);
        options.stale = call->method->reads && json_schema_bool(call->args, "AllowStale") &&
                        !(json_schema_bool(call->args, "Grant") && contact.known_leader);
        return consistency_of(&options, contact.last_contact_ms);
}

void acl_call_serve(struct acl_call *call)
{
        call->is_held = true;
        server_read(call->resolver->agent->server, call_consistency(call), on_readable, call);
}
