#include "control/wire/http/csrf.h"

#include <string.h>
#include <strings.h>

#include "control/wire/http/http_internal.h"

void http_csrf_allow_host(struct http_server *server, const char *name)
{
        byte_buffer_append(&server->hosts, name, strlen(name) + 1);
}

static const char *header_of(const struct http_request *request, const char *name)
{
        const char *value = http_request_header(request, name);

        return value != NULL ? value : "";
}

static bool is_name(const char *host, size_t len, const char *name)
{
        return strncasecmp(host, name, len) == 0 && name[len] == '\0';
}

static bool has_allowed_host(const struct http_request *request)
{
        const struct byte_buffer *hosts = &request->server->hosts;
        const char *host = header_of(request, "Host"), *names = (const char *)hosts->bytes;
        size_t len = strcspn(host, ":");

        // A browser asks no name server for these, so they cannot be rebound.
        if (*host == '[' || strspn(host, "0123456789.") == len || is_name(host, len, "localhost") ||
            http_request_peer(request)->sa_family == AF_UNIX)
                return true;
        for (size_t at = 0; at < hosts->len; at += strlen(names + at) + 1) {
                if (is_name(host, len, names + at))
                        return true;
        }
        return false;
}

// Whether a browser asks for the server's consent (CORS) before it sends this POST to another
// origin, as it does for every PUT and DELETE. Authorization does not count: browsers add it
// themselves.
static bool needs_preflight(const struct http_request *request)
{
        const char *type = header_of(request, "Content-Type");

        return is_name(type, strcspn(type, "; "), "application/json") ||
               *header_of(request, "X-Consul-Token") != '\0';
}

static bool is_shared_with(const struct http_server_config *config, const char *origin)
{
        for (size_t i = 0; i < config->header_count; i++) {
                const struct http_header *header = &config->headers[i];

                if (strcasecmp(header->name, "Access-Control-Allow-Origin") == 0)
                        return strcmp(header->value, "*") == 0 ||
                               strcmp(header->value, origin) == 0;
        }
        return false;
}

static bool has_foreign_origin(const struct http_request *request)
{
        const char *origin = header_of(request, "Origin"), *authority = strstr(origin, "://");
        const char *site = header_of(request, "Sec-Fetch-Site");

        if (*origin == '\0' || is_shared_with(&request->server->config, origin))
                return false;
        // The browser's own verdict also holds behind a proxy that rewrites Host.
        if (*site != '\0')
                return strcmp(site, "same-origin") != 0 && strcmp(site, "none") != 0;
        return authority == NULL ||
               strcasecmp(authority + strlen("://"), header_of(request, "Host")) != 0;
}

const char *http_csrf_refusal(const struct http_request *request)
{
        if (request->server->hosts.len > 0 && !has_allowed_host(request))
                return "Host is not in http_config.allowed_hosts";
        if (request->method == HTTP_POST && has_foreign_origin(request) &&
            !needs_preflight(request))
                return "Cross-origin request refused: allow its origin with "
                       "Access-Control-Allow-Origin in http_config.response_headers";
        return NULL;
}
