#include "control/api/api.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/api/request/acl/restore.h"
#include "control/api/request/cache.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/read.h"
#include "control/api/request/request_log.h"
#include "control/api/routes.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/lictor/lictor.h"
#include "control/config/settings.h"
#include "control/wire/http/csrf.h"
#include "control/wire/http/limit_link.h"
#include "control/wire/http/precheck.h"
#include "lictor/address.h"

#define COMPLAINT_INTERVAL_MS 10000

// The configuration in the HTTP server's form.
struct settings {
        struct http_server_config http;
        struct http_prefix *writers;
};

static int set_headers(struct api *api, const struct config *config, struct settings *settings)
{
        size_t count = json_object_size(config->http_response_headers), n = 0;
        bool denies =
            acl_enforced(api->agent) && !acl_resolver_default_allows(api->agent->acl_resolver);
        const char *name;
        json_t *value;

        // Copied, as a reload frees the configuration.
        api->header_strings = json_deep_copy(config->http_response_headers);
        api->headers = calloc(count + 2, sizeof(*api->headers));
        if (api->header_strings == NULL || api->headers == NULL)
                return -ENOMEM;
        api->headers[n++] =
            (struct http_header){"X-Consul-Default-ACL-Policy", denies ? "deny" : "allow"};
        if (config->translate_wan_addresses)
                api->headers[n++] = (struct http_header){"X-Consul-Translate-Addresses", "true"};
        json_object_foreach(api->header_strings, name, value) api->headers[n++] =
            (struct http_header){name, json_string_value(value)};
        settings->http.headers = api->headers;
        settings->http.header_count = n;
        return 0;
}

static int set_blocked(struct api *api, const struct config *config, struct settings *settings)
{
        size_t count = json_array_size(config->http_block_endpoints), i;
        const json_t *value;

        api->blocked_strings = json_deep_copy(config->http_block_endpoints);
        api->blocked = calloc(count + 1, sizeof(*api->blocked));
        if (api->blocked_strings == NULL || api->blocked == NULL)
                return -ENOMEM;
        json_array_foreach(api->blocked_strings, i, value) api->blocked[i] =
            json_string_value(value);
        settings->http.blocked = api->blocked;
        settings->http.blocked_count = count;
        return 0;
}

static int parse_prefix(const char *text, struct http_prefix *out)
{
        struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&out->address;
        struct sockaddr_in *in = (struct sockaddr_in *)&out->address;
        char address[INET6_ADDRSTRLEN];
        int used = 0;

        memset(out, 0, sizeof(*out));
        if (sscanf(text, "%45[0-9a-fA-F.:]/%u%n", address, &out->bits, &used) != 2 ||
            text[used] != '\0')
                return -EINVAL;
        if (inet_pton(AF_INET, address, &in->sin_addr) == 1 && out->bits <= 32) {
                in->sin_family = AF_INET;
                return 0;
        }
        if (inet_pton(AF_INET6, address, &in6->sin6_addr) == 1 && out->bits <= 128) {
                in6->sin6_family = AF_INET6;
                return 0;
        }
        return -EINVAL;
}

static int set_writers(const struct config *config, struct settings *settings, char *error,
                       size_t error_size)
{
        size_t count = json_array_size(config->http_allow_write_from), i;
        const json_t *value;

        settings->writers = calloc(count + 1, sizeof(*settings->writers));
        if (settings->writers == NULL)
                return -ENOMEM;
        json_array_foreach(config->http_allow_write_from, i, value)
        {
                const char *text = json_string_value(value);

                if (text == NULL || parse_prefix(text, &settings->writers[i]) < 0) {
                        snprintf(error, error_size,
                                 "allow_write_http_from: \"%s\" is no network such as 10.0.0.0/8",
                                 text != NULL ? text : "");
                        return -EINVAL;
                }
        }
        settings->http.writers = settings->writers;
        settings->http.writer_count = count;
        return 0;
}

