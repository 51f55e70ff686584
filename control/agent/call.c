#include "control/agent/call.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "control/agent/rpc_client.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/server/server.h"
#include "control/config/query_time.h"
#include "control/state/query/options.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

#define CONFLICTS_MAX      100
#define CONFLICT_SPREAD_MS 5
// The newest ones. Watchers of one thing wake together.
#define JOBS_SEARCHED 64u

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
        // Other calls may share the reply, and threads be reading it for them.
        json_t *own = json_copy(reply);
        struct server_contact contact;

        server_contact(take_task->agent->server, &contact);
        if (!json_is_true(task_var(take_task, "AllowStale")))
                contact.last_contact_ms = 0;
        json_object_update_new(own, json_pack("{sIsbsI}", "Index", (json_int_t)index, "KnownLeader",
                                              contact.known_leader, "LastContact",
                                              (json_int_t)contact.last_contact_ms * NS_PER_MS));
        task_finish(take_task, own);
}

// --- Long reads.

static void unlist_job(struct call_job *job)
{
        if (job->is_listed)
                LIST_REMOVE(job, entry);
        job->is_listed = false;
}

static void leave_job(struct task *task)
{
        struct call *call = task->data;
        struct call_job *job = call->job;

        if (job == NULL)
                return;
        call->job = NULL;
        LIST_REMOVE(call, of_job);
        if (!LIST_EMPTY(&job->calls) || job->is_in_use)
                return;
        unlist_job(job);
        if (job->is_done)
                job->release(job);
        else
                read_job_cancel(&job->job);
}

// The step may end this call and others of the job.
static void finish_job(struct task *task)
{
        struct call *call = task->data;
        struct call_job *job = call->job;

        job->is_in_use = true;
        leave_job(task);
        job->finish(task, job);
        job->is_in_use = false;
        if (LIST_EMPTY(&job->calls))
                job->release(job);
}

static void on_job_done(void *arg)
{
        struct call_job *job = arg;
        struct call *call;

        unlist_job(job);
        job->is_done = true;
        LIST_FOREACH(call, &job->calls, of_job)
        {
                task_resume(call->task, NULL, json_null());
        }
        if (LIST_EMPTY(&job->calls))
                job->release(job);
}

static void join_job(struct task *task, struct call_job *job)
{
        struct call *call = task->data;

        call->job = job;
        LIST_INSERT_HEAD(&job->calls, call, of_job);
        task_suspend(task, leave_job, finish_job);
}

// Methods read documents, and some the services.
static uint64_t version_of(const struct store *store)
{
        const uint64_t parts[] = {store_restore_count(store),
                                  store_table_index(store, STORE_DOCUMENTS),
                                  store_table_index(store, STORE_SERVICES)};

        return XXH3_64bits(parts, sizeof(parts));
}

// Whether all arguments of @a are in @b, but for those that only say who asks and when.
static bool is_asked_by(json_t *a, const json_t *b)
{
        static const char *const ignored[] = {"Token", "MinQueryIndex", "MaxQueryTime"};
        const json_t *value;
        const char *name;

        json_object_foreach(a, name, value)
        {
                bool is_same = json_equal(value, json_object_get(b, name));

                for (size_t i = 0; i < ARRAY_LEN(ignored); i++)
                        is_same = is_same || strcmp(name, ignored[i]) == 0;
                if (!is_same)
                        return false;
        }
        return true;
}

bool call_join_job(struct task *task, const void *method)
{
        const struct call *call = task->data;
        struct call_job *job = LIST_FIRST(&task->agent->call_jobs);

        for (unsigned i = 0; job != NULL && i < JOBS_SEARCHED; i++, job = LIST_NEXT(job, entry)) {
                if (job->method == method && acl_same_rights(job->identity, call->identity) &&
                    job->version == version_of(task->agent->store) &&
                    is_asked_by(job->args, task->vars) && is_asked_by(task->vars, job->args)) {
                        join_job(task, job);
                        return true;
                }
        }
        return false;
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

        take_job->job.done = on_job_done;
        take_job->job.arg = take_job;
        take_job->version = version_of(task->agent->store);
        take_job->is_listed = take_job->method != NULL;
        if (take_job->is_listed)
                LIST_INSERT_HEAD(&task->agent->call_jobs, take_job, entry);
        join_job(task, take_job);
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
        leave_job(task);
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
