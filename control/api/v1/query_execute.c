#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/dns/query_failover.h"
#include "control/api/request/acl/check_token.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/cache.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/forward.h"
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

static void put_meta(const struct api *api, struct http_request *request, struct json_writer *w,
                     uint64_t index)
{
        const char *level = query_consistency_name(api_options(request));
        uint64_t last_contact_ms;
        bool known_leader;

        api_contact(api, request, &known_leader, &last_contact_ms);
        json_writer_put_uint(w, "Index", index);
        json_writer_put_uint(w, "LastContact", last_contact_ms * 1000000);
        json_writer_put_bool(w, "KnownLeader", known_leader);
        json_writer_put_string(w, "ConsistencyLevel", level);
        json_writer_put_bool(w, "NotModified", false);
        json_writer_put_int(w, "Backend", 0);
        json_writer_put_bool(w, "ResultsFilteredByACLs", api_is_marked_filtered(request));
        http_reply_header_uint(request, "X-Consul-Index", index > 0 ? index : 1);
        api_reply_contact(api, request);
        http_reply_header(request, "X-Consul-Query-Backend", "blocking-query");
        http_reply_header(request, "X-Consul-Effective-Consistency", level);
}

static void answer_nodes(struct api *api, struct http_request *request,
                         const struct query_plan *plan, const struct nearest *found, size_t limit)
{
        const json_t *dns = json_object_get(plan->definition, "DNS");
        const struct query_source source =
            query_failover_source(api->agent, plan->definition, found->count > 0);
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        json_writer_put_string(&w, "Service", plan->query.service);
        json_writer_key(&w, "Nodes");
        json_writer_begin_array(&w);
        for (size_t i = 0; i < found->count && i < limit; i++)
                api_write_kept_instance(api, &w, nearest_at(found, i));
        json_writer_end_array(&w);
        json_writer_key(&w, "DNS");
        json_writer_begin_object(&w);
        json_writer_put_string(&w, "TTL", json_text(dns, "TTL"));
        json_writer_end_object(&w);
        json_writer_put_string(&w, "Datacenter", source.datacenter);
        json_writer_put_string(&w, "PeerName", source.peer);
        json_writer_put_int(&w, "Failovers", source.failovers);
        put_meta(api, request, &w, store_table_index(api->agent->store, STORE_QUERIES));
        json_writer_end_object(&w);
        http_reply_json(request, 200, &w);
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

// --- Endpoints.

void api_query_execute(struct api *api, struct http_request *request, const char *name)
{
        const char *near = http_request_param(request, "near");
        const struct query_record *record;
        struct query_plan plan;
        struct nearest found;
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
        plan.identity = api_identity(request);
        plan.connect = plan.connect || connect;
        if (near != NULL && *near != '\0')
                plan.query.near = near;
        if (query_select(api->agent->store, &plan, api_asking_node(api, request),
                         random_next(&api->random), &found))
                api_mark_filtered(request);
        if (found.count > 0 || !fail_over(api, request, &plan, limit)) {
                api_reply_cached(api, request);
                answer_nodes(api, request, &plan, &found, limit);
        }
        nearest_fini(&found);
        query_plan_fini(&plan);
}

void api_query_execute_remote(struct http_request *request, void *app)
{
        struct query_plan plan = {.identity = api_identity(request)};
        struct nearest found = {0};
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
                if (query_select(api->agent->store, &plan, "", random_next(&api->random), &found))
                        api_mark_filtered(request);
                answer_nodes(api, request, &plan, &found, limit);
        }
        nearest_fini(&found);
        query_plan_fini(&plan);
}

void api_query_explain(struct api *api, struct http_request *request, const char *name)
{
        const struct query_record *record;
        struct query_plan plan;
        struct json_writer w;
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
        put_meta(api, request, &w, store_table_index(api->agent->store, STORE_QUERIES));
        json_writer_end_object(&w);
        http_reply_json(request, 200, &w);
        query_plan_fini(&plan);
}