#define SETTINGS_URL "https://www.consul.io/docs/agent/config/config-files"

static const char *limit_link(const struct http_route *route)
{
        enum api_body body = ((const struct api_route *)route->more)->body;

        if (body == BODY_VALUE)
                return SETTINGS_URL "#kv_max_value_size";
        return body == BODY_TXN ? SETTINGS_URL "#txn_max_req_len" : NULL;
}

static int set_routes(struct api *api, const struct config *config, struct settings *settings)
{
        size_t value = config->kv_max_value_bytes, txn = config->txn_max_request_bytes, count = 0;
        size_t limits[] = {
            [BODY_SMALL] = 0,
            [BODY_VALUE] = value,
            // A transaction may hold a value of the largest size, even if its own limit is lower.
            [BODY_TXN] = txn > value ? txn : value,
            [BODY_ARCHIVE] = (size_t)4 << 30,
        };

        // These bodies are held in memory, so a configured limit above that of memory is cut.
        for (size_t i = BODY_VALUE; i <= BODY_TXN; i++) {
                if (limits[i] > HTTP_MEMORY_BODY_MAX)
                        limits[i] = HTTP_MEMORY_BODY_MAX;
        }
        api->routes = malloc(api_route_count * sizeof(*api->routes));
        api->reads = calloc(api_route_count, sizeof(*api->reads));
        if (api->routes == NULL || api->reads == NULL)
                return -ENOMEM;
        for (size_t i = 0; i < api_route_count; i++) {
                const struct api_route *route = &api_routes[i];
                const char *pattern = route->handler == api_ui ? config->ui_path : route->pattern;

                if (route->methods == HTTP_GET)
                        api->reads[i] = read_find_path(route->pattern);
                if (*pattern != '\0')
                        api->routes[count++] = (struct http_route){
                            route->methods, pattern, route->handler, limits[route->body], route};
        }
        settings->http.routes = api->routes;
        settings->http.route_count = count;
        settings->http.app = api;
        settings->http.recall = api_answer_recall;
        settings->http.dispatch = api_dispatch;
        settings->http.answered = api_answered;
        settings->http.unknown_path = api_refuse_path;
        return 0;
}

static void allow_hosts(struct api *api)
{
        const json_t *names = setting_get(api->agent->config->merged, "http_config.allowed_hosts");

        for (size_t i = 0; i < json_array_size(names); i++) {
                const char *name = json_string_value(json_array_get(names, i));

                http_csrf_allow_host(api->http, name != NULL ? name : "");
        }
}

static void free_api(struct api *api)
{
        api_lictor_destroy(api->lictor);
        shared_answers_destroy(api->shared);
        byte_buffer_fini(&api->key);
        arena_fini(&api->texts);
        api_cache_destroy(api->cache);
        api_request_times_destroy(api->times);
        free(api->headers);
        free(api->blocked);
        free(api->routes);
        free(api->reads);
        free(api->spool_dir);
        json_decref(api->header_strings);
        json_decref(api->blocked_strings);
        free(api);
}

static void on_handshake_failed(void *app, const struct sockaddr *peer, const char *error)
{
        struct api *api = app;
        char from[ADDRESS_TEXT_MAX];
        uint64_t suppressed;

        if (log_limit_allow(&api->handshake_complaints, uv_now(&api->agent->loop), &suppressed))
                log_warn(api->agent->log, "agent.http",
                         "TLS handshake error: from=%s error=\"%s\" suppressed=%llu",
                         address_text(peer, from, sizeof(from)), error,
                         (unsigned long long)suppressed);
}

