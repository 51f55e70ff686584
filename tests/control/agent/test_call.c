// The runner of calls, and the loop of remote watches, with a family of one method: it reads the
// document "test"/"x", or adds one to it.

#include <criterion/criterion.h>
#include <stdio.h>

#include "control/agent/call.h"
#include "control/agent/rpc_client.h"
#include "control/agent/task/remote_watch.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/server/server.h"
#include "control/state/fsm/fsm.h"
#include "lictor/bytes.h"

static struct agent agent;
static struct config config;
static struct local_log *local_log;
static struct {
        struct server_contact contact;
        enum server_consistency consistency; // of the last read
        const char *read_error;
        const struct error *token_error;
        struct consul_client_question question; // passed on
        unsigned runs, releases, cancels;
        bool always_conflicts;
        struct task *to_cancel[2]; // when the second change is applied
} world;

struct outcome {
        bool is_done;
        struct error error;
        json_int_t index, value;
};

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
__typeof__(server_read) __wrap_server_read;
__typeof__(server_contact) __wrap_server_contact;
__typeof__(acl_resolver_enabled) __wrap_acl_resolver_enabled;
__typeof__(acl_lookup_begin) __wrap_acl_lookup_begin;
__typeof__(rpc_client_call) __wrap_rpc_client_call;
__typeof__(consul_client_cancel) __wrap_consul_client_cancel;

void __wrap_server_read(struct server *server, enum server_consistency consistency,
                        leader_read_fn done, void *arg)
{
        (void)server;
        world.consistency = consistency;
        done(arg, world.read_error);
}

void __wrap_server_contact(const struct server *server, struct server_contact *out)
{
        (void)server;
        *out = world.contact;
}

bool __wrap_acl_resolver_enabled(const struct acl_resolver *resolver)
{
        (void)resolver;
        return true;
}

void __wrap_acl_lookup_begin(struct acl_lookup *lookup, const struct agent *of, const char *secret,
                             acl_resolved_fn done, void *arg)
{
        (void)lookup, (void)of, (void)secret;
        done(arg, acl_nobody(), world.token_error);
}

struct consul_client_call *__wrap_rpc_client_call(const struct agent *of, const char *datacenter,
                                                  const struct consul_client_question *question)
{
        (void)of, (void)datacenter;
        world.question = *question;
        return (struct consul_client_call *)&world;
}

