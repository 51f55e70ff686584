#include "control/agent/lb_health/probe_text.h"

#include <stdio.h>
#include <string.h>

#include "control/base/text/uri.h"
#include "control/wire/http/head.h"

#define LITERAL_LENGTH(text) (sizeof(text) - 1)

static const char path_prefix[] = "/health/";
static const char version_prefix[] = " HTTP/1.";

static const struct {
        const char *name;
        const char *http_status;
} statuses[PROBE_STATUS_COUNT] = {
    [PROBE_VALID] = {"valid", "503 Service Unavailable"},
    [PROBE_INCOMPLETE] = {"incomplete", "400 Bad Request"},
    [PROBE_MALFORMED] = {"malformed", "400 Bad Request"},
    [PROBE_BAD_METHOD] = {"bad_method", "405 Method Not Allowed\r\nAllow: GET, HEAD, OPTIONS"},
    [PROBE_BAD_PATH] = {"bad_path", "404 Not Found"},
    [PROBE_TOO_LONG] = {"too_long", "431 Request Header Fields Too Large"},
};

const char *probe_status_name(enum probe_status status)
{
        return statuses[status].name;
}

// End a text at a separator. returns  what follows it; "" without one.
static char *split(char *text, const char *separator)
{
        char *end = text + strcspn(text, separator);

        if (*end != '\0')
                *end++ = '\0';
        return end;
}

// SERVICE[/NODE[/ID]]
static enum probe_status parse_selector(char *service, struct health_selector *out)
{
        const bool has_nul = strstr(service, "%00") != NULL;
        char *node = split(service, "/");
        char *id = split(node, "/");

        if (has_nul || (*node == '\0' && *id != '\0') || *service == '\0' ||
            uri_unescape(service) != NULL || uri_unescape(node) != NULL || uri_unescape(id) != NULL)
                return PROBE_MALFORMED;
        *out = (struct health_selector){service, node, id};
        return PROBE_VALID;
}

// METHOD /health/SELECTOR[?ignored]
static enum probe_status parse_request_line(char *method, struct probe_request *request)
{
        char *target = split(method, " ");

        request->is_head = strcmp(method, "HEAD") == 0;
        if (!request->is_head && strcmp(method, "GET") != 0 && strcmp(method, "OPTIONS") != 0)
                return PROBE_BAD_METHOD;
        (void)split(target, "?");
        if (strncmp(target, path_prefix, LITERAL_LENGTH(path_prefix)) != 0)
                return PROBE_BAD_PATH;
        return parse_selector(target + LITERAL_LENGTH(path_prefix), &request->selector);
}

static bool has_control_byte(const char *text, size_t length)
{
        for (size_t i = 0; i < length; i++)
                if ((unsigned char)text[i] < ' ')
                        return true;
        return false;
}

struct probe_request probe_request_parse(char *text, size_t length)
{
        const size_t version_length = LITERAL_LENGTH(version_prefix) + 1;
        struct probe_request request = {.status = length < PROBE_REQUEST_MAX ? PROBE_INCOMPLETE
                                                                             : PROBE_TOO_LONG};
        char *end = memchr(text, '\n', length);
        size_t from = 0;

        if (end == NULL)
                return request;
        if (end > text && end[-1] == '\r')
                end--;
        request.is_http = (size_t)(end - text) >= version_length &&
                          memcmp(end - version_length, version_prefix, version_length - 1) == 0;
        if (request.is_http) {
                // Closing with a part of the head unread would reset the connection.
                if (http_head_end(text, length, &from) == 0)
                        return request;
                end -= version_length;
        }
        *end = '\0';
        if (has_control_byte(text, (size_t)(end - text)))
                request.status = PROBE_MALFORMED;
        else if (request.is_http)
                request.status = parse_request_line(text, &request);
        else
                request.status = parse_selector(text, &request.selector);
        return request;
}

size_t probe_reply_write(const struct probe_request *request, struct reflect_health health,
                         char out[PROBE_REPLY_MAX])
{
        const bool is_up = health.state == REFLECT_UP;
        char body[32] = "Ask for /health/SERVICE\n";

        if (!request->is_http)
                return reflect_agent_line(health, out);
        if (is_up)
                snprintf(body, sizeof(body), "up %d%%\n", health.weight_percent);
        else if (request->status == PROBE_VALID)
                snprintf(body, sizeof(body), "%s\n", reflect_state_name(health.state));
        return (size_t)snprintf(out, PROBE_REPLY_MAX,
                                "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
                                "Cache-Control: no-store\r\nConnection: close\r\n\r\n%s",
                                is_up ? "200 OK" : statuses[request->status].http_status,
                                strlen(body), request->is_head ? "" : body);
}
