#include "control/agent/call.h"

#include <stdlib.h>
#include <string.h>

#include "control/agent/rpc_client.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/server/server.h"
#include "control/config/query_time.h"
#include "control/state/query/options.h"
#include "lictor/units.h"

#define CONFLICTS_MAX      100
#define CONFLICT_SPREAD_MS 5

// --- Catching up and resolving the token.

static void stop_blocking(struct call *call)
{
        while (call->watch_count > 0)
                watch_remove(store_watches(call->task->agent->store),
                             &call->watches[--call->watch_count]);
        free(call->watches);
        call->watches = NULL;
        acl_resolver_unlisten(&call->listener);
}

static void on_resolved(void *arg, const struct acl_identity *identity, const struct error *error)
{
        struct call *call = arg;
        struct acl_identity *former = call->identity;

        call->identity = acl_identity_hold(identity);
        acl_identity_release(former);
        task_resume(call->task, error, error == NULL ? json_null() : NULL);
}

static void abandon_token(struct task *task)
{
        acl_lookup_cancel(&((struct call *)task->data)->lookup);
}

// The token is resolved again after each wait, as its rights may have changed.
static void resolve_token(struct task *task)
{
        struct call *call = task->data;

        stop_blocking(call);
        if (!call->needs_token || !acl_enforced(task->agent)) {
                call->family->run(task);
                return;
        }
        task_suspend(task, abandon_token, call->family->run);
        acl_lookup_begin(&call->lookup, task->agent, task_text(task, "Token"), on_resolved, call);
}

static void on_caught_up(void *arg, const char *error)
{
        struct task *task = arg;

        if (!task->has_ended && ((const struct call *)task->data)->prefers_fresh &&
            server_has_caught_up(task->agent->server))
                error = NULL;
        task_resume_after_read(task, error);
}

void call_serve(struct task *task)
{
        const struct call *call = task->data;
        struct query_options options = {.consistent =
                                            json_is_true(task_var(task, "RequireConsistent")),
                                        .max_stale_ns = task_int(task, "MaxStaleDuration")};
        struct server_contact contact;

        server_contact(task->agent->server, &contact);
        options.stale = call->reads && json_is_true(task_var(task, "AllowStale")) &&
                        !(call->prefers_fresh && contact.known_leader);
        task_suspend(task, NULL, resolve_token);
        server_read(task->agent->server, consistency_of(&options, contact.last_contact_ms),
                    on_caught_up, task);
}

// --- Blocking queries.

uint64_t call_wait_ms(const struct task *task)
{
        return query_time_ms(task->agent->config, task_int(task, "MaxQueryTime"));
}

bool call_has_waited(const struct task *task)
{
        const struct call *call = task->data;

        return call->deadline_ms != 0 && uv_now(&task->agent->loop) >= call->deadline_ms;
}

static void on_changed(void *task)
{
        task_resume(task, NULL, json_null());
}

static void on_touched(struct watch *watch)
{
        on_changed(watch->arg);
}

struct watch *call_block(struct task *task, uint64_t wait_ms, size_t watch_count)
{
        const uint64_t now_ms = uv_now(&task->agent->loop);
        struct call *call = task->data;

        if (call->deadline_ms == 0)
                call->deadline_ms = now_ms + wait_ms;
        wait_ms = call->deadline_ms - now_ms;
        task_sleep(task, wait_ms, wait_ms / WAIT_JITTER_DIVISOR, resolve_token);
        if (watch_count == 0) {
                call->listener = (struct acl_resolver_listener){.changed = on_changed, .arg = task};
                acl_resolver_listen(task->agent->acl_resolver, &call->listener);
                return NULL;
        }
        call->watch_count = watch_count;
        call->watches = memory_get_zeroed(watch_count, sizeof(*call->watches));
        for (size_t i = 0; i < watch_count; i++)
                call->watches[i] = (struct watch){.fire = on_touched, .arg = task};
        return call->watches;
}

void call_answer(struct task *take_task, json_t *reply, uint64_t index)
{
        struct server_contact contact;

        server_contact(take_task->agent->server, &contact);
        if (!json_is_true(task_var(take_task, "AllowStale")))
                contact.last_contact_ms = 0;
        json_object_update_new(reply, json_pack("{sIsbsI}", "Index", (json_int_t)index,
                                                "KnownLeader", contact.known_leader, "LastContact",
                                                (json_int_t)contact.last_contact_ms * NS_PER_MS));
        task_finish(take_task, json_incref(reply));
}

