// Before an upgrade every request gets its answer, and every client is led to connect anew.

#include <stdio.h>
#include <string.h>

#include "control/wire/http/http_internal.h"

// The time that an idle connection gets for a request that may be on its way.
#define QUIET_MS 50u
// Blocking queries ended in one call, so that the slow path of DNS keeps its turns.
#define HURRY_MAX 64u

static bool blocks(const struct http_connection *connection)
{
        const struct http_request *request = connection->request;

        return connection->phase == HTTP_WAITS && !request->is_answered &&
               request->method == HTTP_GET && request->cancel != NULL &&
               request->hurried_target == NULL &&
               (http_request_param(request, "index") != NULL ||
                http_request_param(request, "hash") != NULL);
}

// The query may be waiting at another agent, so it is asked again. The first ?wait counts.
static void hurry(struct http_request *request)
{
        const int path_len = (int)strcspn(request->target, "?");
        char *target;

        if (asprintf(&target, "%.*s?wait=1ms&%s", path_len, request->target,
                     request->target + path_len + 1) < 0)
                return;
        request->target = request->hurried_target = target;
        http_request_restart(request);
}

static bool is_in_use(const struct http_connection *connection)
{
        const struct http_request *request = connection->request;
        const struct http_server *server = connection->server;

        // A stream that waits may never end.
        if (request != NULL)
                return !request->is_stream || !request->suspended || request->will_end;
        // A client repeats a request only if the connection had been used before.
        return !connection->was_answered ||
               uv_now(server->loop) - server->drain_began_ms < QUIET_MS;
}

bool http_server_drain(struct http_server *server)
{
        unsigned hurried = 0;
        bool is_drained = true;

        if (!server->draining)
                server->drain_began_ms = uv_now(server->loop);
        server->draining = true;
        listener_stop(server->listeners);
        for (struct http_connection *c = server->newest; c != NULL && hurried < HURRY_MAX;
             c = c->older) {
                is_drained = is_drained && !is_in_use(c);
                if (blocks(c)) {
                        hurry(c->request);
                        hurried++;
                }
        }
        return is_drained;
}
