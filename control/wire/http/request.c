#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/bytes/ascii.h"
#include "control/wire/http/csrf.h"
#include "control/wire/http/http_internal.h"

// The most memory set aside for a body before it arrives.
#define BODY_AT_ONCE 65536u
// A longer head's memory is not kept for the next request.
#define TEXT_KEPT_MAX 4096u

static void drop_spool(struct http_request *request)
{
        if (request->spool != NULL)
                spool_close(request->spool);
        free(request->spool);
        request->spool = NULL;
        request->server->spooled -= request->spooled;
        request->spooled = 0;
}

void http_request_destroy(struct http_request *request)
{
        struct http_server *server = request->server;
        char *text = request->text;
        size_t text_capacity = request->text_capacity;

        assert(!request->suspended);
        if (request->attached != NULL)
                request->release_attached(request->attached);
        if (request->uri_parsed)
                uri_fini(&request->uri);
        http_compress_forget(request);
        http_answer_release(request->answer);
        free(request->headers);
        free(request->error);
        free(request->hurried_target);
        free(request->body);
        drop_spool(request);
        if (server->stopping || server->spare_count >= HTTP_SPARE_MAX ||
            text_capacity > TEXT_KEPT_MAX) {
                free(text);
                free(request);
                return;
        }
        *request = (struct http_request){
            .text = text, .text_capacity = text_capacity, .next = server->spare};
        server->spare = request;
        server->spare_count++;
}

void http_request_attach(struct http_request *request, void *data, void (*release)(void *data))
{
        request->attached = data;
        request->release_attached = release;
}

void *http_request_attached(const struct http_request *request)
{
        return request->attached;
}

void http_request_free_spare(struct http_server *server)
{
        while (server->spare != NULL) {
                struct http_request *request = server->spare;

                server->spare = request->next;
                free(request->text);
                free(request);
        }
}

static struct http_request *create(struct http_server *server)
{
        struct http_request *request = server->spare;

        if (request == NULL)
                return calloc(1, sizeof(*request));
        server->spare = request->next;
        server->spare_count--;
        request->next = NULL;
        return request;
}

static bool set_text(struct http_request *request, const char *text, size_t len)
{
        if (len + 1 > request->text_capacity) {
                char *grown = realloc(request->text, len + 1);

                if (grown == NULL)
                        return false;
                request->text = grown;
                request->text_capacity = len + 1;
        }
        memcpy(request->text, text, len);
        request->text[len] = '\0';
        return true;
}

struct http_request *http_request_make(struct http_server *server, const char *text, size_t len)
{
        struct http_request *request = create(server);

        if (request == NULL)
                return NULL;
        request->server = server;
        if (!set_text(request, text, len)) {
                http_request_destroy(request);
                return NULL;
        }
        request->target = request->text;
        return request;
}

// Redirects a path that is not clean, or lacks a slash at its end.
static void redirect(struct http_request *request)
{
        const char *query = request->target + strcspn(request->target, "?");
        char *clean = uri_clean_path(request->uri.path);
        char *escaped = clean != NULL ? uri_escape(clean, URI_LOCATION) : NULL;
        bool lacks_slash = clean != NULL && http_router_lacks_slash(request->server->router, clean);
        char *location = NULL, *page = NULL;
        int page_len = -1;

        if (escaped != NULL &&
            asprintf(&location, "%s%s%s", escaped, lacks_slash ? "/" : "", query) < 0)
                location = NULL;
        free(clean);
        free(escaped);
        if (location == NULL) {
                http_reply_empty(request, 500);
                return;
        }
        http_reply_header(request, "Location", location);
        // Show people a link, as Go does; but not with a query, which could hold anything.
        if (request->method == HTTP_GET && *query == '\0')
                page_len = asprintf(&page, "<a href=\"%s\">Moved Permanently</a>.\n\n", location);
        if (page_len >= 0)
                http_reply_bytes(request, 301, "text/html; charset=utf-8", page, (size_t)page_len);
        else
                http_reply_empty(request, 301);
        free(location);
}

static void answer_wrong_method(struct http_request *request, const char *method)
{
        char allow[64];

        http_match_allow(&request->match, allow, sizeof(allow));
        http_reply_header(request, "Allow", allow);
        if (request->method == HTTP_OPTIONS)
                http_reply_empty(request, 200);
        else
                http_reply_text(request, 405, "method %.40s not allowed", method);
}

