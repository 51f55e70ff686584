#include <stdlib.h>
#include <strings.h>
#include <sys/random.h>

#include "control/agent/acl/caller.h"
#include "control/agent/connect/ca.h"
#include "control/agent/limits/request_limits.h"
#include "control/agent/mesh/mesh.h"
#include "control/agent/rpc_client.h"
#include "control/base/bytes/arena.h"
#include "control/base/bytes/memory.h"
#include "control/base/bytes/uuid.h"
#include "control/base/text/timestamp.h"
#include "control/cluster/server/server.h"
#include "control/config/blocks/connect.h"
#include "control/config/query_time.h"
#include "control/state/mesh/entries/entry.h"
#include "control/wire/consul_codec/mesh_wire.h"

#define NS_PER_MS           1000000
#define WAIT_JITTER_DIVISOR 16
#define BOOTSTRAP_POLL_MS   10
// Of a change whose conditions fail because others change the same entries.
#define ATTEMPTS_MAX      100
#define ATTEMPT_SPREAD_MS 5

// The data of a call's task, whose variables are the arguments.
struct mesh_call {
        struct task *task;
        const struct mesh_method *method;
        bool as_server;
        struct acl_lookup lookup;
        struct acl_identity *identity;
        json_t *reply;       // of the last run
        bool reads_services; // likewise
        // Of a read that blocks:
        struct watch *watches;
        size_t watch_count;
        uint64_t deadline_ms, restores;
        // Of a change. Those that have met a conflict go one by one, in a line that ends with
        // agent->mesh_last_writer.
        unsigned attempts;
        struct mesh_call *ahead, *behind;
};

static void catch_up(struct task *task);
static void resolve_token(struct task *task);

static void stop_watching(struct mesh_call *call)
{
        while (call->watch_count > 0)
                watch_remove(store_watches(call->task->agent->store),
                             &call->watches[--call->watch_count]);
        free(call->watches);
        call->watches = NULL;
}

static void clean_up(struct task *task)
{
        struct mesh_call *call = task->data;

        if (task->agent->mesh_last_writer == call)
                task->agent->mesh_last_writer = call->ahead;
        if (call->behind != NULL)
                call->behind->ahead = call->ahead;
        if (call->ahead != NULL)
                call->ahead->behind = call->behind;
        else if (call->behind != NULL)
                task_resume(call->behind->task, NULL, json_null());
        stop_watching(call);
        acl_identity_release(call->identity);
        json_decref(call->reply);
        free(call);
}

// @otherwise_ns  for a call without MaxQueryTime, as query_time_ms() takes it.
static uint64_t wait_ms_of(const struct task *task)
{
        json_int_t ns = mesh_int(task->vars, "MaxQueryTime");

        if (mesh_int(task->vars, "MinQueryIndex") == 0)
                return 0;
        return query_time_ms(task->agent->config, ns);
}

// --- Changes.

static void on_proposed(struct task *task)
{
        struct mesh_call *call = task->data;

        if (json_integer_value(task->result) > 0) {
                task_finish(task, json_incref(call->reply));
                return;
        }
        if (++call->attempts == ATTEMPTS_MAX) {
                task_fail(task, "too many concurrent changes of config entries, try again later");
                return;
        }
        if (call->attempts == 1) {
                call->ahead = task->agent->mesh_last_writer;
                task->agent->mesh_last_writer = call;
        }
        if (call->ahead != NULL) {
                call->ahead->behind = call;
                task->next = catch_up;
        } else {
                task_sleep(task, 0, ATTEMPT_SPREAD_MS, catch_up);
        }
}

static void propose(struct task *task, const struct mesh_view *view)
{
        const struct mesh_call *call = task->data;
        struct log_proposer *proposer =
            call->as_server ? task->agent->proposer : request_limits_proposer(task->agent);
        struct arena arena = ARENA_INIT;
        struct command_documents command = mesh_view_command(view, &arena);

        task_propose_by(task, proposer, command.ops, command.op_count, on_proposed);
        arena_fini(&arena);
}

// --- Reads.

static void on_touched(struct watch *watch)
{
        task_resume(watch->arg, NULL, json_null());
}

