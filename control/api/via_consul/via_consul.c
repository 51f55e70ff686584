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
#include "lictor/units.h"

#define UNSUPPORTED "This endpoint cannot be served by way of Consul's servers"

// A request that waits for the answer to a call.
struct asking {
        struct api *api;
        struct http_request *request;
        struct via_consul_read read;
        struct consul_client_call *call;
        struct arena arena; // of the query's texts
        struct consul_query query;
        const char *name;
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

static void set_name(struct asking *asking)
{
        const struct via_consul_read *read = &asking->read;
        const char *rest = http_request_rest(asking->request);
        size_t len = strlen(rest) - (read->ending != NULL ? strlen(read->ending) : 0);

        asking->name = arena_text(&asking->arena, rest, len);
        if (read->name_offset != 0)
                memcpy((uint8_t *)&asking->query + read->name_offset, &asking->name,
                       sizeof(asking->name));
}

static void fill_query(struct asking *asking)
{
        const struct config *config = asking->api->agent->config;
        const struct via_consul_read *read = &asking->read;
        struct http_request *request = asking->request;
        const char *datacenter = api_datacenter(asking->api, request);
        const char *secret = api_secret(asking->api, request);
        struct consul_query *query = &asking->query;
        struct query_options *options = &query->options;

        *query = (struct consul_query)CONSUL_QUERY_INIT;
        *options = *api_options(request);
        set_name(asking);
        options->datacenter = arena_text(&asking->arena, datacenter, strlen(datacenter));
        options->max_stale_ns = 0; // is_too_old() judges the answer
        if (read->plain)
                options->min_index = 0;
        options->max_wait_ns =
            options->min_index > 0
                ? (int64_t)api_wait_ms(asking->api, options->max_wait_ns) * NS_PER_MS
                : 0;
        if (!read->takes_peer)
                options->peer = "";
        if (read->handler == api_service_topology)
                options->service_kind = api_param(request, "kind");
        options->connect = read->connect;
        if (read->handler == api_query_get)
                (void)go_parse_bool(api_param(request, "connect"), &options->connect);
        options->ingress = read->handler == api_health_ingress;
        query->token = arena_text(&asking->arena, secret, strlen(secret));
        query->limit = strtoll(api_param(request, "limit"), NULL, 10);
        query->global = http_request_param(request, "global") != NULL;
        query->agent =
            (struct consul_source){config->datacenter, arena_text(&asking->arena, config->node_name,
                                                                  strlen(config->node_name))};
        query->source = (struct consul_source){
            config->datacenter,
            strcmp(options->near, "_agent") == 0 ? query->agent.node : options->near};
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

static void reply_error(struct http_request *request, const struct error *error)
{
        http_reply_text(request, error->code == ERROR_NO_QUERY ? 404 : error_http_status(error),
                        "%s", error->text);
}

static bool start(struct asking *asking);

static bool is_too_old(const struct asking *asking, const struct consul_meta *meta)
{
        return asking->query.options.stale &&
               consistency_of(api_options(asking->request), meta->last_contact_ms) !=
                   SERVER_READ_STALE;
}

static void print(struct asking *asking, struct pack_slice body)
{
        struct via_consul_reply reply = {.api = asking->api,
                                         .request = asking->request,
                                         .body = body,
                                         .arena = ARENA_INIT,
                                         .name = asking->name,
                                         .peer = asking->query.options.peer};
        struct consul_meta meta;

        if (!asking->read.plain) {
                if (consul_meta_get(body, &meta) < 0) {
                        via_consul_refuse(&reply, NULL);
                        return;
                }
                via_consul_reply_meta(asking->request, &meta);
                reply.meta = &meta;
        }
        asking->read.print(&reply);
        arena_fini(&reply.arena);
}

static void on_answered(void *arg, const struct error *error, struct pack_slice body)
{
        struct asking *asking = arg;
        struct consul_meta meta = {0};

        http_request_on_cancel(asking->request, NULL, NULL);
        if (error == NULL && !asking->read.plain && consul_meta_get(body, &meta) == 0 &&
            is_too_old(asking, &meta)) {
                // Older than ?max_stale: the leader is asked.
                asking->query.options.stale = false;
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
            .method = asking->read.method,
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

        if (asking == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        *asking = (struct asking){
            .api = api, .request = request, .read = *read, .arena = ARENA_INIT, .name = ""};
        if (!api_check_consistency(request) || !api_check_wait(request)) {
                free_asking(asking);
                return;
        }
        fill_query(asking);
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
        http_handler handler = api_route_of(request)->handler;
        struct via_consul_read read;

        if (via_consul_find(api, request, &read))
                ask(api, request, &read);
        else if (handler == api_snapshot_save || handler == api_snapshot_restore)
                via_consul_snapshot(api, request);
        else if (api_route_of(request)->rules & COMMANDS)
                return false;
        else if (!via_consul_grpc(api, request))
                http_reply_text(request, 501, "%s", UNSUPPORTED);
        return true;
}