void __wrap_consul_client_cancel(struct consul_client_call *take_call)
{
        (void)take_call;
        world.cancels++;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static void route(struct task *task)
{
        struct consul_client_question question = {.method = "Test"};

        if (task_var(task, "Datacenter") == NULL)
                call_serve(task);
        else
                cr_assert(call_pass_on(task, task_text(task, "Datacenter"), &question));
}

static void on_applied(struct task *task)
{
        for (size_t i = 0; task_int(task, "Value") == 1 && i < ARRAY_LEN(world.to_cancel); i++)
                task_cancel(world.to_cancel[i]);
        task_finish(task, json_pack("{sO}", "Index", task->result));
}

// The proposal leaves in a later turn, so that calls which ran together are in conflict.
static void propose(struct task *task)
{
        char text[32];
        struct document_op ops[] = {{DOCUMENT_CHECK,
                                     {"test", "x", NULL},
                                     (uint64_t)task_int(task, "Seen") + world.always_conflicts},
                                    {DOCUMENT_SET, {"test", "x", text}, 0}};

        snprintf(text, sizeof(text), "%lld", task_int(task, "Value") + 1);
        call_propose(task, agent.proposer, ops, ARRAY_LEN(ops), on_applied);
}

static void run(struct task *task)
{
        const struct document_record *record = store_document_get(agent.store, "test", "x");
        const json_int_t index = record != NULL ? (json_int_t)record->head.modify_index : 0;

        world.runs++;
        json_object_update_new(
            task->vars,
            json_pack("{sIsI}", "Seen", index, "Value",
                      record != NULL ? (json_int_t)strtoll(record->document.json, NULL, 10) : 0));
        if (!((struct call *)task->data)->reads)
                task_sleep(task, 0, 0, propose);
        else if (task_var(task, "MinQueryIndex") != NULL &&
                 index <= task_int(task, "MinQueryIndex") && !call_has_waited(task))
                store_watch_document(agent.store, call_block(task, call_wait_ms(task), 1), "test",
                                     "x");
        else
                call_answer(task, task->vars, (uint64_t)index);
}

static json_t *read_reply(const struct task *task, struct pack_slice body)
{
        (void)task;
        return body.length > 0 ? json_pack("{si}", "Value", body.bytes[0]) : NULL;
}

static void release(struct task *task)
{
        (void)task;
        world.releases++;
}

static void on_done(void *arg, const struct error *error, json_t *reply)
{
        struct outcome *outcome = arg;

        cr_assert_not(outcome->is_done);
        outcome->is_done = true;
        outcome->index = json_schema_int(reply, "Index");
        outcome->value = json_schema_int(reply, "Value");
        if (error != NULL)
                outcome->error = *error;
}

static struct task *start(struct call call, json_t *take_args, struct outcome *outcome)
{
        static const struct error conflict = {.text = "too many conflicts"};
        static const struct call_family family = {CALL_QUEUE_MESH, route,     run, read_reply,
                                                  release,         &conflict, true};
        struct call *copy = memory_get(sizeof(*copy));

        *outcome = (struct outcome){0};
        *copy = call;
        copy->family = &family;
        return call_start(&agent, copy, take_args, on_done, outcome);
}

static const struct call reader = {.needs_token = true, .reads = true},
                         writer = {.needs_token = true};

static void turn(void)
{
        for (int i = 0; i < 10; i++)
                uv_run(&agent.loop, UV_RUN_NOWAIT);
}

static void finish(const struct outcome *outcome)
{
        while (!outcome->is_done)
                cr_assert(uv_run(&agent.loop, UV_RUN_ONCE) != 0 || outcome->is_done);
}

static void set_up(void)
{
        agent.config = &config;
        agent.store = store_create();
        agent.fsm = fsm_create(agent.store);
        local_log = local_log_create(agent.fsm, 0);
        agent.proposer = local_log_proposer(local_log);
        cr_assert_eq(uv_loop_init(&agent.loop), 0);
        agent.turns = turn_queue_create(&agent.loop);
}

static void tear_down(void)
{
        task_cancel_all(&agent.scheduler);
        turn_queue_close(agent.turns);
        uv_run(&agent.loop, UV_RUN_DEFAULT);
        cr_assert_eq(uv_loop_close(&agent.loop), 0);
        cr_assert_null(agent.last_queued_calls[CALL_QUEUE_MESH]);
        local_log_destroy(local_log);
        fsm_destroy(agent.fsm);
        store_destroy(agent.store);
}

TestSuite(call, .init = set_up, .fini = tear_down);

Test(call, the_store_is_as_fresh_as_the_arguments_ask)
{
        static const struct {
                const char *option;
                json_int_t max_stale_ms;
                bool reads;
                enum server_consistency expected;
        } cases[] = {
            {"Other", 0, true, SERVER_READ_DEFAULT},
            {"RequireConsistent", 0, true, SERVER_READ_CONSISTENT},
            {"AllowStale", 0, true, SERVER_READ_STALE},
            {"AllowStale", 50, true, SERVER_READ_STALE},
            {"AllowStale", 49, true, SERVER_READ_DEFAULT},
            {"AllowStale", 0, false, SERVER_READ_DEFAULT},
        };
        struct outcome outcome;

        world.contact.last_contact_ms = 50;
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                start(cases[i].reads ? reader : writer,
                      json_pack("{sbsI}", cases[i].option, true, "MaxStaleDuration",
                                cases[i].max_stale_ms * 1000000),
                      &outcome);
                finish(&outcome);
                cr_expect_eq(world.consistency, cases[i].expected, "case %zu", i);
        }
}

Test(call, no_method_runs_without_a_leader_or_a_token)
{
        struct outcome outcome;

        world.read_error = "nobody leads";
        start(reader, json_object(), &outcome);
        finish(&outcome);
        cr_expect_eq(outcome.error.code, ERROR_NO_LEADER);
        world.read_error = NULL;
        world.token_error = error_of(ERROR_ACL_NOT_FOUND);
        start(reader, json_object(), &outcome);
        finish(&outcome);
        cr_expect_eq(outcome.error.code, ERROR_ACL_NOT_FOUND);
        cr_expect_eq(world.runs, 0);
        cr_expect_eq(world.releases, 2);
}