static int configure(struct api *api, struct settings *settings, char *error, size_t error_size)
{
        const struct config *config = api->agent->config;
        int ret;

        settings->http = (struct http_server_config){
            .addresses = config->http_listen.addresses,
            .address_count = config->http_listen.count,
            .tls_addresses = config->https_listen.addresses,
            .tls_address_count = config->https_listen.count,
            .tls = api->agent->tls,
            .handshake_timeout_ms = config->https_handshake_timeout_ms,
            .handshake_failed = on_handshake_failed,
            .unix_permissions = {config->unix_user, config->unix_group, config->unix_mode},
            .connections_per_client = config->http_max_connections_per_client,
            .header_limit = config->http_max_header_bytes,
            .path_may_be_unprintable = config->disable_http_unprintable_char_filter,
        };
        snprintf(error, error_size, "out of memory");
        api->spool_dir = strdup(config->data_dir);
        if (api->spool_dir == NULL)
                return -ENOMEM;
        settings->http.spool_dir = api->spool_dir;
        ret = set_routes(api, config, settings);
        if (ret == 0)
                ret = set_headers(api, config, settings);
        if (ret == 0)
                ret = set_blocked(api, config, settings);
        if (ret == 0)
                ret = set_writers(config, settings, error, error_size);
        return ret;
}

int api_create(struct api **out, struct agent *agent, char *error, size_t error_size)
{
        struct api *api = calloc(1, sizeof(*api));
        struct settings settings = {0};
        int ret;

        snprintf(error, error_size, "out of memory");
        if (api == NULL)
                return -ENOMEM;
        api->agent = agent;
        api->view =
            (struct api_view){agent->store, agent->config->node_name, agent->config->datacenter};
        api_view_keep(&api->view, &api->texts);
        api->shared = shared_answers_create();
        api->handshake_complaints.interval_ms = COMPLAINT_INTERVAL_MS;
        ret = configure(api, &settings, error, error_size);
        api->times = api_request_times_create();
        api->lictor = api_lictor_create(agent);
        if (ret == 0)
                ret = api->times != NULL && api->lictor != NULL ? api_cache_create(api) : -ENOMEM;
        if (ret == 0)
                ret =
                    http_server_create(&api->http, &agent->loop, &settings.http, error, error_size);
        free(settings.writers);
        if (ret < 0) {
                if (api->http != NULL)
                        http_server_destroy(api->http);
                free_api(api);
                return ret;
        }
        allow_hosts(api);
        http_precheck_set(api->http, api_restore_precheck);
        http_server_set_limit_link(api->http, limit_link);
        api_seed_waits(api);
        *out = api;
        return 0;
}

void api_destroy(struct api *take_api)
{
        if (take_api == NULL)
                return;
        http_server_destroy(take_api->http);
        free_api(take_api);
}

void api_set_limits(struct api *api)
{
        const struct config *config = api->agent->config;

        http_server_set_limits(api->http, config->http_max_connections_per_client,
                               config->https_handshake_timeout_ms);
        if (config->server && (config->cluster.rpc_rate != api->own_calls.per_s ||
                               config->cluster.rpc_max_burst != api->own_calls.burst))
                rate_limit_init(&api->own_calls, config->cluster.rpc_rate,
                                config->cluster.rpc_max_burst, uv_now(&api->agent->loop));
}

void api_enforce_tls(struct api *api)
{
        if (api != NULL && api->agent->config->tls.listeners[TLS_HTTPS].verify_incoming)
                http_server_end_unverified(api->http);
}

int api_listen_inside(struct api *api, char *name, size_t name_size)
{
        return http_server_listen_inside(api->http, name, name_size);
}

uint16_t api_port(const struct api *api, size_t i)
{
        return http_server_port(api->http, i);
}

unsigned api_http_stats(const struct api *api, struct http_stats *out)
{
        http_server_stats(api->http, out);
        return http_server_connections(api->http);
}

int api_internal_request(struct api *api, const struct http_injection *injection,
                         struct http_request **out)
{
        return http_server_internal_request(api->http, injection, out);
}

bool api_drain(struct api *api)
{
        return http_server_drain(api->http);
}
