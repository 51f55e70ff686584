// The mesh's methods as a family of calls (agent/call.h).

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>
#include <xxhash.h>

#include "control/agent/call.h"
#include "control/agent/connect/ca_tasks.h"
#include "control/agent/limits/request_limits.h"
#include "control/agent/mesh/mesh.h"
#include "control/base/bytes/memory.h"
#include "control/base/bytes/uuid.h"
#include "control/base/text/timestamp.h"
#include "control/cluster/server/server.h"
#include "control/config/blocks/connect.h"
#include "control/config/query_time.h"
#include "control/state/mesh/entries/entry.h"
#include "control/wire/consul_codec/mesh_wire.h"
#include "lictor/units.h"

#define BOOTSTRAP_POLL_MS 10
// A change that others have overtaken so often in its thread is worked out on the loop.
#define THREAD_CONFLICTS_MAX 8u

struct mesh_call {
        struct call call;
        const struct mesh_method *method;
        uint64_t digest; // of the last run's reply; 0: none
        json_t *reply;   // to a change, while that is proposed
        bool has_opened_ca;
        uint64_t restores; // the store's count at the start
};

// One run of a method, with all that it uses.
struct method_run {
        struct call_job job;
        struct reader *reader;
        const struct mesh_method *method;
        struct mesh_run run;
        struct arena texts;
        char trust_domain[SPIFFE_PART_SIZE], now[TIMESTAMP_TEXT_MAX], id[UUID_SIZE];
        uint64_t index;  // of the state that it has read
        uint64_t digest; // of its reply, which a call that blocks need not keep; 0: none
        bool wants_digest, is_ok;
};

// --- On the server that answers.

static void on_applied(struct task *task)
{
        task_finish(task, json_incref(((struct mesh_call *)task->data)->reply));
}

static void propose(struct task *task, const struct mesh_view *view)
{
        const struct call *call = task->data;
        struct log_proposer *proposer =
            call->needs_token ? request_limits_proposer(task->agent) : task->agent->proposer;
        struct arena arena = ARENA_INIT;
        struct command_documents command = mesh_view_command(view, &arena);

        call_propose(task, proposer, command.ops, command.op_count, on_applied);
        arena_fini(&arena);
}

static void block(struct task *task, const struct mesh_run *run)
{
        const struct mesh_view *view = &run->view;
        struct arena arena = ARENA_INIT;
        struct command_documents read = mesh_view_command(view, &arena);
        struct watch *watches =
            call_block(task, call_wait_ms(task), (size_t)read.op_count + run->reads_services);

        if (run->reads_services)
                store_watch_table(view->store, &watches[read.op_count], STORE_SERVICES);
        for (uint32_t i = 0; i < read.op_count; i++) {
                const struct document *d = &read.ops[i].document;

                if (read.ops[i].verb == DOCUMENT_CHECK_KIND)
                        store_watch_documents(view->store, &watches[i], d->kind);
                else
                        store_watch_document(view->store, &watches[i], d->kind, d->name);
        }
        arena_fini(&arena);
}

static uint64_t index_of(const struct store *store, const struct mesh_run *run)
{
        uint64_t entries = mesh_index(store);
        uint64_t services = run->reads_services ? store_table_index(store, STORE_SERVICES) : 0;

        return entries > services ? entries : services;
}

// Whether the caller has this reply already, and time to wait for another.
static bool has_seen(const struct task *task, const struct method_run *m)
{
        const struct mesh_call *call = task->data;
        const uint64_t min_index = (uint64_t)task_int(task, "MinQueryIndex");

        if (!(call->method->flags & MESH_BLOCKS) || min_index == 0 || call_has_waited(task) ||
            call->restores != store_restore_count(task->agent->store))
                return false;
        return m->index <= min_index || (m->digest != 0 && m->digest == call->digest);
}

static bool stamp(char now[TIMESTAMP_TEXT_MAX], char id[UUID_SIZE])
{
        struct timespec time;
        uint8_t random[16];

        if (getrandom(random, sizeof(random), 0) != sizeof(random))
                return false;
        uuid_make(random, id);
        clock_gettime(CLOCK_REALTIME, &time);
        timestamp_format(time, now);
        return true;
}

static int add_to_digest(const char *text, size_t len, void *arg)
{
        uint64_t *digest = arg;

        *digest = XXH3_64bits_withSeed(text, len, *digest);
        return 0;
}