// --- Long reads.

static void abandon_job(struct task *task)
{
        struct call_job *job = task->awaited;

        job->task = NULL;
        read_job_cancel(&job->job);
}

static void on_job_done(void *arg)
{
        struct call_job *job = arg;

        if (job->task != NULL) {
                job->task->abandon = NULL;
                job->finish(job->task, job);
        }
        job->release(job);
}

uint64_t caller_with_token(const struct acl_identity *identity, uint64_t otherwise)
{
        const char *accessor = acl_identity_accessor(identity);

        return *accessor != '\0' && strcmp(accessor, ACL_ANONYMOUS_ACCESSOR) != 0
                   ? turn_caller_named(accessor)
                   : otherwise;
}

struct task *call_for(uint64_t caller, struct task *task)
{
        task->turn.caller = caller;
        return task;
}

void call_await_job(struct task *task, struct call_job *take_job)
{
        const struct acl_identity *identity = ((struct call *)task->data)->identity;

        take_job->task = task;
        take_job->job.done = on_job_done;
        take_job->job.arg = task->awaited = take_job;
        task_suspend(task, abandon_job, NULL);
        reader_start(task->agent->reader, &take_job->job,
                     caller_with_token(identity, task->turn.caller));
}

// --- Changes. Those that have met a conflict queue up, and only the first of a queue runs.

static struct call **last_of_queue(const struct call *call)
{
        return &call->task->agent->last_queued_calls[call->family->queue];
}

static void leave_queue(struct call *call)
{
        if (*last_of_queue(call) == call)
                *last_of_queue(call) = call->ahead;
        if (call->behind != NULL)
                call->behind->ahead = call->ahead;
        if (call->ahead != NULL)
                call->ahead->behind = call->behind;
        else if (call->behind != NULL)
                task_resume(call->behind->task, NULL, json_null());
}

static void retry(struct task *task)
{
        struct call *call = task->data;

        if (call->conflicts++ == CONFLICTS_MAX) {
                task_fail_with(task, call->family->conflict);
                return;
        }
        if (call->conflicts == 1) {
                call->ahead = *last_of_queue(call);
                *last_of_queue(call) = call;
        }
        if (call->ahead != NULL) {
                call->ahead->behind = call;
                task->next = call_serve;
        } else {
                // The conflict may be with a call at another server, which retries as well.
                task_sleep(task, 0, CONFLICT_SPREAD_MS, call_serve);
        }
}

static void on_proposed(struct task *task)
{
        if (json_integer_value(task->result) > 0)
                ((struct call *)task->data)->applied(task);
        else
                retry(task);
}

void call_propose(struct task *task, struct log_proposer *proposer, struct document_op ops[],
                  uint32_t count, task_step_fn applied)
{
        struct call *call = task->data;

        call->applied = applied;
        if (call->family->all_changes_conflict && call->conflicts == 0 &&
            *last_of_queue(call) != NULL)
                retry(task);
        else
                task_propose_by(task, proposer, ops, count, on_proposed);
}

// --- Calls that other servers answer.

static void on_reply(void *arg, const struct error *error, struct pack_slice body)
{
        struct task *task = arg;
        const struct call *call = task->data;

        if (error != NULL)
                task_resume(task, error, NULL);
        else
                task_resume(task, ERROR_SAYING(ERROR_UNREADABLE_TEXT),
                            call->family->read_reply(task, body));
}

static void abandon_remote(struct task *task)
{
        consul_client_cancel(task->awaited);
}

bool call_pass_on(struct task *task, const char *servers, struct consul_client_question *question)
{
        question->done = on_reply;
        question->arg = task;
        task->awaited = rpc_client_call(task->agent, servers, question);
        if (task->awaited != NULL)
                task_suspend(task, abandon_remote, task_return);
        return task->awaited != NULL;
}

// --- Start and end.

static void release(struct task *task)
{
        struct call *call = task->data;

        leave_queue(call);
        stop_blocking(call);
        call->family->release(task);
        acl_identity_release(call->identity);
        free(call);
}

struct task *call_start(struct agent *agent, struct call *take_call, json_t *take_args,
                        task_done_fn done, void *arg)
{
        take_call->task = task_start(agent, take_call->family->route, take_args, done, arg);
        take_call->task->data = take_call;
        take_call->task->cleanup = release;
        return take_call->task;
}
