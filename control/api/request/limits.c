#include "control/api/request/limits.h"

#include <string.h>

#include "control/agent/limits/request_limits.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "control/config/query_time.h"
#include "control/wire/relay/relay.h"
#include "lictor/address.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

// Servers add up to this part of a wait to it.
#define JITTER_DIVISOR 16

static bool is_below(const struct api_route *route, const char *path)
{
        return strncmp(route->pattern, path, strlen(path)) == 0;
}

// Whether Consul's agent would call a server for it.
static bool needs_call(const struct api_route *route)
{
        return !(route->rules & HERE) || is_below(route, "/v1/acl/") ||
               is_below(route, "/v1/connect/");
}

// As the call that Consul would make for the request.
static enum request_class class_of(const struct api *api, const struct http_request *request)
{
        static const struct {
                const char *path;
                enum request_class kind;
        } exceptions[] = {
            {"/v1/status/", REQUEST_EXEMPT},
            {"/v1/operator/raft/", REQUEST_EXEMPT},
            {"/v1/operator/autopilot/", REQUEST_EXEMPT},
            {"/v1/snapshot", REQUEST_EXEMPT},
            {"/v1/operator/keyring", REQUEST_READ},
            {"/v1/discovery-chain/", REQUEST_READ},
            {"/v1/internal/acl/authorize", REQUEST_READ},
            {"/v1/acl/bootstrap", REQUEST_READ},
        };
        const struct api_route *route = api_route_of(request);

        for (size_t i = 0; i < ARRAY_LEN(exceptions); i++) {
                if (is_below(route, exceptions[i].path))
                        return exceptions[i].kind;
        }
        if (!needs_call(route))
                return REQUEST_EXEMPT;
        if (http_request_method(request) == HTTP_GET ||
            (route->only_reads != NULL && route->only_reads(api, request)))
                return REQUEST_READ;
        return REQUEST_WRITE;
}

// A relayed request has no peer, and was counted by the agent that it comes from.
static bool is_within_rpc_rate(struct api *api, struct http_request *request)
{
        if (api->own_calls.per_s <= 0 || http_request_peer(request) == NULL ||
            !needs_call(api_route_of(request)) ||
            rate_limit_take(&api->own_calls, uv_now(&api->agent->loop)))
                return true;
        http_reply_text(request, 429, "%s", error_of(ERROR_RPC_RATE)->text);
        return false;
}

bool api_is_within_limits(struct api *api, struct http_request *request)
{
        const struct sockaddr *peer;
        char text[ADDRESS_TEXT_MAX];
        const struct error *refusal;

        if (!is_within_rpc_rate(api, request))
                return false;
        if (api->agent->limiter == NULL)
                return true;
        peer = http_request_peer(request);
        // Without either, it comes from within the agent, for a call that has been counted.
        if (peer == NULL && http_request_source(request)[0] == '\0')
                return true;
        refusal = request_limits_take(
            api->agent, class_of(api, request), api_route_of(request)->pattern,
            peer != NULL ? address_text(peer, text, sizeof(text)) : http_request_source(request),
            api_secret(api, request));
        if (refusal != NULL)
                http_reply_text(request, error_http_status(refusal), "%s", refusal->text);
        return refusal == NULL;
}

uint64_t api_call_timeout_ms(const struct api *api, const struct http_request *request)
{
        const struct config *config = api->agent->config;
        const uint64_t timeout_ms = config->cluster.rpc_client_timeout_ms;
        int64_t wait_ns = api_options(request)->max_wait_ns;

        if (timeout_ms == 0 || is_below(api_route_of(request), "/v1/snapshot"))
                return 0;
        if (!api_options(request)->has_index && http_request_param(request, "cursor") == NULL)
                return timeout_ms;
        if (wait_ns <= 0)
                wait_ns = (int64_t)query_time_ms(config, INT64_MAX) * NS_PER_MS;
        return timeout_ms + (uint64_t)(wait_ns / NS_PER_MS + wait_ns / NS_PER_MS / JITTER_DIVISOR);
}