static void compute(void *arg, const struct store *store)
{
        struct method_run *m = arg;

        m->run.view = (struct mesh_view){.store = store};
        m->run.reply = json_object();
        m->run.error = (struct error){0};
        m->is_ok = m->method->run(&m->run);
        m->digest = 0;
        if (m->wants_digest && work_meter_add(store_meter(store), 0) &&
            json_dump_callback(m->run.reply, add_to_digest, &m->digest, JSON_COMPACT) < 0)
                m->digest = 0;
        m->index = index_of(store, &m->run);
}

static void conclude(struct task *task, struct call_job *job)
{
        struct method_run *m = (struct method_run *)job;
        struct mesh_call *call = task->data;

        m->run.view.store = task->agent->store;
        if (!m->is_ok && strcmp(acl_identity_accessor(job->identity),
                                acl_identity_accessor(call->call.identity)) != 0) {
                // A refusal names the token of the call that began the job.
                call_serve(task);
        } else if (!m->is_ok) {
                task_fail_with(task, &m->run.error);
        } else if (m->run.view.changed != NULL) {
                json_decref(call->reply);
                call->reply = json_incref(m->run.reply);
                propose(task, &m->run.view);
        } else if (!has_seen(task, m)) {
                call_answer(task, m->run.reply, m->index);
        } else {
                call->digest = m->digest;
                block(task, &m->run);
                // The watches come too late for what has changed while a thread was reading.
                if (index_of(task->agent->store, &m->run) != m->index)
                        task_resume(task, NULL, json_null());
        }
}

static void release_run(struct call_job *take_job)
{
        struct method_run *m = (struct method_run *)take_job;

        reader_discard(m->reader, m->run.view.read);
        m->run.view.read = NULL;
        mesh_view_fini(&m->run.view);
        reader_discard(m->reader, m->run.reply);
        json_decref(m->job.args);
        acl_identity_release(m->job.identity);
        arena_fini(&m->texts);
        free(m);
}

static struct method_run *create_run(struct task *task)
{
        const struct agent *agent = task->agent;
        const struct mesh_call *call = task->data;
        const char *datacenter = agent->config->datacenter;
        struct method_run *m = memory_get(sizeof(*m));

        *m = (struct method_run){.job = {.job.run = compute,
                                         .finish = conclude,
                                         .release = release_run,
                                         .args = json_incref(task->vars),
                                         .identity = acl_identity_hold(call->call.identity)},
                                 .reader = agent->reader,
                                 .method = call->method,
                                 .wants_digest = task_int(task, "MinQueryIndex") != 0};
        m->run =
            (struct mesh_run){.args = m->job.args,
                              .identity = m->job.identity,
                              .datacenter = arena_text(&m->texts, datacenter, strlen(datacenter)),
                              .trust_domain = m->trust_domain,
                              .now = m->now,
                              .now_ns = uv_hrtime,
                              .new_id = m->id,
                              .connect_enabled = config_connect_enabled(agent->config)};
        return m;
}

// A filter may have a pattern, whose search cannot be stopped.
static bool try_on_loop(struct method_run *m)
{
        if (strstr(json_text(m->job.args, "Filter"), "matches") != NULL)
                return false;
        if (reader_try(m->reader, compute, m))
                return true;
        mesh_view_fini(&m->run.view);
        json_decref(m->run.reply);
        m->run.view = (struct mesh_view){0};
        m->run.reply = NULL;
        return false;
}

// Whoever gets the replies of these only reads them, so calls may share one.
static bool is_list(const struct mesh_method *method)
{
        return method == &mesh_entry_list || method == &mesh_entry_list_all ||
               method == &mesh_intention_list || method == &mesh_intention_match;
}

static void run_method(struct task *task)
{
        const struct agent *agent = task->agent;
        struct mesh_call *call = task->data;
        struct method_run *m;

        if (call_join_job(task, call->method))
                return;
        m = create_run(task);
        if (call->method == &mesh_chain_get &&
            !agent_ca_trust_domain(agent->store, m->trust_domain) &&
            acl_allows(call->call.identity, ACL_SERVICE, ACL_READ, task_text(task, "Name")) &&
            !call->has_opened_ca) {
                call->has_opened_ca = true;
                task_run(task, agent_ca_open, json_object(), call_serve);
        } else if (!call->call.reads && !stamp(m->now, m->id)) {
                task_fail(task, "no random numbers");
        } else if (call->call.conflicts >= THREAD_CONFLICTS_MAX) {
                compute(m, agent->store);
                conclude(task, &m->job);
        } else if (try_on_loop(m)) {
                conclude(task, &m->job);
        } else {
                m->job.method = is_list(call->method) ? call->method : NULL;
                m->wants_digest |= m->job.method != NULL;
                call_await_job(task, &m->job);
                return;
        }
        release_run(&m->job);
}