// Refuses a bad target before the body is read, or returns without an answer.
static void check_target(struct http_request *request, const char *method)
{
        struct http_server *server = request->server;
        enum uri_verdict verdict = uri_parse(request->target, &request->uri);

        request->uri_parsed = verdict == URI_OK;
        if (verdict == URI_BAD_ESCAPE) {
                http_reply_text(request, 400, "400 Bad Request");
                return;
        }
        if (verdict != URI_OK) {
                http_reply_empty(request, verdict == URI_NO_MEMORY ? 503 : 400);
                return;
        }
        if (!request->uri.path_is_printable && !server->config.path_may_be_unprintable) {
                http_reply_empty(request, 400);
                return;
        }
        if (!request->uri.path_is_clean ||
            http_router_lacks_slash(server->router, request->uri.path)) {
                redirect(request);
                return;
        }
        if (http_router_match(server->router, request->uri.path, request->method, &request->match) <
            0) {
                if (server->config.unknown_path != NULL)
                        server->config.unknown_path(request, server->config.app);
                else
                        http_reply_empty(request, 404);
                return;
        }
        if (request->uri.query_is_broken) {
                http_reply_empty(request, 500);
                return;
        }
        if (request->injected == NULL && http_guard_is_blocked(server, request->uri.path)) {
                http_reply_text(request, 403, "Endpoint is blocked by agent configuration");
                return;
        }
        if (request->match.route == NULL) {
                answer_wrong_method(request, method);
                return;
        }
        if (request->method != HTTP_GET && request->injected == NULL &&
            !http_guard_may_write(server, http_request_peer(request)))
                http_reply_text(request, 403, "Access is restricted");
}

static void drop_body(struct http_request *request)
{
        request->drain = true;
        free(request->body);
        request->body = NULL;
        request->body_len = request->body_capacity = 0;
        drop_spool(request);
}

void http_server_set_limit_link(struct http_server *server, http_limit_link_fn *link)
{
        server->limit_link = link;
}

static void refuse_body(struct http_request *request, unsigned long long size)
{
        const char *link = NULL;

        if (request->server->limit_link != NULL && request->match.route != NULL)
                link = request->server->limit_link(request->match.route);
        request->server->stats.bodies_too_large++;
        drop_body(request);
        if (!request->is_answered)
                http_reply_text(request, 413,
                                "Request body(%llu bytes) too large, max size: %zu bytes. See %s.",
                                size, request->body_limit,
                                link != NULL ? link : "the limits section of the configuration");
}

static bool is_gzip_accepted(const char *accepted)
{
        const char *gzip = strstr(accepted, "gzip");
        float quality = 1.0f;

        if (gzip == NULL)
                return false;
        if (strchr(gzip, ';') == NULL)
                return true;
        // RFC 9110, 12.5.3: a quality of zero means "not acceptable".
        return sscanf(gzip, "gzip ; q = %f", &quality) != 1 || quality > 0.0f;
}

// Whether a header may make the answer differ from that to the target alone.
static bool is_deciding(const char *name)
{
        static const char *const deciding[] = {
            "Authorization",  "Cache-Control",     "Content-Length",     "Expect",
            "X-Consul-Token", "Transfer-Encoding", "X-Consul-Namespace", "X-Consul-Partition",
        };

        for (size_t i = 0; i < sizeof(deciding) / sizeof(deciding[0]); i++) {
                if (text_equal_fold(name, deciding[i]))
                        return true;
        }
        return false;
}

static void note_fields(struct http_request *request)
{
        const char *name = request->fields, *end = name + request->fields_len, *accepted = NULL;

        request->is_plain = request->method == HTTP_GET;
        while (name < end) {
                const char *value = name + strlen(name) + 1;

                if (accepted == NULL && text_equal_fold(name, "Accept-Encoding"))
                        accepted = value;
                request->is_plain = request->is_plain && !is_deciding(name);
                name = value + strlen(value) + 1;
        }
        request->takes_gzip = accepted != NULL && is_gzip_accepted(accepted);
}

// Answers from kept answers. Returns false when there is none.
static bool recall(struct http_request *request)
{
        const struct http_server_config *config = &request->server->config;
        struct http_answer *answer = NULL;

        if (request->is_plain && config->recall != NULL)
                answer = config->recall(config->app, request->target);
        if (answer != NULL)
                http_reply_recalled(request, answer);
        return answer != NULL;
}

bool http_request_begin(struct http_request *request, const struct http_head *head)
{
        const char *refusal;

        request->target = head->target;
        request->fields = head->fields;
        request->fields_len = head->fields_len;
        request->begun_ns = uv_hrtime();
        request->server->stats.requests++;
        request->method = http_method_parse(head->method);
        note_fields(request);
        refusal = http_csrf_refusal(request);
        if (refusal != NULL)
                http_reply_text(request, 403, "%s", refusal);
        else if (recall(request))
                return true;
        else
                check_target(request, head->method);
        request->body_limit = request->server->config.body_limit;
        if (request->match.route != NULL && request->match.route->body_limit > 0)
                request->body_limit = request->match.route->body_limit;
        if (request->is_answered)
                request->drain = true;
        else if (head->body_len > request->body_limit)
                refuse_body(request, head->body_len);
        else
                request->body_expected = (size_t)head->body_len;
        // A client that waits for "100 Continue", or has a very large body, gets the refusal now.
        return !request->is_answered ||
               (head->body_len <= HTTP_DRAIN_MAX && !head->expects_continue);
}