static void block(struct mesh_call *call, const struct mesh_view *view)
{
        uint64_t left_ms = call->deadline_ms - uv_now(&call->task->agent->loop);
        struct arena arena = ARENA_INIT;
        struct command_documents read = mesh_view_command(view, &arena);

        call->watch_count = (size_t)read.op_count + call->reads_services;
        call->watches = memory_get_zeroed(call->watch_count, sizeof(*call->watches));
        for (size_t i = 0; i < call->watch_count; i++)
                call->watches[i] = (struct watch){.fire = on_touched, .arg = call->task};
        if (call->reads_services)
                store_watch_table(view->store, &call->watches[read.op_count], STORE_SERVICES);
        for (uint32_t i = 0; i < read.op_count; i++) {
                const struct document *d = &read.ops[i].document;

                if (read.ops[i].verb == DOCUMENT_CHECK_KIND)
                        store_watch_documents(view->store, &call->watches[i], d->kind);
                else
                        store_watch_document(view->store, &call->watches[i], d->kind, d->name);
        }
        arena_fini(&arena);
        task_sleep(call->task, left_ms, left_ms / WAIT_JITTER_DIVISOR, resolve_token);
}

static uint64_t index_of(const struct mesh_call *call)
{
        const struct store *store = call->task->agent->store;
        uint64_t entries = mesh_index(store);
        uint64_t services = call->reads_services ? store_table_index(store, STORE_SERVICES) : 0;

        return entries > services ? entries : services;
}

// Whether the caller has this reply already, and time to wait for another.
static bool has_seen(const struct mesh_call *call, const json_t *reply)
{
        const struct agent *agent = call->task->agent;

        if (!(call->method->flags & MESH_BLOCKS) || uv_now(&agent->loop) >= call->deadline_ms ||
            call->restores != store_restore_count(agent->store))
                return false;
        return index_of(call) <= (uint64_t)mesh_int(call->task->vars, "MinQueryIndex") ||
               json_equal(reply, call->reply);
}

static void answer(struct task *task, json_t *reply)
{
        struct server_contact contact;

        server_contact(task->agent->server, &contact);
        json_object_update_new(reply,
                               json_pack("{sIsbsI}", "Index", (json_int_t)index_of(task->data),
                                         "KnownLeader", contact.known_leader, "LastContact",
                                         json_is_true(task_var(task, "AllowStale"))
                                             ? (json_int_t)contact.last_contact_ms * NS_PER_MS
                                             : 0));
        task_finish(task, json_incref(reply));
}

// --- The steps on a server: catch up, resolve the token, run.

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

static void run_method(struct task *task)
{
        char trust_domain[SPIFFE_PART_SIZE] = "", now[TIMESTAMP_TEXT_MAX] = "", id[UUID_SIZE] = "";
        const struct agent *agent = task->agent;
        struct mesh_call *call = task->data;
        struct mesh_run run = {.view = {.store = agent->store},
                               .args = task->vars,
                               .identity = call->identity,
                               .datacenter = agent->config->datacenter,
                               .trust_domain = trust_domain,
                               .now = now,
                               .now_ns = uv_hrtime,
                               .new_id = id,
                               .connect_enabled = config_connect_enabled(agent->config)};
        bool ok, waits;

        if (call->method == &mesh_chain_get && !agent_ca_trust_domain(agent->store, trust_domain) &&
            acl_allows(call->identity, ACL_SERVICE, ACL_READ, task_text(task, "Name")) &&
            call->attempts++ == 0) {
                task_run(task, agent_ca_open, json_object(), catch_up);
                return;
        }
        run.reply = json_object();
        ok = (!(call->method->flags & MESH_WRITES) || stamp(now, id) ||
              mesh_fail(&run.error, "no random numbers")) &&
             call->method->run(&run);
        call->reads_services = run.reads_services;
        waits = has_seen(call, run.reply);
        json_decref(call->reply);
        call->reply = run.reply;
        if (!ok)
                task_fail(task, "%s", run.error.text);
        else if (run.view.changed != NULL)
                propose(task, &run.view);
        else if (waits)
                block(call, &run.view);
        else
                answer(task, run.reply);
        mesh_view_fini(&run.view);
}

static void on_resolved(void *arg, const struct acl_identity *identity, const char *error)
{
        struct mesh_call *call = arg;

        acl_identity_release(call->identity);
        call->identity = acl_identity_hold(identity);
        task_resume(call->task, error, error == NULL ? json_null() : NULL);
}

static void abandon_token(struct task *task)
{
        struct mesh_call *call = task->data;

        acl_lookup_cancel(&call->lookup);
}

// Again after each wait, as rights may have changed.
static void resolve_token(struct task *task)
{
        struct mesh_call *call = task->data;

        stop_watching(call);
        if (call->as_server || !acl_enforced(task->agent)) {
                run_method(task);
                return;
        }
        task_suspend(task, abandon_token, run_method);
        acl_lookup_begin(&call->lookup, task->agent, task_text(task, "Token"), on_resolved, call);
}

