#include <stdlib.h>
#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/request/query_run.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_text.h"
#include "control/state/acl/command_check.h"
#include "control/state/acl/visible.h"
#include "control/state/query/query.h"
#include "control/state/requests/decode.h"
#include "control/state/requests/query_change.h"
#include "lictor/random.h"

// --- Changes.

static void set_query(struct consul_call *call, enum query_op op, const json_t *query)
{
        char new_id[37] = "", wrong[SCHEMA_ERROR_MAX];
        const char *id = op == QUERY_CREATE ? new_id : json_text(query, "ID");
        struct query_change change = {.definition = NULL};
        struct error refusal;
        struct error error;
        json_t *body;

        if (schema_apply(api_query_schema, 0, query, &body, wrong) < 0) {
                consul_call_refuse(call, "Request decode failed: %s", wrong);
                return;
        }
        if (!acl_check_template(call->identity, body, &refusal)) {
                consul_call_refuse(call, "%s", refusal.text);
        } else if (op == QUERY_CREATE && !api_make_uuid(new_id)) {
                consul_call_refuse(call, "no random numbers");
        } else if (query_change_set(&change, op, call->service->agent->store, body, id, &error) <
                   0) {
                consul_call_refuse(call, "%s", error.text);
        } else {
                pack_put_text(&call->body, new_id);
                consul_propose(call, &change.command, NULL);
        }
        query_change_fini(&change);
        json_decref(body);
}

void consul_query_apply(struct consul_call *call)
{
        struct consul_query_change request;
        struct query_change change;
        struct error error;

        if (consul_query_change_get(call->args, call->arena, &request) < 0) {
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
                return;
        }
        if (!json_is_object(request.query)) {
                consul_call_refuse(call, "Must provide a query");
        } else if (strcmp(request.op, "create") == 0) {
                set_query(call, QUERY_CREATE, request.query);
        } else if (strcmp(request.op, "update") == 0) {
                set_query(call, QUERY_REPLACE, request.query);
        } else if (strcmp(request.op, "delete") != 0) {
                consul_call_refuse(call, "Unknown prepared query operation: %.60s", request.op);
        } else if (query_change_delete(&change, json_text(request.query, "ID"), &error) < 0) {
                consul_call_refuse(call, "%s", error.text);
        } else {
                pack_put_text(&call->body, "");
                consul_propose(call, &change.command, NULL);
        }
        json_decref(request.query);
}

// --- Execution.

static void on_cancelled(void *arg)
{
        query_failover_cancel(arg);
}

// The answer of another datacenter is in the JSON of the HTTP API, which has durations as text.
static void on_elsewhere(void *arg, json_t *take_answer, unsigned asked)
{
        struct consul_call *call = arg;
        json_t *answer = query_failover_answer(call->service->agent, take_answer, asked);
        json_t *node, *check;
        size_t i, k;

        json_array_foreach(json_object_get(answer, "Nodes"), i, node)
        {
                json_array_foreach(json_object_get(node, "Checks"), k, check)
                    wire_parse_durations(json_object_get(check, "Definition"));
        }
        consul_call_answer_json(call, answer);
}

// Has other datacenters carry out a query that selects nothing here. returns  whether one is asked.
static bool fail_over(struct consul_call *call, const struct query_plan *plan, const char *origin,
                      const char *secret, size_t limit)
{
        const struct query_failover_options wish = {.definition = plan->definition,
                                                    .origin = origin,
                                                    .token = secret,
                                                    .connect = plan->connect,
                                                    .limit = limit};
        struct query_failover *query =
            query_failover_start(call->service->agent, &wish, on_elsewhere, call);

        if (query != NULL)
                consul_call_on_cancel(call, on_cancelled, query);
        return query != NULL;
}

static struct consul_meta meta_of(const struct consul_call *call, const struct consul_query *query)
{
        const struct agent *agent = call->service->agent;
        bool stale = query->options.stale && !query->options.consistent;
        struct consul_meta meta;

        consul_meta_now(agent, stale, store_table_index(agent->store, STORE_QUERIES), &meta);
        meta.consistency = query_consistency_name(&query->options);
        return meta;
}

struct execution {
        struct query_run run;
        struct consul_meta meta;
        bool tells_filtered;
        const char *secret; // to fail over with; NULL: it goes no further
};

static void write_nodes(void *arg, const struct store *store, struct byte_buffer *b,
                        struct consul_written *written)
{
        const struct execution *execution = arg;
        const struct query_run *run = &execution->run;
        struct consul_meta meta = execution->meta;
        const struct query_source *source;
        struct nearest found;
        size_t count;

        meta.is_filtered = query_run_select(run, store, &found) && execution->tells_filtered;
        written->is_empty = found.count == 0;
        source = &run->sources[found.count > 0];
        count = found.count < run->limit ? found.count : run->limit;
        pack_put_map(b, 6 + CONSUL_META_PAIRS);
        wire_pair_text(b, "Service", run->plan.query.service);
        wire_put_name(b, "Nodes");
        pack_put_array(b, (uint32_t)count);
        for (size_t i = 0; i < count && work_meter_add(store_meter(store), 1); i++)
                consul_put_instance(b, store, nearest_at(&found, i));
        wire_put_name(b, "DNS");
        pack_put_map(b, 1);
        wire_pair_text(b, "TTL", json_text(json_object_get(run->plan.definition, "DNS"), "TTL"));
        wire_pair_text(b, "Datacenter", source->datacenter);
        wire_pair_text(b, "PeerName", source->peer);
        wire_pair_uint(b, "Failovers", source->failovers);
        consul_put_meta(b, &meta);
        nearest_fini(&found);
}

