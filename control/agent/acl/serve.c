// An ACL method on the server that answers it, and the inputs that methods ask for.

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "control/agent/acl/login.h"
#include "control/agent/acl/resolver_internal.h"
#include "control/agent/limits/request_limits.h"
#include "control/base/bytes/memory.h"

#define WAIT_DUE_MS 5000 // for the initial management token

// --- Inputs.

static void run_with_result(struct task *task)
{
        struct acl_call *call = task->data;

        json_decref(call->input);
        call->input = json_incref(task->result);
        call_serve(task);
}

// In a thread. The file is removed when its number is the Wanted one.
static json_t *read_reset_file(json_t *vars, struct error *error)
{
        const char *folder = json_text(vars, "Folder");
        char path[PATH_MAX], text[64];
        json_int_t index = 0;
        FILE *file;

        (void)error;
        snprintf(path, sizeof(path), "%s/acl-bootstrap-reset", *folder != '\0' ? folder : ".");
        file = fopen(path, "re");
        if (file != NULL && fgets(text, sizeof(text), file) != NULL)
                index = (json_int_t)strtoull(text, NULL, 10);
        if (file != NULL)
                fclose(file);
        if (index == json_integer_value(json_object_get(vars, "Wanted")))
                unlink(path);
        return json_integer(index);
}

static void take_reset_file(struct task *task)
{
        task_work(task, read_reset_file, task_return);
}

// The file is the leader's, who may have been unknown when the call was routed.
static void await_reset_index(struct task *task)
{
        const struct agent *agent = task->agent;
        const struct document_record *mark =
            store_document_get(agent->store, ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK);

        if (server_leads(agent->server))
                task_run(task, take_reset_file,
                         json_pack("{sosI}", "Folder", json_string_nocheck(agent->config->data_dir),
                                   "Wanted", (json_int_t)mark->head.modify_index),
                         run_with_result);
        else
                acl_call_forward_to_leader(task);
}

static void on_verified(void *arg, const struct error *error, json_t *fields)
{
        struct task *task = arg;
        const struct acl_call *call = task->data;

        if (error != NULL)
                error_wrap(&task->error, error, "%s",
                           call->method->kind == ACL_AUTH_METHODS ? "Invalid Auth Method: " : "");
        task_resume(task, &task->error, json_incref(fields));
}

static void abandon_login(struct task *task)
{
        login_cancel(task->awaited);
}

static void verify(struct task *task, json_t *method, const char *bearer)
{
        struct acl_call *call = task->data;

        json_decref(call->input_for);
        call->input_for = json_incref(method);
        task->awaited = login_start(call->resolver, method, bearer, on_verified, task);
        if (task->awaited != NULL)
                task_suspend(task, abandon_login, run_with_result);
        else
                task_fail_with(task, error_of(ERROR_ACL_BUSY));
}

// --- Changes.

static void finish_change(struct task *task)
{
        task_finish(task, json_incref(((struct acl_call *)task->data)->answer));
}

static void on_applied(struct task *task)
{
        const json_int_t index = json_integer_value(task->result);
        json_t *answer = ((struct acl_call *)task->data)->answer;

        if (answer == NULL) {
                task_sleep(task, 1, 0, call_serve);
                return;
        }
        if (json_schema_int(answer, "CreateIndex") == 0)
                json_integer_set(json_object_get(answer, "CreateIndex"), index);
        json_integer_set(json_object_get(answer, "ModifyIndex"), index);
        // A follower waits for the change, so that its next request sees it.
        task->on_error = finish_change;
        if (store_applied_index(task->agent->store) >= (uint64_t)index)
                finish_change(task);
        else
                task_catch_up(task, finish_change);
}

// @answer  NULL for a part of a change.
static void propose(struct task *task, const struct acl_request *request, json_t *answer)
{
        struct acl_call *call = task->data;

        json_decref(call->answer);
        call->answer = json_incref(answer);
        call_propose(task, request_limits_proposer(task->agent), request->ops,
                     (uint32_t)request->op_count, on_applied);
}

// --- Running.

