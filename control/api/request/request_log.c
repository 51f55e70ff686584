#include "control/api/request/request_log.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/context.h"
#include "control/api/request/service_counts.h"
#include "control/api/routes.h"
#include "control/base/text/duration.h"
#include "control/base/text/uri.h"
#include "raft/node/quantiles.h"

#define MODULE   "agent.http"
#define HIDDEN   "<hidden>"
#define URL_MAX  1024u
#define NS_IN_MS 1e6

#define WARN_INTERVAL_MS 60000u

// --- Times.

static const enum http_method methods[] = {HTTP_GET, HTTP_PUT, HTTP_POST, HTTP_DELETE};

#define METHOD_COUNT (sizeof(methods) / sizeof(methods[0]))

struct api_request_times {
        size_t route_count;
        uint64_t warn_token_ms, warn_body_ms; // when these warnings are due again
        struct api_query_counts queries;
        struct summary times[][METHOD_COUNT];
};

struct api_request_times *api_request_times_create(void)
{
        struct api_request_times *times =
            calloc(1, sizeof(*times) + api_route_count * sizeof(times->times[0]));

        if (times == NULL)
                return NULL;
        times->route_count = api_route_count;
        times->queries.services = service_counts_create();
        return times;
}

void api_request_times_destroy(struct api_request_times *take_times)
{
        if (take_times != NULL)
                service_counts_destroy(take_times->queries.services);
        free(take_times);
}

static void note_time(struct api_request_times *all, const struct http_request *request,
                      uint64_t took_ns)
{
        size_t method = 0, route;

        if (http_request_route(request) == NULL)
                return;
        route = (size_t)(api_route_of(request) - api_routes);
        while (method < METHOD_COUNT && methods[method] != http_request_method(request))
                method++;
        if (method < METHOD_COUNT && route < all->route_count)
                summary_add(&all->times[route][method], (double)took_ns / NS_IN_MS, time(NULL));
}

struct api_query_counts *api_query_counts(const struct api *api)
{
        return &api->times->queries;
}

bool api_next_request_time(const struct api *api, size_t *cursor, struct api_request_time *out)
{
        const struct api_request_times *all = api->times;

        while (*cursor < all->route_count * METHOD_COUNT) {
                size_t route = *cursor / METHOD_COUNT, method = *cursor % METHOD_COUNT;
                const struct summary *times = &all->times[route][method];

                (*cursor)++;
                if (times->count == 0)
                        continue;
                *out = (struct api_request_time){.path = api_routes[route].pattern,
                                                 .method = http_method_name(methods[method]),
                                                 .summary = times};
                return true;
        }
        return false;
}

// --- Lines.

// The secret at the end of a path, or NULL.
static const char *find_path_secret(const char *target)
{
        static const char *const prefixes[] = {"/v1/acl/info/", "/v1/acl/clone/",
                                               "/v1/acl/destroy/"};

        for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
                size_t len = strlen(prefixes[i]);

                if (strncmp(target, prefixes[i], len) == 0)
                        return target + len;
        }
        return NULL;
}

// The name may be percent-encoded. A secret looks like an accessor ID, and is mistaken for one.
// returns  the plain name if the value may be a secret, or NULL.
static const char *secret_param(const char *param)
{
        char name[3 * sizeof("accessor")] = "";
        size_t len = strcspn(param, "=&?");

        if (len >= sizeof(name) || param[len] != '=')
                return NULL;
        memcpy(name, param, len);
        if (uri_unescape(name) != NULL)
                return NULL;
        if (strcmp(name, "accessor") == 0)
                return "accessor";
        return strcmp(name, "token") == 0 ? "token" : NULL;
}