static void on_readable(void *arg, const char *error)
{
        task_resume(arg, error, error == NULL ? json_null() : NULL);
}

static void catch_up(struct task *task)
{
        json_int_t limit_ns = mesh_int(task->vars, "MaxStaleDuration");
        enum server_consistency consistency = SERVER_READ_DEFAULT;
        const struct mesh_call *call = task->data;
        struct server *server = task->agent->server;
        struct server_contact contact;

        if (task->agent->mesh_bootstrapping && !call->as_server && server_leads(server)) {
                task_sleep(task, BOOTSTRAP_POLL_MS, 0, catch_up);
                return;
        }
        server_contact(server, &contact);
        if (json_is_true(task_var(task, "RequireConsistent")))
                consistency = SERVER_READ_CONSISTENT;
        else if (json_is_true(task_var(task, "AllowStale")) &&
                 (limit_ns <= 0 || contact.last_contact_ms <= (uint64_t)limit_ns / NS_PER_MS))
                consistency = SERVER_READ_STALE;
        task_suspend(task, NULL, resolve_token);
        server_read(server, consistency, on_readable, task);
}

// --- Calls that other servers run.

static void on_answer(void *arg, const char *error, struct pack_slice body)
{
        struct mesh_call *call = arg;

        task_resume(call->task, error != NULL ? error : "the server's answer cannot be read",
                    error == NULL ? mesh_wire_get(body, &call->method->reply) : NULL);
}

static void abandon_remote(struct task *task)
{
        consul_client_cancel(task->awaited);
}

static void pass_on(struct task *task, const char *datacenter)
{
        struct mesh_call *call = task->data;
        struct byte_buffer args = BYTE_BUFFER_INIT;
        const uint64_t wait_ms = wait_ms_of(task);
        struct consul_client_question question = {
            .method = call->method->name,
            .repeatable = !(call->method->flags & MESH_WRITES),
            .timeout_ms = wait_ms + wait_ms / WAIT_JITTER_DIVISOR + CONSUL_CLIENT_ANSWER_MS,
            .done = on_answer,
            .arg = call};

        // Servers pass a call on once, lest two that take each other for the primary do so for
        // ever.
        if (task->agent->server != NULL && (!agent_knows_datacenter(task->agent, datacenter) ||
                                            !mesh_set_add(task->vars, "Forwarded"))) {
                task_fail(task, RELAY_NO_PATH_TEXT);
                return;
        }
        mesh_put_text(task->vars, "Datacenter", datacenter);
        if (wait_ms > 0)
                json_object_set_new(task->vars, "MaxQueryTime",
                                    json_integer((json_int_t)wait_ms * 1000000));
        mesh_wire_put(&args, &call->method->args, task->vars);
        question.args = (struct pack_slice){args.bytes, (uint32_t)args.len};
        task_suspend(task, abandon_remote, task_return);
        task->awaited = rpc_client_call(task->agent, task_text(task, "Datacenter"), &question);
        if (task->awaited == NULL)
                task_resume(task, NULL, NULL);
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
        call->deadline_ms = uv_now(&agent->loop) + wait_ms_of(task);
        call->restores = store_restore_count(agent->store);
        if (agent->server == NULL)
                pass_on(task, asked);
        else if ((call->method->flags & MESH_NEEDS_CONNECT) && !config_connect_enabled(config))
                task_fail(task, MESH_DISABLED_TEXT);
        else if (call->method == &mesh_entry_apply &&
                 mesh_is(task_var(task, "Entry"), "Kind", ENTRY_EXPORTS) &&
                 strcasecmp(asked, datacenter) != 0)
                task_fail(task, "exported-services writes must not target secondary datacenters.");
        else if (strcasecmp(datacenter, config->datacenter) != 0)
                pass_on(task, datacenter);
        else
                catch_up(task);
}

static struct task *equip(struct task *task, const struct mesh_method *method, bool as_server)
{
        struct mesh_call *call = memory_get(sizeof(*call));

        *call = (struct mesh_call){.task = task, .method = method, .as_server = as_server};
        task->data = call;
        task->cleanup = clean_up;
        return task;
}

struct task *mesh_call(struct agent *agent, const struct mesh_method *method, json_t *take_args,
                       task_done_fn done, void *arg)
{
        return equip(task_start(agent, route, take_args, done, arg), method, false);
}

void mesh_await(struct task *task, const struct mesh_method *method, json_t *take_args,
                bool as_server, task_step_fn next)
{
        equip(task_run(task, route, take_args, next), method, as_server);
}
