#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/acl/check_token.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/cache.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/forward.h"
#include "control/api/request/query_run.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/queries.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_schema.h"
#include "control/base/text/strconv.h"
#include "control/state/acl/visible.h"
#include "control/state/query/nearest.h"
#include "control/state/query/query.h"
#include "lictor/random.h"

// Reads ?limit with strconv.Atoi's range and error texts.
static bool parse_limit(struct http_request *request, size_t *out)
{
        const char *text = http_request_param(request, "limit");
        const char *fault;
        int64_t limit;

        *out = SIZE_MAX;
        if (text == NULL || *text == '\0')
                return true;
        fault = go_parse_int(text, &limit);
        if (fault != NULL) {
                http_reply_text(request, 500, "Bad limit: strconv.Atoi: parsing \"%.60s\": %s",
                                text, fault);
                return false;
        }
        if (limit > 0)
                *out = (size_t)limit;
        return true;
}

struct meta {
        uint64_t index, last_contact_ms;
        bool known_leader;
        const char *level;
};

static struct meta meta_of(const struct api *api, struct http_request *request)
{
        struct meta meta = {.index = store_table_index(api->agent->store, STORE_QUERIES),
                            .level = query_consistency_name(api_options(request))};

        api_contact(api, request, &meta.known_leader, &meta.last_contact_ms);
        return meta;
}

static void put_meta(struct json_writer *w, const struct meta *meta, bool is_filtered)
{
        json_writer_put_uint(w, "Index", meta->index);
        json_writer_put_uint(w, "LastContact", meta->last_contact_ms * 1000000);
        json_writer_put_bool(w, "KnownLeader", meta->known_leader);
        json_writer_put_string(w, "ConsistencyLevel", meta->level);
        json_writer_put_bool(w, "NotModified", false);
        json_writer_put_int(w, "Backend", 0);
        json_writer_put_bool(w, "ResultsFilteredByACLs", is_filtered);
}

static void reply_meta(const struct api *api, struct http_request *request, const struct meta *meta)
{
        http_reply_header_uint(request, "X-Consul-Index", meta->index > 0 ? meta->index : 1);
        api_reply_contact(api, request);
        http_reply_header(request, "X-Consul-Query-Backend", "blocking-query");
        http_reply_header(request, "X-Consul-Effective-Consistency", meta->level);
}

// Makes a query ready; false when the request has been refused.
static bool prepare(struct api *api, struct http_request *request, const char *name,
                    const struct query_record **record, struct query_plan *plan)
{
        char error[QUERY_ERROR_MAX];
        int ret;

        if (!api_check_datacenter(api, request))
                return false;
        ret = query_plan_find(api->agent->store, name, record, plan, error);
        if (ret < 0)
                http_reply_text(request, ret == -ENOENT ? 404 : 500, "%s", error);
        return ret == 0;
}

// Reads ?connect with strconv.ParseBool's values and error texts.
static bool parse_connect(struct http_request *request, bool *out)
{
        const char *text = http_request_param(request, "connect");

        *out = false;
        if (text == NULL || *text == '\0' || go_parse_bool(text, out))
                return true;
        http_reply_text(request, 500,
                        "Error parsing 'connect' value: strconv.ParseBool: parsing \"%.60s\": "
                        "invalid syntax",
                        text);
        return false;
}

// --- Fail-over: other datacenters carry out a query that selects nothing here.

struct failover {
        struct api *api;
        struct http_request *request;
        struct query_failover *query;
        bool translate;
};

static void on_cancel(void *arg)
{
        struct failover *failover = arg;

        query_failover_cancel(failover->query);
        free(failover);
}

static void on_done(void *arg, json_t *take_answer, unsigned asked)
{
        struct failover *failover = arg;
        struct http_request *request = failover->request;
        json_t *body = query_failover_answer(failover->api->agent, take_answer, asked);

        http_request_on_cancel(request, NULL, NULL);
        // The other datacenter's index is one of another log.
        http_reply_header_uint(request, "X-Consul-Index", 1);
        api_reply_contact(failover->api, request);
        if (failover->translate)
                api_translate(failover->api, body);
        api_reply_value(request, body);
        free(failover);
}

static json_t *shape_answer(void *arg, struct pack_slice body)
{
        const struct failover *failover = arg;

        return api_render_executed(failover->api, failover->request, body);
}

// returns  whether another datacenter is asked.
static bool fail_over(struct api *api, struct http_request *request, const struct query_plan *plan,
                      size_t limit)
{
        const struct query_failover_options wish = {.definition = plan->definition,
                                                    .origin = api_asking_node(api, request),
                                                    .connect = plan->connect,
                                                    .token = api_secret(api, request),
                                                    .limit = limit,
                                                    .shape = shape_answer};
        struct failover *failover = calloc(1, sizeof(*failover));

        if (failover == NULL)
                return false;
        failover->api = api;
        failover->request = request;
        failover->translate =
            api->agent->config->translate_wan_addresses && http_request_origin(request) == NULL;
        failover->query = query_failover_start(api->agent, &wish, on_done, failover);
        if (failover->query == NULL) {
                free(failover);
                return false;
        }
        http_request_on_cancel(request, on_cancel, failover);
        return true;
}

// --- Execution.

struct execution {
        struct query_run run;
        struct meta meta;
        bool is_remote; // another datacenter's query has failed over to this one
};