void api_hide_secrets(const char *target, char *out, size_t size)
{
        const char *secret = find_path_secret(target);
        size_t len = 0;

        for (const char *at = target; *at != '\0' && len + 1 < size;) {
                const char *param = *at == '?' || *at == '&' ? secret_param(at + 1) : NULL;

                if (at == secret) {
                        at += strcspn(at, "?");
                        secret = NULL;
                        len += (size_t)snprintf(out + len, size - len, "%s", HIDDEN);
                } else if (param != NULL) {
                        len +=
                            (size_t)snprintf(out + len, size - len, "%c%s=%s", *at, param, HIDDEN);
                        at += 1 + strcspn(at + 1, "&");
                } else {
                        out[len++] = *at++;
                }
        }
        out[len < size ? len : size - 1] = '\0';
}

// As Go writes it: "@" for a socket in the file system.
static void write_peer(const struct sockaddr *peer, char *out, size_t size)
{
        char ip[INET6_ADDRSTRLEN];

        if (peer == NULL || uv_ip_name(peer, ip, sizeof(ip)) != 0)
                snprintf(out, size, "@");
        else if (peer->sa_family == AF_INET6)
                snprintf(out, size, "[%s]:%u", ip,
                         ntohs(((const struct sockaddr_in6 *)peer)->sin6_port));
        else
                snprintf(out, size, "%s:%u", ip,
                         ntohs(((const struct sockaddr_in *)peer)->sin_port));
}

// Whether a request was refused or went wrong. A key that is not there is neither, nor is a path
// outside of the API, for which scanners ask, nor one that waited until its client had gone or the
// agent stopped.
static bool has_failed(const struct http_request *request, const struct http_outcome *outcome)
{
        static const char api[] = "/v1/";

        if (outcome->is_cut_short || (outcome->status < 500 && outcome->error[0] == '\0'))
                return false;
        if (http_request_route(request) == NULL)
                return outcome->status != 404 ||
                       strncmp(http_request_target(request), api, sizeof(api) - 1) == 0;
        return !(api_route_of(request)->rules & HEALTH);
}

// Clients have such habits in every request, so each is logged once a minute at most.
static void warn_of_habit(const struct api *api, const struct http_request *request,
                          uint64_t *due_ms, const char *text)
{
        char url[URL_MAX];

        if (uv_now(&api->agent->loop) < *due_ms)
                return;
        *due_ms = uv_now(&api->agent->loop) + WARN_INTERVAL_MS;
        api_hide_secrets(http_request_target(request), url, sizeof(url));
        log_warn(api->agent->log, MODULE, "%s: url=%s", text, url);
}

void api_warn_of_habits(const struct api *api, const struct http_request *request)
{
        size_t len = 0;

        if (http_request_origin(request) != NULL)
                return;
        if (http_request_param(request, "token") != NULL)
                warn_of_habit(api, request, &api->times->warn_token_ms,
                              "This request used the token query parameter which is deprecated");
        if (http_request_method(request) == HTTP_GET)
                http_request_body(request, &len);
        if (len > 0)
                warn_of_habit(api, request, &api->times->warn_body_ms,
                              "GET request has a non-empty body that will be ignored");
}

void api_answered(void *app, const struct http_request *request, const struct http_outcome *outcome)
{
        const struct api *api = app;
        const char *method = http_method_name(http_request_method(request));
        char url[URL_MAX], peer[INET6_ADDRSTRLEN + 8], took[DURATION_TEXT_MAX];
        bool failed = has_failed(request, outcome);

        note_time(api->times, request, outcome->took_ns);
        if (!log_is_wanted(api->agent->log, failed ? LOG_LEVEL_ERROR : LOG_LEVEL_DEBUG))
                return;
        api_hide_secrets(http_request_target(request), url, sizeof(url));
        write_peer(http_request_peer(request), peer, sizeof(peer));
        if (failed)
                log_error(api->agent->log, MODULE,
                          "Request error: method=%s url=%s from=%s status=%u error=\"%.*s\"",
                          method, url, peer, outcome->status, (int)strcspn(outcome->error, "\n"),
                          outcome->error);
        log_debug(api->agent->log, MODULE,
                  "Request finished: method=%s url=%s from=%s latency=%s status=%u", method, url,
                  peer, duration_format((int64_t)outcome->took_ns, took), outcome->status);
}
