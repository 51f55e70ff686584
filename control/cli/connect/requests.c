#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/text/uri.h"
#include "control/cli/connect/proxy_internal.h"

// Well below the agent's limit of connections for one client.
#define SENT_MAX          24
#define REQUEST_TIMEOUT_S 400
#define IDLE_MS           60000

json_t *proxy_path(const char *before, const char *name, const char *after)
{
        char *escaped = uri_escape(name, URI_WORD);
        json_t *path = json_pack("s++", before, escaped, after);

        free(escaped);
        return path;
}

void proxy_ask(struct proxy *proxy, struct proxy_request *request, json_t *take_path,
               json_t *take_body)
{
        request->path = take_path;
        request->body = json_dumps(take_body, JSON_COMPACT);
        json_decref(take_body);
        TAILQ_INSERT_TAIL(&proxy->requests, request, entry);
}

void proxy_forget(struct proxy *proxy, struct proxy_request *request)
{
        if (request->done == NULL)
                return;
        TAILQ_REMOVE(&proxy->requests, request, entry);
        http_multi_forget(proxy->calls, &request->pending);
        json_decref(request->path);
        free(request->body);
        request->body = NULL;
        request->done = NULL;
}

static void send_request(struct proxy *proxy, struct proxy_request *request)
{
        const struct client_call call = {
            .method = request->method,
            .path = request->path != NULL ? json_string_value(request->path) : "/v1/",
            .body = request->body,
            .body_length = request->body != NULL ? strlen(request->body) : 0,
            .timeout_s = REQUEST_TIMEOUT_S};

        request->is_sent = true;
        http_multi_begin(proxy->calls, &proxy->client, &call, &request->pending);
}

// Sends what may be sent. returns  a request that has ended, or NULL.
static struct proxy_request *advance(struct proxy *proxy)
{
        struct proxy_request *request = TAILQ_FIRST(&proxy->requests);

        for (unsigned i = 0; request != NULL && i < SENT_MAX; i++) {
                if (!request->is_sent)
                        send_request(proxy, request);
                if (request->pending.done)
                        return request;
                request = TAILQ_NEXT(request, entry);
        }
        return NULL;
}

static void report(struct proxy *proxy, struct proxy_request *request)
{
        const struct pending *pending = &request->pending;
        char error[sizeof(pending->error)] = "the agent's answer cannot be read";
        proxy_answer_fn done = request->done;
        json_t *answer = NULL;

        if (pending->result < 0)
                memcpy(error, pending->error, sizeof(error));
        else if (pending->reply.status != 200)
                snprintf(error, sizeof(error), "Unexpected response code: %ld (%.400s)",
                         pending->reply.status, pending->reply.body);
        else
                answer = pending->reply.length > 0
                             ? json_read(pending->reply.body, pending->reply.length, 0, NULL)
                             : json_null();
        request->index = pending->reply.index;
        proxy_forget(proxy, request);
        done(request->arg, answer == NULL ? error : NULL, answer);
        json_decref(answer);
}

void proxy_turn(struct proxy *proxy)
{
        int fd = uv_backend_fd(&proxy->loop), timeout_ms = uv_backend_timeout(&proxy->loop);
        struct proxy_request *ended;
        bool is_readable;

        if (advance(proxy) == NULL)
                http_multi_poll(proxy->calls, &fd, &is_readable, 1,
                                timeout_ms < 0 ? IDLE_MS : timeout_ms);
        uv_update_time(&proxy->loop);
        while ((ended = advance(proxy)) != NULL)
                report(proxy, ended);
        uv_run(&proxy->loop, UV_RUN_NOWAIT);
}