static void send_nodes(struct consul_call *take_call, void *arg,
                       const struct consul_written *written)
{
        const struct execution *execution = arg;
        const struct query_run *run = &execution->run;

        if (!written->is_empty || execution->secret == NULL ||
            !fail_over(take_call, &run->plan, run->origin, execution->secret, run->limit))
                consul_call_answer_shared(take_call, written->body, NULL);
}

static void release_execution(void *take_execution)
{
        query_run_fini(&((struct execution *)take_execution)->run);
        free(take_execution);
}

// @origin  "" for a query that has failed over to this datacenter.
static void answer_nodes(struct consul_call *take_call, const struct consul_query *query,
                         struct query_plan *take_plan, const char *origin)
{
        static const struct consul_work work = {
            .write = write_nodes, .send = send_nodes, .release = release_execution};
        const char *secret = take_call->secret != NULL ? take_call->secret : query->token;
        struct execution *execution = memory_get(sizeof(*execution));

        *execution = (struct execution){.meta = meta_of(take_call, query),
                                        .tells_filtered = *query->token != '\0'};
        take_plan->identity = take_call->identity;
        query_run_init(&execution->run, take_call->service->agent, take_plan, origin,
                       random_next(&take_call->service->random));
        if (query->limit > 0)
                execution->run.limit = (size_t)query->limit;
        if (*origin != '\0')
                execution->secret = arena_text(&execution->run.plan.arena, secret, strlen(secret));
        consul_work_own(take_call, &work, execution);
}

// Reads the arguments and makes the query ready; false when the call has been refused.
static bool prepare(struct consul_call *call, struct consul_query *query,
                    const struct query_record **record, struct query_plan *plan)
{
        char error[QUERY_ERROR_MAX];

        if (!consul_call_query(call, query))
                return false;
        if (query_plan_find(call->service->agent->store, query->query_id_or_name, record, plan,
                            error) == 0)
                return true;
        consul_call_refuse(call, "%s", error);
        return false;
}

static void execute(struct consul_call *call)
{
        const struct agent *agent = call->service->agent;
        const struct query_record *record;
        struct consul_query query;
        struct query_plan plan;

        if (!prepare(call, &query, &record, &plan))
                return;
        if (!consul_assume_token(call, plan.query.token, execute)) {
                query_plan_fini(&plan);
                return;
        }
        plan.connect = plan.connect || query.options.connect;
        if (query.source.node[0] != '\0')
                plan.query.near = query.source.node;
        answer_nodes(call, &query, &plan,
                     query.agent.node[0] != '\0' ? query.agent.node : agent->config->node_name);
}

void consul_query_execute(struct consul_call *call)
{
        consul_call_when_fresh(call, execute);
}

// A query of another datacenter has failed over: it comes with its definition, and goes no further.
static void execute_remote(struct consul_call *call)
{
        struct consul_query_change sent;
        struct query_plan plan = {0};
        struct consul_query query;

        if (!consul_call_query(call, &query))
                return;
        if (consul_query_change_get(call->args, call->arena, &sent) < 0) {
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
                return;
        }
        plan.definition = sent.query;
        json_object_del(json_object_get(plan.definition, "Service"), "Failover");
        plan.connect =
            query.options.connect ||
            json_is_true(json_object_get(json_object_get(sent.query, "Service"), "Connect"));
        query_definition_read(plan.definition, &plan.arena, &plan.query);
        if (!consul_assume_token(call, plan.query.token, execute_remote)) {
                query_plan_fini(&plan);
                return;
        }
        plan.query.near = ""; // a node of the datacenter that asks
        answer_nodes(call, &query, &plan, "");
}

void consul_query_execute_remote(struct consul_call *call)
{
        consul_call_when_fresh(call, execute_remote);
}

static void explain(struct consul_call *call)
{
        struct byte_buffer body = BYTE_BUFFER_INIT;
        const struct query_record *record;
        struct consul_query query;
        struct consul_meta meta;
        struct query_plan plan;

        if (!prepare(call, &query, &record, &plan))
                return;
        if (!acl_sees(call->identity, &record->head)) {
                consul_call_refuse(call, ERROR_ACL_DENIED_TEXT);
                query_plan_fini(&plan);
                return;
        }
        acl_redact_query(call->identity, plan.definition);
        pack_put_map(&body, 1 + CONSUL_META_PAIRS);
        wire_put_name(&body, "Query");
        query_add_indexes(plan.definition, record);
        wire_put_json(&body, plan.definition);
        meta = meta_of(call, &query);
        consul_put_meta(&body, &meta);
        consul_call_answer(call, &body);
        query_plan_fini(&plan);
}

void consul_query_explain(struct consul_call *call)
{
        consul_call_when_fresh(call, explain);
}
