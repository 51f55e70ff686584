// A mirror's requests as those of Consul's HTTP API.

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/base/text/uri.h"
#include "control/cluster/consul_mirror/follow_http/answer.h"
#include "control/cluster/consul_mirror/follow_http/client.h"

struct call {
        struct mirror_request request;
        struct consul_get *get;
};

static void on_reply(void *arg, const struct consul_reply *reply)
{
        struct call *call = arg;
        struct mirror_answer answer = {.index = reply->index,
                                       .last_contact_ms = reply->last_contact_ms,
                                       .known_leader = reply->known_leader};
        const char *error = reply->error;
        struct arena arena = ARENA_INIT;

        if (error == NULL && !reply->has_index)
                error = "the answer has no X-Consul-Index";
        if (error == NULL && http_answer_get(call->request.kind, reply->body, &arena, &answer) < 0)
                error = "the answer has another form than Consul's";
        call->request.done(call->request.arg, error, error == NULL ? &answer : NULL);
        arena_fini(&arena);
        free(call);
}

static const char *parameters_of(const struct mirror_request *request)
{
        // Without "near" an agent answers from a streamed view, which can miss a restore and keep
        // the former instances. A node that does not exist has nothing sorted.
        if (request->kind == MIRROR_SERVICE && request->index > 0)
                return "&near=" MIRROR_PROBE_KEY;
        if (!request->is_probe)
                return "";
        // Consul filters by tag before it looks up each instance's node and checks.
        return request->kind == MIRROR_SERVICE ? "&tag=" MIRROR_PROBE_KEY
                                               : "&node-meta=" MIRROR_PROBE_KEY
                                                 ":" MIRROR_PROBE_VALUE;
}

static void *ask(void *arg, const struct mirror_request *request)
{
        static const char *const paths[] = {[MIRROR_NAMES] = "catalog/services",
                                            [MIRROR_NODES] = "catalog/nodes",
                                            [MIRROR_CRITICAL] = "health/state/critical",
                                            [MIRROR_WARNING] = "health/state/warning",
                                            [MIRROR_QUERIES] = "query",
                                            [MIRROR_SERVICE] = "health/service/"};
        const struct http_source *source = arg;
        char *name = uri_escape(request->service, URI_WORD), blocking[64] = "";
        struct call *call = calloc(1, sizeof(*call));

        if (request->index > 0)
                snprintf(blocking, sizeof(blocking), "&index=%" PRIu64 "&wait=%" PRIu64 "ms",
                         request->index, request->wait_ms);
        if (call != NULL && name != NULL) {
                call->request = *request;
                // "leader" overrides the discovery_max_stale of the agent that is asked.
                call->get = consul_get_start(
                    source->http, request->timeout_ms, on_reply, call, "/v1/%s%s?dc=%s&%s%s%s",
                    paths[request->kind], name, source->datacenter,
                    request->stale ? "stale" : "leader", blocking, parameters_of(request));
        }
        free(name);
        if (call != NULL && call->get != NULL)
                return call;
        free(call);
        return NULL;
}

static void cancel(void *take_call)
{
        struct call *call = take_call;

        consul_get_cancel(call->get);
        free(call);
}

struct mirror_source http_source_of(struct http_source *source)
{
        return (struct mirror_source){source, ask, cancel};
}