Test(call, a_blocking_query_ends_with_a_change_or_with_its_time)
{
        struct outcome woken, late, written;

        start(reader, json_pack("{si}", "MinQueryIndex", 0), &woken);
        start(reader, json_pack("{sisi}", "MinQueryIndex", 0, "MaxQueryTime", 2000000), &late);
        finish(&late);
        cr_expect_eq(late.value, 0);
        cr_assert_not(woken.is_done);
        start(writer, json_object(), &written);
        finish(&woken);
        finish(&written);
        cr_expect_eq(woken.value, 1);
        cr_expect_eq(woken.index, written.index);
}

Test(call, a_token_that_ends_during_the_wait_sees_no_change)
{
        struct outcome woken, written;

        start(reader, json_pack("{si}", "MinQueryIndex", 0), &woken);
        turn();
        world.token_error = error_of(ERROR_ACL_NOT_FOUND);
        start((struct call){0}, json_object(), &written);
        finish(&woken);
        finish(&written);
        cr_expect_eq(woken.error.code, ERROR_ACL_NOT_FOUND);
        cr_expect_eq(written.index, 1);
}

Test(call, changes_in_conflict_are_applied_one_by_one_whichever_is_cancelled)
{
        struct outcome outcomes[20], read;
        struct task *tasks[ARRAY_LEN(outcomes)];

        for (size_t i = 0; i < ARRAY_LEN(outcomes); i++)
                tasks[i] = start(writer, json_object(), &outcomes[i]);
        // One from the middle of the queue, and its last.
        world.to_cancel[0] = tasks[17];
        world.to_cancel[1] = tasks[19];
        for (size_t i = 0; i < 19; i++) {
                if (i == 17)
                        continue;
                finish(&outcomes[i]);
                cr_expect_str_empty(outcomes[i].error.text);
        }
        start(reader, json_object(), &read);
        finish(&read);
        cr_expect_eq(read.value, 18);
        cr_expect_not(outcomes[17].is_done || outcomes[19].is_done);
}

Test(call, a_change_that_always_meets_a_conflict_is_refused)
{
        struct outcome outcome;

        world.always_conflicts = true;
        start(writer, json_object(), &outcome);
        finish(&outcome);
        cr_expect_str_eq(outcome.error.text, "too many conflicts");
}

Test(call, another_server_answers_or_its_call_is_cancelled)
{
        static const uint8_t seven = 7;
        const struct {
                const struct error *error;
                uint32_t length;
                const char *text;
        } cases[] = {{NULL, 1, ""},
                     {NULL, 0, ERROR_UNREADABLE_TEXT},
                     {error_of(ERROR_ACL_DENIED), 1, "Permission denied"}};
        struct outcome outcome;
        struct task *task;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                start(reader, json_pack("{ss}", "Datacenter", "dc2"), &outcome);
                turn();
                world.question.done(world.question.arg, cases[i].error,
                                    (struct pack_slice){&seven, cases[i].length});
                finish(&outcome);
                cr_expect_str_eq(outcome.error.text, cases[i].text);
                cr_expect_eq(outcome.value, i == 0 ? 7 : 0);
        }
        task = start(reader, json_pack("{ss}", "Datacenter", "dc2"), &outcome);
        turn();
        task_cancel(task);
        turn();
        cr_expect_eq(world.cancels, 1);
        cr_expect_not(outcome.is_done);
}

// --- Remote watches.

static const json_int_t responses[] = {5, 5, 8, 0, 0, 3}; // 0: a failure
static json_int_t asked[ARRAY_LEN(responses) + 1];
static unsigned round_count, failure_count;

static void on_response(struct task *task)
{
        remote_watch_again(task, json_integer_value(task->result));
}

static void ask(struct task *task)
{
        const unsigned round = round_count++;

        asked[round] = task_int(task, "Index");
        if (round == ARRAY_LEN(responses)) {
                task_cancel(task);
                return;
        }
        task->next = on_response;
        task_resume(task, NULL, responses[round] != 0 ? json_integer(responses[round]) : NULL);
}

static void on_failed(struct task *task)
{
        cr_expect_eq(task_int(task, "Failures"), failure_count++);
}

Test(call, a_remote_watch_keeps_the_index_and_forgets_it_after_a_failure)
{
        static const struct remote_watch watch = {ask, on_failed, .retry_max_ms = 1};
        static const json_int_t expected[] = {0, 5, 5, 8, 0, 0, 3};

        remote_watch_start(&agent, &watch, json_object(), NULL);
        uv_run(&agent.loop, UV_RUN_DEFAULT);
        cr_expect_arr_eq(asked, expected, sizeof(expected));
        cr_expect_eq(failure_count, 2);
}
