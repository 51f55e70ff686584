// Consul executes the prepared queries that select nothing in a copy: they may fail over, carry a
// token of their own, or be hidden from this agent's.

#include <stdlib.h>

#include "control/agent/follow/follow_internal.h"
#include "control/base/text/uri.h"
#include "control/cluster/consul_mirror/follow_http/answer.h"

#define RUNNING_MAX 8u /* each takes a connection */
#define WAITING_MAX 256u
#define TIMEOUT_MS  4000u /* from the question on */

struct execution {
        TAILQ_ENTRY(execution) entry;
        struct follow_copy *copy;
        char *name;             // escaped
        struct consul_get *get; // NULL while it waits
        uint64_t until_ms;
        void (*done)(void *arg, const json_t *answer);
        void *arg;
};

static void free_execution(struct execution *take_execution)
{
        free(take_execution->name);
        free(take_execution);
}

static void on_reply(void *arg, const struct consul_reply *reply)
{
        struct execution *execution = arg;
        struct follow *follow = execution->copy->follow;

        follow->executions_running--;
        execution->done(execution->arg, json_is_object(reply->body) ? reply->body : NULL);
        free_execution(execution);
        follow_queries_waiting(follow);
}

static bool begin(struct execution *execution)
{
        struct follow *follow = execution->copy->follow;
        uint64_t now_ms = uv_now(&follow->agent->loop);

        if (now_ms < execution->until_ms)
                execution->get =
                    consul_get_start(follow->http, execution->until_ms - now_ms, on_reply,
                                     execution, "/v1/query/%s/execute?dc=%s&stale", execution->name,
                                     execution->copy->source.datacenter);
        follow->executions_running += execution->get != NULL;
        return execution->get != NULL;
}

void follow_queries_waiting(struct follow *follow)
{
        while (follow->executions_running < RUNNING_MAX && follow->executions_waiting > 0) {
                struct execution *execution = TAILQ_FIRST(&follow->executions);

                // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the one freed below has left the
                // queue
                TAILQ_REMOVE(&follow->executions, execution, entry);
                follow->executions_waiting--;
                if (!begin(execution)) {
                        execution->done(execution->arg, NULL);
                        free_execution(execution);
                }
        }
}

static void *ask(void *arg, const char *name, void (*done)(void *, const json_t *), void *done_arg)
{
        struct follow_copy *copy = arg;
        struct follow *follow = copy->follow;
        struct execution *execution;
        struct follow_state state;

        follow_copy_describe(copy, &state);
        if (!state.copy.following || follow->executions_waiting == WAITING_MAX ||
            !http_answer_can_name(name))
                return NULL;
        execution = malloc(sizeof(*execution));
        if (execution == NULL)
                return NULL;
        *execution = (struct execution){.copy = copy,
                                        .name = uri_escape(name, URI_WORD),
                                        .until_ms = uv_now(&follow->agent->loop) + TIMEOUT_MS,
                                        .done = done,
                                        .arg = done_arg};
        if (execution->name != NULL && follow->executions_running == RUNNING_MAX) {
                TAILQ_INSERT_TAIL(&follow->executions, execution, entry);
                follow->executions_waiting++;
        } else if (execution->name == NULL || !begin(execution)) {
                free_execution(execution);
                return NULL;
        }
        return execution;
}

static void cancel(void *take_call)
{
        struct execution *execution = take_call;
        struct follow *follow = execution->copy->follow;

        if (execution->get != NULL) {
                consul_get_cancel(execution->get);
                follow->executions_running--;
        } else {
                TAILQ_REMOVE(&follow->executions, execution, entry);
                follow->executions_waiting--;
        }
        free_execution(execution);
}

struct dns_failover follow_queries_failover(struct follow_copy *copy)
{
        return (struct dns_failover){.arg = copy, .ask = ask, .cancel = cancel};
}