static void write_nodes(struct api_writing *writing)
{
        const struct execution *execution = writing->given;
        const struct query_run *run = &execution->run;
        struct json_writer *w = &writing->w;
        const struct query_source *source;
        struct nearest found;

        writing->found.is_filtered = query_run_select(run, writing->view.store, &found);
        writing->outcome.is_empty = found.count == 0;
        writing->is_settled = true;
        source = &run->sources[found.count > 0];
        json_writer_begin_object(w);
        json_writer_put_string(w, "Service", run->plan.query.service);
        json_writer_key(w, "Nodes");
        json_writer_begin_array(w);
        for (size_t i = 0; i < found.count && i < run->limit && api_writing_goes_on(writing, 0);
             i++)
                api_write_kept_instance(&writing->view, w, nearest_at(&found, i));
        json_writer_end_array(w);
        json_writer_key(w, "DNS");
        json_writer_begin_object(w);
        json_writer_put_string(w, "TTL",
                               json_text(json_object_get(run->plan.definition, "DNS"), "TTL"));
        json_writer_end_object(w);
        json_writer_put_string(w, "Datacenter", source->datacenter);
        json_writer_put_string(w, "PeerName", source->peer);
        json_writer_put_int(w, "Failovers", source->failovers);
        put_meta(w, &execution->meta, writing->found.is_filtered && writing->read.tells_filtered);
        json_writer_end_object(w);
        nearest_fini(&found);
}

static bool add_headers(const struct api_read *read, const struct api_outcome *outcome)
{
        const struct execution *execution = read->given;

        if (!execution->is_remote) {
                if (outcome->is_empty &&
                    fail_over(read->api, read->request, &execution->run.plan, execution->run.limit))
                        return false;
                api_reply_cached(read->api, read->request);
        }
        reply_meta(read->api, read->request, &execution->meta);
        return true;
}

static void release_execution(void *take_execution)
{
        query_run_fini(&((struct execution *)take_execution)->run);
        free(take_execution);
}

static void execute(struct api *api, struct http_request *request, struct query_plan *take_plan,
                    size_t limit, bool is_remote)
{
        static const struct api_query query = {.write = write_nodes,
                                               .head = add_headers,
                                               .release = release_execution,
                                               .is_own = true};
        struct execution *execution = memory_get(sizeof(*execution));

        take_plan->identity = api_identity(request);
        query_run_init(&execution->run, api->agent, take_plan,
                       is_remote ? "" : api_asking_node(api, request), random_next(&api->random));
        execution->run.limit = limit;
        execution->meta = meta_of(api, request);
        execution->is_remote = is_remote;
        api_read_own(api, request, &query, "", execution);
}

// --- Endpoints.

void api_query_execute(struct api *api, struct http_request *request, const char *name)
{
        const char *near = http_request_param(request, "near");
        const struct query_record *record;
        struct query_plan plan;
        bool connect;
        size_t limit;

        if (!api_check_consistency(request) || !api_check_wait(request) ||
            !parse_limit(request, &limit) || !parse_connect(request, &connect) ||
            !prepare(api, request, name, &record, &plan))
                return;
        if (!api_assume_token(api, request, plan.query.token)) {
                query_plan_fini(&plan);
                return;
        }
        plan.connect = plan.connect || connect;
        if (near != NULL && *near != '\0')
                plan.query.near = near;
        execute(api, request, &plan, limit, false);
}

void api_query_execute_remote(struct http_request *request, void *app)
{
        struct query_plan plan = {0};
        struct api *api = app;
        size_t len, limit;
        const char *body = http_request_body(request, &len);

        // Only agents send definitions; clients of this agent name queries.
        if (http_request_origin(request) == NULL) {
                http_reply_empty(request, 404);
                return;
        }
        if (!parse_limit(request, &limit) || !parse_connect(request, &plan.connect))
                return;
        plan.definition = json_read(body, len, 0, NULL);
        // The datacenter that asks goes through the targets.
        json_object_del(json_object_get(plan.definition, "Service"), "Failover");
        query_definition_read(plan.definition, &plan.arena, &plan.query);
        if (!json_is_object(plan.definition)) {
                http_reply_text(request, 400, "a query that cannot be read");
        } else if (api_assume_token(api, request, plan.query.token)) {
                // The node it names is in the datacenter that asks.
                plan.query.near = "";
                execute(api, request, &plan, limit, true);
                return;
        }
        query_plan_fini(&plan);
}

void api_query_explain(struct api *api, struct http_request *request, const char *name)
{
        const struct query_record *record;
        struct query_plan plan;
        struct json_writer w;
        struct meta meta;
        size_t limit;

        if (!api_check_consistency(request) || !api_check_wait(request) ||
            !parse_limit(request, &limit) || !prepare(api, request, name, &record, &plan))
                return;
        if (!acl_sees(api_identity(request), &record->head)) {
                api_reply_error(request, error_of(ERROR_ACL_DENIED));
                query_plan_fini(&plan);
                return;
        }
        acl_redact_query(api_identity(request), plan.definition);
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        json_writer_key(&w, "Query");
        api_write_query(&w, plan.definition, record);
        meta = meta_of(api, request);
        put_meta(&w, &meta, api_is_marked_filtered(request));
        reply_meta(api, request, &meta);
        json_writer_end_object(&w);
        http_reply_json(request, 200, &w);
        query_plan_fini(&plan);
}
