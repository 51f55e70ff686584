#include "control/api/request/dispatch.h"

#include "control/api/request/acl/check_token.h"
#include "control/api/request/answer/from_copy.h"
#include "control/api/request/context.h"
#include "control/api/request/follow_mode.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/request_log.h"
#include "control/api/request/write.h"
#include "control/api/routes.h"
#include "control/cluster/server/server.h"
#include "control/local/services/local.h"

#include <ctype.h>
#include <string.h>

#include "control/api/request/limits.h"

static bool reads_cluster(const struct http_request *request)
{
        unsigned rules = api_route_of(request)->rules;

        return (rules & FRESH) ||
               ((rules & FRESH_LOCK) && http_request_param(request, "acquire") != NULL);
}

// A follower must not judge a change by tokens or rows that are out of date.
static bool checks_change(const struct http_request *request)
{
        const struct api_route *route = api_route_of(request);

        return api_identity(request) != NULL && !(route->rules & HERE) &&
               http_request_method(request) != HTTP_GET &&
               (api_permission_writes(route->permission) || route->permission == BY_HANDLER);
}

// A request that may change something never reads a stale state.
static enum server_consistency request_consistency(const struct api *api,
                                                   const struct http_request *request)
{
        const struct api_route *route = api_route_of(request);
        const struct query_options *options = api_options(request);
        struct server_contact contact = {0};

        if (options->stale && !options->consistent) {
                if (!(route->rules & FRESH) ||
                    (route->only_reads != NULL && !route->only_reads(api, request)))
                        return SERVER_READ_DEFAULT;
                server_contact(api->agent->server, &contact);
        }
        return consistency_of(options, contact.last_contact_ms);
}

static void on_readable(void *arg, const char *error)
{
        struct api *api;
        struct http_request *request = api_pending_end(arg, &api);

        if (request != NULL && error != NULL)
                http_reply_text(request, 500, "%s", error);
        else if (request != NULL)
                api_admit(api, request);
}

// Refuses a part of the cluster that only Consul Enterprise has, named by a header or parameter.
static bool check_part(struct http_request *request, const char *header, const char *param,
                       const char *what)
{
        const char *value = http_request_header(request, header);
        bool in_header = value != NULL && *value != '\0';

        if (!in_header && *api_param(request, param) == '\0')
                return true;
        http_reply_text(request, 400, "Invalid %s: \"%s\" - %s are a Consul Enterprise feature",
                        in_header ? "header" : "query parameter", in_header ? header : param, what);
        return false;
}

static bool check_parts(struct http_request *request)
{
        return (!(api_route_of(request)->rules & NS) ||
                check_part(request, "X-Consul-Namespace", "ns", "Namespaces")) &&
               check_part(request, "X-Consul-Partition", "partition", "Partitions");
}

static bool is_local_name(const struct local_state *local, const char *name)
{
        const struct catalog_service *service;
        size_t cursor = 0;

        if (local_service(local, name) != NULL || local_check(local, name) != NULL)
                return true;
        while ((service = local_next_service(local, &cursor)) != NULL) {
                if (strcmp(service->name, name) == 0)
                        return true;
        }
        return false;
}

// Clients older than Consul 1.12 escape names twice. The second escape is undone unless the name
// is in use as it stands.
static void unescape_name(const struct api *api, struct http_request *request)
{
        const char *name = http_request_rest(request);
        char broken[4];

        if (!(api_route_of(request)->rules & UNESCAPE) || strchr(name, '%') == NULL ||
            is_local_name(api->agent->local, name))
                return;
        for (const char *at = strchr(name, '%'); at != NULL; at = strchr(at + 1, '%')) {
                if (!isxdigit((unsigned char)at[1]) || !isxdigit((unsigned char)at[2]) ||
                    strncmp(at, "%00", 3) == 0)
                        return;
        }
        (void)http_request_unescape_rest(request, broken);
}

// Consul's servers judge a change of their data, by a token that may be known there alone. The
// handler runs without any right here.
static bool is_judged_by_consul(const struct api *api, const struct http_request *request)
{
        const struct api_route *route = api_route_of(request);

        return (route->rules & COMMANDS) &&
               (route->permission > BY_HANDLER || route->body == BODY_TXN) &&
               api_is_elsewhere(api, api_options(request)->datacenter) &&
               api_asks_consul(api, request);
}

void api_dispatch(struct http_request *request, const struct http_route *route, void *app)
{
        struct api *api = app;
        struct api_pending *pending;

        api_warn_of_habits(api, request);
        unescape_name(api, request);
        api_attach_caller(api, request);
        if (api_follow_refuses(api, request) || !check_parts(request) ||
            !api_is_within_limits(api, request) || api_forward(api, request))
                return;
        if (is_judged_by_consul(api, request)) {
                route->handler(request, api);
                return;
        }
        if (api->agent->server == NULL || !(reads_cluster(request) || checks_change(request)) ||
            api_asks_consul(api, request)) {
                api_admit(api, request);
                return;
        }
        pending = api_pending_create(api, request);
        if (pending != NULL)
                server_read(api->agent->server, request_consistency(api, request), on_readable,
                            pending);
}

void api_refuse_path(struct http_request *request, void *app)
{
        (void)app;
        http_reply_text(request, 404, "Invalid URL path: %s\n",
                        strstr(http_request_target(request), "/v1/") != NULL
                            ? "not a recognized HTTP API endpoint"
                            : "if attempting to use the HTTP API, ensure the path starts with "
                              "'/v1/'");
}

bool api_reads_at_once(const struct api *api)
{
        return api->agent->server != NULL ? server_reads_at_once(api->agent->server)
                                          : api->agent->copies == NULL;
}

void api_contact(const struct api *api, struct http_request *request, bool *known_leader,
                 uint64_t *last_contact_ms)
{
        const struct api_copy_facts *copy = api_copy_facts_of(request);
        struct server_contact contact = {.known_leader = true};

        if (copy != NULL) {
                *known_leader = copy->known_leader;
                *last_contact_ms =
                    api_options(request)->stale || copy->is_cut_off ? copy->age_ms : 0;
                return;
        }
        if (api->agent->server != NULL)
                server_contact(api->agent->server, &contact);
        *known_leader = contact.known_leader;
        *last_contact_ms = api_options(request)->stale ? contact.last_contact_ms : 0;
}

void api_reply_contact(const struct api *api, struct http_request *request)
{
        uint64_t last_contact_ms;
        bool known_leader;

        api_contact(api, request, &known_leader, &last_contact_ms);
        http_reply_header(request, "X-Consul-KnownLeader", known_leader ? "true" : "false");
        http_reply_header_uint(request, "X-Consul-LastContact", last_contact_ms);
}
