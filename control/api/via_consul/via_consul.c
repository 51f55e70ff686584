#include <stdlib.h>
#include <string.h>

#include "control/agent/limits/request_limits.h"
#include "control/agent/rpc_client.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/forward.h"
#include "control/api/request/limits.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "control/api/v1/handlers.h"
#include "control/api/via_consul/via_consul_internal.h"
#include "control/base/text/duration.h"
#include "control/base/text/strconv.h"
#include "control/cluster/consul_client/client.h"

#define NS_PER_MS   INT64_C(1000000)
#define UNSUPPORTED "This endpoint cannot be served by way of Consul's servers"

// A request that waits for the answer to a call.
struct asking {
        struct api *api;
        struct http_request *request;
        const struct via_consul_read *read;
        struct consul_client_call *call;
        struct arena arena; // of the query's texts
        struct consul_query query;
        const char *name;
        int64_t max_stale_ns; // 0: any
};

static void free_asking(struct asking *take_asking)
{
        arena_fini(&take_asking->arena);
        free(take_asking);
}

static void on_cancel(void *arg)
{
        struct asking *asking = arg;

        consul_client_cancel(asking->call);
        free_asking(asking);
}

// --- The call.

// All values of a parameter.
static struct text_list params_of(struct asking *asking, const char *key)
{
        const char **items = arena_get(
            &asking->arena, (http_request_param_count(asking->request) + 1) * sizeof(*items));
        struct text_list list = {items, 0};
        const char *value;

        while ((value = http_request_param_at(asking->request, key, list.count)) != NULL)
                items[list.count++] = arena_text(&asking->arena, value, strlen(value));
        return list;
}

static struct text_map pairs_of(struct asking *asking, const struct text_list *texts)
{
        struct text_pair *pairs =
            arena_get(&asking->arena, (texts->count + (size_t)1) * sizeof(*pairs));

        for (uint32_t i = 0; i < texts->count; i++) {
                const char *text = texts->items[i], *colon = strchr(text, ':');
                size_t len = colon != NULL ? (size_t)(colon - text) : strlen(text);

                pairs[i].key = arena_text(&asking->arena, text, len);
                pairs[i].value = colon != NULL ? colon + 1 : "";
        }
        return (struct text_map){pairs, texts->count};
}

static const char *param_of(struct asking *asking, const char *key)
{
        const char *value = http_request_param(asking->request, key);

        return value != NULL ? arena_text(&asking->arena, value, strlen(value)) : "";
}

static void set_name(struct asking *asking)
{
        const struct via_consul_read *read = asking->read;
        const char *rest = http_request_rest(asking->request);
        size_t len = strlen(rest) - (read->ending != NULL ? strlen(read->ending) : 0);

        asking->name = arena_text(&asking->arena, rest, len);
        if (read->name_offset != VIA_CONSUL_NO_NAME)
                memcpy((uint8_t *)&asking->query + read->name_offset, &asking->name,
                       sizeof(asking->name));
}

static void fill_query(struct asking *asking)
{
        const struct config *config = asking->api->agent->config;
        struct http_request *request = asking->request;
        struct consul_query *query = &asking->query;
        const char *near = param_of(asking, "near");
        const char *datacenter = api_datacenter(asking->api, request);
        const char *secret = api_secret(asking->api, request);
        struct text_list meta = params_of(asking, "node-meta");

        *query = (struct consul_query)CONSUL_QUERY_INIT;
        set_name(asking);
        query->datacenter = arena_text(&asking->arena, datacenter, strlen(datacenter));
        query->token = arena_text(&asking->arena, secret, strlen(secret));
        query->filter = param_of(asking, "filter");
        query->peer = asking->read->takes_peer ? param_of(asking, "peer") : "";
        query->service_kind =
            asking->read->handler == api_service_topology ? param_of(asking, "kind") : "";
        query->tags = params_of(asking, "tag");
        query->tag_filter = query->tags.count > 0;
        query->node_meta = pairs_of(asking, &meta);
        query->separator = param_of(asking, "separator");
        if (*query->separator == '\0')
                query->separator = param_of(asking, "seperator");
        query->limit = strtoll(param_of(asking, "limit"), NULL, 10);
        query->merge_central = http_request_param(request, "merge-central-config") != NULL;
        query->connect = asking->read->connect;
        if (asking->read->handler == api_query_get)
                (void)go_parse_bool(param_of(asking, "connect"), &query->connect);
        query->ingress = asking->read->handler == api_health_ingress;
        query->agent =
            (struct consul_source){config->datacenter, arena_text(&asking->arena, config->node_name,
                                                                  strlen(config->node_name))};
        query->source = (struct consul_source){
            config->datacenter, strcmp(near, "_agent") == 0 ? query->agent.node : near};
        query->global = http_request_param(request, "global") != NULL;
        query->stale = api_allows_stale(request);
        query->consistent = http_request_param(request, "consistent") != NULL;
        (void)duration_parse(param_of(asking, "max_stale"), &asking->max_stale_ns);
}