// --- Routing.

static json_t *read_reply(const struct task *task, struct pack_slice body)
{
        return mesh_wire_get(body, &((const struct mesh_call *)task->data)->method->reply);
}

static void pass_on(struct task *task, const char *datacenter)
{
        const struct mesh_call *call = task->data;
        struct byte_buffer args = BYTE_BUFFER_INIT;
        const uint64_t wait_ms = task_int(task, "MinQueryIndex") != 0 ? call_wait_ms(task) : 0;
        struct consul_client_question question = {
            .method = call->method->name,
            .repeatable = call->call.reads,
            .timeout_ms = wait_ms + wait_ms / WAIT_JITTER_DIVISOR + CONSUL_CLIENT_ANSWER_MS};

        // Servers pass a call on once, lest two that take each other for the primary do so for
        // ever.
        if (task->agent->server != NULL && (!agent_knows_datacenter(task->agent, datacenter) ||
                                            !mesh_set_add(task->vars, "Forwarded"))) {
                task_fail_with(task, error_of(ERROR_NO_PATH));
                return;
        }
        mesh_put_text(task->vars, "Datacenter", datacenter);
        if (wait_ms > 0)
                json_object_set_new(task->vars, "MaxQueryTime",
                                    json_integer((json_int_t)wait_ms * NS_PER_MS));
        mesh_wire_put(&args, &call->method->args, task->vars);
        question.args = (struct pack_slice){args.bytes, (uint32_t)args.len};
        if (!call_pass_on(task, task_text(task, "Datacenter"), &question))
                task_finish(task, NULL);
        byte_buffer_fini(&args);
}

static void route(struct task *task)
{
        const struct agent *agent = task->agent;
        const struct config *config = agent->config;
        struct mesh_call *call = task->data;
        const char *asked = mesh_text_or(task->vars, "Datacenter", config->datacenter),
                   *datacenter = asked;

        if (call->method->flags & MESH_IN_PRIMARY)
                datacenter =
                    agent_ca_is_primary(agent) ? config->datacenter : config->primary_datacenter;
        call->restores = store_restore_count(agent->store);
        if (agent->server == NULL)
                pass_on(task, asked);
        else if ((call->method->flags & MESH_NEEDS_CONNECT) && !config_connect_enabled(config))
                task_fail_with(task, error_of(ERROR_CONNECT_DISABLED));
        else if (call->method == &mesh_entry_apply &&
                 mesh_is(task_var(task, "Entry"), "Kind", ENTRY_EXPORTS) &&
                 strcasecmp(asked, datacenter) != 0)
                task_fail(task, "exported-services writes must not target secondary datacenters.");
        else if (strcasecmp(datacenter, config->datacenter) != 0)
                pass_on(task, datacenter);
        else if (agent->mesh_bootstrapping && call->call.needs_token && server_leads(agent->server))
                task_sleep(task, BOOTSTRAP_POLL_MS, 0, route);
        else
                call_serve(task);
}

static void release(struct task *task)
{
        json_decref(((struct mesh_call *)task->data)->reply);
}

static struct call *create(const struct mesh_method *method, bool as_server)
{
        static const struct error conflict = {
            .text = "too many concurrent changes of config entries, try again later"};
        static const struct call_family family = {
            CALL_QUEUE_MESH, route, run_method, read_reply, release, &conflict, false};
        struct mesh_call *call = memory_get(sizeof(*call));

        *call = (struct mesh_call){.call = {.family = &family,
                                            .needs_token = !as_server,
                                            .reads = !(method->flags & MESH_WRITES)},
                                   .method = method};
        return &call->call;
}

struct task *mesh_call(struct agent *agent, const struct mesh_method *method, json_t *take_args,
                       task_done_fn done, void *arg)
{
        return call_start(agent, create(method, false), take_args, done, arg);
}

void mesh_await(struct task *task, const struct mesh_method *method, json_t *take_args,
                bool as_server, task_step_fn next)
{
        task_await(
            task,
            call_start(task->agent, create(method, as_server), take_args, task_on_child, task),
            next);
}
