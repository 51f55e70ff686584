// The mesh's methods as a family of calls (agent/call.h).

#include <strings.h>
#include <sys/random.h>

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

struct mesh_call {
        struct call call;
        const struct mesh_method *method;
        json_t *reply;       // of the last run
        bool reads_services; // likewise
        bool has_opened_ca;
        uint64_t restores; // the store's count at the start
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

static void block(struct task *task, const struct mesh_view *view)
{
        const struct mesh_call *call = task->data;
        struct arena arena = ARENA_INIT;
        struct command_documents read = mesh_view_command(view, &arena);
        struct watch *watches =
            call_block(task, call_wait_ms(task), (size_t)read.op_count + call->reads_services);

        if (call->reads_services)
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

static uint64_t index_of(const struct mesh_call *call)
{
        const struct store *store = call->call.task->agent->store;
        uint64_t entries = mesh_index(store);
        uint64_t services = call->reads_services ? store_table_index(store, STORE_SERVICES) : 0;

        return entries > services ? entries : services;
}

// Whether the caller has this reply already, and time to wait for another.
static bool has_seen(const struct task *task, const json_t *reply)
{
        const struct mesh_call *call = task->data;
        const uint64_t min_index = (uint64_t)task_int(task, "MinQueryIndex");

        if (!(call->method->flags & MESH_BLOCKS) || min_index == 0 || call_has_waited(task) ||
            call->restores != store_restore_count(task->agent->store))
                return false;
        return index_of(call) <= min_index || json_equal(reply, call->reply);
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

static void run_method(struct task *task)
{
        char trust_domain[SPIFFE_PART_SIZE] = "", now[TIMESTAMP_TEXT_MAX] = "", id[UUID_SIZE] = "";
        const struct agent *agent = task->agent;
        struct mesh_call *call = task->data;
        struct mesh_run run = {.view = {.store = agent->store},
                               .args = task->vars,
                               .identity = call->call.identity,
                               .datacenter = agent->config->datacenter,
                               .trust_domain = trust_domain,
                               .now = now,
                               .now_ns = uv_hrtime,
                               .new_id = id,
                               .connect_enabled = config_connect_enabled(agent->config)};
        bool ok, waits;

        if (call->method == &mesh_chain_get && !agent_ca_trust_domain(agent->store, trust_domain) &&
            acl_allows(call->call.identity, ACL_SERVICE, ACL_READ, task_text(task, "Name")) &&
            !call->has_opened_ca) {
                call->has_opened_ca = true;
                task_run(task, agent_ca_open, json_object(), call_serve);
                return;
        }
        run.reply = json_object();
        ok = (!(call->method->flags & MESH_WRITES) || stamp(now, id) ||
              mesh_fail(&run.error, "no random numbers")) &&
             call->method->run(&run);
        call->reads_services = run.reads_services;
        waits = has_seen(task, run.reply);
        json_decref(call->reply);
        call->reply = run.reply;
        if (!ok)
                task_fail_with(task, &run.error);
        else if (run.view.changed != NULL)
                propose(task, &run.view);
        else if (waits)
                block(task, &run.view);
        else
                call_answer(task, run.reply, index_of(call));
        mesh_view_fini(&run.view);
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