// --- The answer.

void via_consul_reply_meta(struct http_request *request, const struct consul_meta *meta)
{
        http_reply_header_uint(request, "X-Consul-Index", meta->index > 0 ? meta->index : 1);
        http_reply_header(request, "X-Consul-KnownLeader", meta->known_leader ? "true" : "false");
        http_reply_header_uint(request, "X-Consul-LastContact", meta->last_contact_ms);
        http_reply_header(request, "X-Consul-Query-Backend", "blocking-query");
        if (meta->is_filtered)
                http_reply_header(request, "X-Consul-Results-Filtered-By-ACLs", "true");
}

static void reply_error(struct http_request *request, const char *error)
{
        unsigned status = request_limits_status(error, 500);

        if (strstr(error, "Permission denied") != NULL || strstr(error, "ACL not found") != NULL)
                status = 403;
        else if (strstr(error, "Query not found") != NULL)
                status = 404;
        http_reply_text(request, status, "%s", error);
}

static bool start(struct asking *asking);

static bool is_too_old(const struct asking *asking, const struct consul_meta *meta)
{
        return asking->query.stale && asking->max_stale_ns > 0 &&
               meta->last_contact_ms > (uint64_t)(asking->max_stale_ns / NS_PER_MS);
}

static void print(struct asking *asking, struct pack_slice body)
{
        struct via_consul_reply reply = {.api = asking->api,
                                         .request = asking->request,
                                         .body = body,
                                         .arena = ARENA_INIT,
                                         .name = asking->name,
                                         .peer = asking->query.peer};
        struct consul_meta meta;

        if (!asking->read->plain) {
                if (consul_meta_get(body, &meta) < 0) {
                        via_consul_refuse(&reply, NULL);
                        return;
                }
                via_consul_reply_meta(asking->request, &meta);
                reply.meta = &meta;
        }
        asking->read->print(&reply);
        arena_fini(&reply.arena);
}

static void on_answered(void *arg, const char *error, struct pack_slice body)
{
        struct asking *asking = arg;
        struct consul_meta meta = {0};

        http_request_on_cancel(asking->request, NULL, NULL);
        if (error == NULL && !asking->read->plain && consul_meta_get(body, &meta) == 0 &&
            is_too_old(asking, &meta)) {
                // Older than ?max_stale: the leader is asked.
                asking->query.stale = false;
                if (start(asking))
                        return;
        }
        if (error != NULL)
                reply_error(asking->request, error);
        else
                print(asking, body);
        free_asking(asking);
}

// returns  false without memory.
static bool start(struct asking *asking)
{
        const struct consul_client_question question = {
            .method = asking->read->method,
            .repeatable = true,
            .timeout_ms = api_call_timeout_ms(asking->api, asking->request),
            .done = on_answered,
            .arg = asking};

        asking->call = rpc_client_read(asking->api->agent, &asking->query, &question);
        if (asking->call == NULL)
                return false;
        http_request_on_cancel(asking->request, on_cancel, asking);
        return true;
}

static void ask(struct api *api, struct http_request *request, const struct via_consul_read *read)
{
        struct asking *asking = malloc(sizeof(*asking));
        uint64_t min_index, wait_ms;

        if (asking == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        *asking = (struct asking){
            .api = api, .request = request, .read = read, .arena = ARENA_INIT, .name = ""};
        if (!api_check_consistency(request) ||
            !api_parse_wait(api, request, &min_index, &wait_ms)) {
                free_asking(asking);
                return;
        }
        fill_query(asking);
        if (!read->plain && min_index > 0) {
                asking->query.min_index = min_index;
                asking->query.max_wait_ns = (int64_t)wait_ms * NS_PER_MS;
        }
        if (read->missing != NULL && asking->name[0] == '\0') {
                http_reply_text(request, 400, "%s", read->missing);
                free_asking(asking);
        } else if (!start(asking)) {
                http_reply_text(request, 500, "out of memory");
                free_asking(asking);
        }
}

bool api_via_consul(struct api *api, struct http_request *request)
{
        const struct via_consul_read *read = via_consul_find(request);
        http_handler handler = api_route_of(request)->handler;

        if (read != NULL)
                ask(api, request, read);
        else if (handler == api_snapshot_save || handler == api_snapshot_restore)
                via_consul_snapshot(api, request);
        else if (api_route_of(request)->rules & COMMANDS)
                return false;
        else if (!via_consul_grpc(api, request))
                http_reply_text(request, 501, "%s", UNSUPPORTED);
        return true;
}