static int append_spool(struct http_request *request, const char *data, size_t len)
{
        const char *dir = request->server->config.spool_dir;

        if (request->server->spooled + len > request->server->config.spool_limit)
                return -EDQUOT;
        if (request->spool == NULL) {
                request->spool = malloc(sizeof(*request->spool));
                if (request->spool == NULL)
                        return -ENOMEM;
                *request->spool = (struct spool){.fd = -1};
                if (spool_open(request->spool, dir != NULL ? dir : "") < 0)
                        return -EIO;
        }
        request->body_len += len;
        request->spooled += len;
        request->server->spooled += len;
        return spool_append(request->spool, (const uint8_t *)data, len);
}

static int append_body(struct http_request *request, const char *data, size_t len)
{
        if (request->body_limit > HTTP_MEMORY_BODY_MAX)
                return append_spool(request, data, len);
        if (request->body_capacity - request->body_len < len) {
                size_t capacity = request->body_capacity;
                char *body;

                // Make room for the announced length, but not for more than BODY_AT_ONCE yet.
                if (capacity == 0 && request->body_expected >= len)
                        capacity = request->body_expected < BODY_AT_ONCE ? request->body_expected
                                                                         : BODY_AT_ONCE;
                if (capacity == 0)
                        capacity = 256;

                while (capacity - request->body_len < len)
                        capacity *= 2;
                body = realloc(request->body, capacity);
                if (body == NULL)
                        return -ENOMEM;
                request->body = body;
                request->body_capacity = capacity;
        }
        memcpy(request->body + request->body_len, data, len);
        request->body_len += len;
        return 0;
}

void http_request_suspend(struct http_request *request)
{
        struct http_server *server = request->server;

        request->suspended = true;
        request->next = server->waiting;
        request->link = &server->waiting;
        if (request->next != NULL)
                request->next->link = &request->next;
        server->waiting = request;
        http_connection_watch(request->connection);
}

static void unlink_waiting(struct http_request *request)
{
        *request->link = request->next;
        if (request->next != NULL)
                request->next->link = request->link;
        request->link = NULL;
}

static void dispatch(struct http_request *request)
{
        struct http_server *server = request->server;

        if (server->stopping)
                http_reply_text(request, 503, "agent is shutting down");
        else if (server->config.dispatch != NULL)
                server->config.dispatch(request, request->match.route, server->config.app);
        else
                request->match.route->handler(request, server->config.app);
}

void http_request_take_injected(struct http_request *request, const char *method)
{
        const char *accepted = http_injected_header(request, "Accept-Encoding");

        // It counts for bodies that are streamed; the caller compresses the others.
        request->takes_gzip = accepted != NULL && is_gzip_accepted(accepted);
        request->server->stats.requests++;
        request->method = http_method_parse(method);
        check_target(request, method);
        if (!http_injected_is_answered(request))
                dispatch(request);
}

void http_request_restart(struct http_request *request)
{
        request->cancel(request->cancel_arg);
        request->cancel = NULL;
        if (request->attached != NULL)
                request->release_attached(request->attached);
        request->attached = NULL;
        request->headers_len = 0;
        uri_fini(&request->uri);
        check_target(request, "GET");
        if (!request->is_answered)
                dispatch(request);
}

void http_request_take_body(struct http_request *request, const char *data, size_t len)
{
        int ret;

        if (request->drain)
                return;
        // Only a chunked body gets here without having announced its size.
        if (len > request->body_limit - request->body_len) {
                refuse_body(request, request->body_len + len);
                return;
        }
        ret = append_body(request, data, len);
        if (ret == 0)
                return;
        drop_body(request);
        http_reply_text(request, 500, "cannot keep the request's body: %s", strerror(-ret));
}

void http_request_end(struct http_request *request)
{
        if (!request->is_answered)
                dispatch(request);
        if (!request->is_answered)
                http_request_suspend(request);
}

void http_request_resume(struct http_request *request)
{
        if (!request->suspended)
                return;
        unlink_waiting(request);
        request->is_gone_watched = false;
        request->suspended = false;
        http_connection_wake(request->connection);
}

static void end_waiting(struct http_request *request)
{
        void (*callback)(void *arg) = request->cancel;

        request->cancel = NULL;
        if (callback != NULL)
                callback(request->cancel_arg);
        request->is_cut_short = true;
        request->is_cancelled = request->is_stream;
        if (!request->is_answered && !request->is_stream)
                http_reply_text(request, 503, "agent is shutting down");
        else
                http_request_resume(request);
}

void http_request_cancel_all(struct http_server *server)
{
        while (server->waiting != NULL)
                end_waiting(server->waiting);
        http_injected_cancel_all(server);
}

void http_request_cancel(struct http_request *request)
{
        if (request->suspended)
                end_waiting(request);
}