static void carry_out(struct task *task, const struct acl_request *request,
                      enum acl_outcome outcome)
{
        switch (outcome) {
        case ACL_DONE:
                if (request->op_count > 0)
                        propose(task, request, request->answer);
                else if (request->method->reads)
                        call_answer(task, request->answer, acl_request_index(request));
                else
                        task_finish(task, json_incref(request->answer));
                break;
        case ACL_PARTLY_DONE:
                propose(task, request, NULL);
                break;
        case ACL_FAILED:
                task_fail_with(task, &request->error);
                break;
        case ACL_AT_PRIMARY:
                acl_call_forward(task, task->agent->config->primary_datacenter);
                break;
        case ACL_NEEDS_RESET_INDEX:
                await_reset_index(task);
                break;
        case ACL_NEEDS_STATUS:
                task->next = run_with_result;
                task_resume(task, NULL, replication_status(task->agent->acl_resolver));
                break;
        case ACL_NEEDS_PROBE:
                verify(task, request->answer, NULL);
                break;
        case ACL_NEEDS_FIELDS:
                verify(task, request->answer, json_text(task_var(task, "Auth"), "BearerToken"));
                break;
        }
}

// A list, with all that it uses.
struct listing {
        struct call_job job;
        struct reader *reader;
        struct acl_request request;
        enum acl_outcome outcome;
        uint64_t index;
};

static void compute_list(void *arg, const struct store *store)
{
        struct listing *listing = arg;

        listing->request.store = store;
        listing->outcome = listing->request.method->run(&listing->request);
}

static void conclude_list(struct task *task, struct call_job *job)
{
        const struct listing *listing = (struct listing *)job;

        if (listing->outcome == ACL_DONE)
                call_answer(task, listing->request.answer, listing->index);
        else
                task_fail_with(task, &listing->request.error);
}

static void release_list(struct call_job *take_job)
{
        struct listing *listing = (struct listing *)take_job;

        reader_discard(listing->reader, listing->request.answer);
        listing->request.answer = NULL;
        acl_request_fini(&listing->request);
        json_decref(listing->job.args);
        acl_identity_release(listing->job.identity);
        free(listing);
}

static void run_list(struct task *task, const struct acl_request *request)
{
        struct listing *listing;

        if (call_join_job(task, request->method))
                return;
        listing = memory_get(sizeof(*listing));
        *listing = (struct listing){.job = {.job.run = compute_list,
                                            .finish = conclude_list,
                                            .release = release_list,
                                            .method = request->method,
                                            .args = json_incref(task->vars),
                                            .identity = acl_identity_hold(request->identity)},
                                    .reader = task->agent->reader,
                                    .request = {.method = request->method,
                                                .args = task->vars,
                                                .identity = request->identity,
                                                .now = request->now},
                                    .index = acl_request_index(request)};
        if (reader_try(listing->reader, compute_list, listing)) {
                conclude_list(task, &listing->job);
                release_list(&listing->job);
        } else {
                call_await_job(task, &listing->job);
        }
}

// returns  how long a call may wait for a change; 0: it is answered.
static uint64_t wait_ms_of(const struct task *task, const struct acl_request *request)
{
        const char *source = task_text(task, "SourceDatacenter"); // of the caller's index

        if (!request->method->reads || call_has_waited(task))
                return 0;
        if (acl_request_lacks_token(request))
                return token_is_due(task->agent->acl_resolver, task_text(task, "TokenID"))
                           ? WAIT_DUE_MS
                           : 0;
        if ((*source != '\0' && strcmp(source, request->datacenter) != 0) ||
            acl_request_index(request) > (uint64_t)task_int(task, "MinQueryIndex"))
                return 0;
        return call_wait_ms(task);
}

void acl_call_run(struct task *task)
{
        struct acl_call *call = task->data;
        const struct acl_resolver *resolver = call->resolver;
        struct acl_request request = {
            .method = call->method,
            .model = resolver->model,
            .store = resolver->agent->store,
            .args = task->vars,
            .identity = call->call.needs_token ? call->call.identity : acl_nobody(),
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
        uint64_t wait_ms;

        if (call->call.needs_token && call->method->right != ACL_UNSET &&
            !acl_require(request.identity, ACL_ACL, call->method->right, NULL, &request.error)) {
                task_fail_with(task, &request.error);
                return;
        }
        clock_gettime(CLOCK_REALTIME, &request.now);
        wait_ms = wait_ms_of(task, &request);
        if (wait_ms > 0) {
                call_block(task, wait_ms, 0);
        } else if (call->method->is_list) {
                run_list(task, &request);
        } else if (getentropy(random, sizeof(random)) < 0) {
                task_fail(task, "no random numbers");
        } else {
                uuid_make(random[0], request.fresh_ids[0]);
                uuid_make(random[1], request.fresh_ids[1]);
                carry_out(task, &request, call->method->run(&request));
                acl_request_fini(&request);
        }
}
