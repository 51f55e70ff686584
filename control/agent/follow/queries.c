// Consul executes the prepared queries that select nothing in a copy: they may fail over, carry a
// token of their own, or be hidden from this agent's.

#include <stdlib.h>

#include "control/agent/follow/follow_internal.h"
#include "control/base/text/uri.h"
#include "control/cluster/consul_mirror/http/answer.h"

#define RUNNING_MAX 8u /* each takes a connection */
#define WAITING_MAX 256u
#define TIMEOUT_MS  4000u /* from the question on */

struct execution {
        TAILQ_ENTRY(execution) entry;
        struct front_copy *copy;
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
        struct front *front = execution->copy->front;

        front->executions_running--;
        execution->done(execution->arg, json_is_object(reply->body) ? reply->body : NULL);
        free_execution(execution);
        execute_waiting(front);
}

static bool begin(struct execution *execution)
{
        struct front *front = execution->copy->front;
        uint64_t now_ms = uv_now(&front->agent->loop);

        if (now_ms < execution->until_ms)
                execution->get =
                    consul_get_start(front->http, execution->until_ms - now_ms, on_reply, execution,
                                     "/v1/query/%s/execute?dc=%s&stale", execution->name,
                                     execution->copy->source.datacenter);
        front->executions_running += execution->get != NULL;
        return execution->get != NULL;
}

void execute_waiting(struct front *front)
{
        while (front->executions_running < RUNNING_MAX && front->executions_waiting > 0) {
                struct execution *execution = TAILQ_FIRST(&front->executions);

                // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the one freed below has left the
                // queue
                TAILQ_REMOVE(&front->executions, execution, entry);
                front->executions_waiting--;
                if (!begin(execution)) {
                        execution->done(execution->arg, NULL);
                        free_execution(execution);
                }
        }
}

static void *ask(void *arg, const char *name, void (*done)(void *, const json_t *), void *done_arg)
{
        struct front_copy *copy = arg;
        struct front *front = copy->front;
        struct execution *execution;
        struct front_state state;

        front_copy_describe(copy, &state);
        if (!state.copy.following || front->executions_waiting == WAITING_MAX ||
            !http_answer_can_name(name))
                return NULL;
        execution = malloc(sizeof(*execution));
        if (execution == NULL)
                return NULL;
        *execution = (struct execution){.copy = copy,
                                        .name = uri_escape(name, URI_WORD),
                                        .until_ms = uv_now(&front->agent->loop) + TIMEOUT_MS,
                                        .done = done,
                                        .arg = done_arg};
        if (execution->name != NULL && front->executions_running == RUNNING_MAX) {
                TAILQ_INSERT_TAIL(&front->executions, execution, entry);
                front->executions_waiting++;
        } else if (execution->name == NULL || !begin(execution)) {
                free_execution(execution);
                return NULL;
        }
        return execution;
}

static void cancel(void *take_call)
{
        struct execution *execution = take_call;
        struct front *front = execution->copy->front;

        if (execution->get != NULL) {
                consul_get_cancel(execution->get);
                front->executions_running--;
        } else {
                TAILQ_REMOVE(&front->executions, execution, entry);
                front->executions_waiting--;
        }
        free_execution(execution);
}

struct dns_failover execute_failover(struct front_copy *copy)
{
        return (struct dns_failover){.arg = copy, .ask = ask, .cancel = cancel};
}
