// A mirror's requests as streams where the server has them, otherwise as calls of Consul's RPC.

#include <stdlib.h>

#include "control/cluster/consul_mirror/rpc/dump.h"
#include "control/cluster/consul_mirror/rpc/source_internal.h"
#include "lictor/units.h"

struct call {
        struct rpc_source *rpc_source;
        struct mirror_request request;
        struct consul_client_call *rpc;
        struct grpc_stream *stream;
        bool is_opening;             // the stream's snapshot has not ended
        struct stream_events events; // of that snapshot
};

static void set_opening(struct call *call, bool is_opening)
{
        call->rpc_source->opening_count -= call->is_opening;
        call->rpc_source->opening_count += is_opening;
        call->is_opening = is_opening;
}

static void cancel(void *take_call)
{
        struct call *call = take_call;

        if (call->rpc != NULL)
                consul_client_cancel(call->rpc);
        if (call->stream != NULL)
                grpc_stream_cancel(call->stream);
        set_opening(call, false);
        stream_events_clear(&call->events);
        free(call);
}

static void finish(struct call *take_call, const char *error, const struct mirror_answer *answer)
{
        take_call->request.done(take_call->request.arg, error, error == NULL ? answer : NULL);
        cancel(take_call);
}

// --- RPC.

static void on_answer(void *arg, const struct error *error, struct pack_slice body)
{
        struct mirror_answer answer = {.queries = NULL};
        struct arena arena = ARENA_INIT;
        struct call *call = arg;

        call->rpc = NULL;
        if (error == NULL && consul_part_get(call->request.kind, body, &arena, &answer) < 0)
                finish(call, ERROR_UNREADABLE_TEXT, &answer);
        else
                finish(call, error != NULL ? error->text : NULL, &answer);
        json_decref(answer.queries);
        arena_fini(&arena);
}

static bool begin_rpc(struct call *call)
{
        static const char *const methods[] = {
            [MIRROR_NAMES] = "Catalog.ListServices",    [MIRROR_NODES] = "Catalog.ListNodes",
            [MIRROR_CRITICAL] = "Health.ChecksInState", [MIRROR_WARNING] = "Health.ChecksInState",
            [MIRROR_QUERIES] = "PreparedQuery.List",    [MIRROR_SERVICE] = "Health.ServiceNodes"};
        static const struct text_pair probe = {MIRROR_PROBE_KEY, MIRROR_PROBE_VALUE};
        const struct mirror_request *request = &call->request;
        const struct consul_client_question question = {.method = methods[request->kind],
                                                        .unlimited = true,
                                                        .timeout_ms = request->timeout_ms,
                                                        .done = on_answer,
                                                        .arg = call};
        struct consul_client *client = call->rpc_source->options.client;
        struct consul_query query = CONSUL_QUERY_INIT;

        query.options.datacenter = consul_client_datacenter(client);
        query.token = call->rpc_source->token;
        query.service_name = request->service;
        query.options.min_index = request->index;
        query.options.max_wait_ns = (int64_t)request->wait_ms * NS_PER_MS;
        query.options.stale = request->stale;
        if (request->kind == MIRROR_CRITICAL || request->kind == MIRROR_WARNING)
                query.state = request->kind == MIRROR_CRITICAL ? "critical" : "warning";
        if (request->is_probe)
                query.options.node_meta = (struct text_map){&probe, 1};
        call->rpc = consul_client_query(client, &query, &question);
        return call->rpc != NULL;
}

// --- Streams.

static void on_ended(void *arg, int code, const char *text)
{
        struct call *call = arg;
        bool was_opening = call->is_opening;

        call->stream = NULL;
        set_opening(call, false);
        if (code == GRPC_UNIMPLEMENTED)
                call->rpc_source->lacks_streams = true;
        if (!was_opening || !begin_rpc(call))
                finish(call, text, NULL);
}

// The mirror may cancel the call while it is told.
static void tell_events(struct call *call)
{
        struct stream_events events = call->events;
        const struct mirror_answer answer = {.index = events.index,
                                             .continues = true,
                                             .is_delta = !call->is_opening,
                                             .count = events.instance_count,
                                             .instances = events.instances};

        call->events = (struct stream_events){.index = 0};
        call->rpc_source->link_again_ms = 0;
        set_opening(call, false);
        call->request.done(call->request.arg, NULL, &answer);
        stream_events_clear(&events);
}

static void on_event(void *arg, const uint8_t *bytes, size_t len)
{
        struct call *call = arg;

        if (call->is_opening)
                call->rpc_source->opening_ms = uv_now(call->rpc_source->options.loop);
        if (stream_events_add(&call->events, bytes, len) < 0) {
                grpc_stream_cancel(call->stream);
                on_ended(call, GRPC_INTERNAL, ERROR_UNREADABLE_TEXT);
        } else if (!call->is_opening || call->events.ends_snapshot) {
                tell_events(call);
        }
}

static void *ask(void *arg, const struct mirror_request *request)
{
        struct call *call = calloc(1, sizeof(*call));
        struct rpc_source *rpc_source = arg;

        if (call == NULL)
                return NULL;
        call->rpc_source = rpc_source;
        call->request = *request;
        if (request->kind == MIRROR_SERVICE && !request->is_probe && !request->stale)
                call->stream =
                    rpc_source_subscribe(rpc_source, request->service,
                                         &(struct grpc_stream_events){call, on_event, on_ended});
        if (rpc_source->opening_count == 0)
                rpc_source->opening_ms = uv_now(rpc_source->options.loop);
        set_opening(call, call->stream != NULL);
        if (call->stream != NULL || begin_rpc(call))
                return call;
        free(call);
        return NULL;
}

struct mirror_source rpc_source_ops(struct rpc_source *rpc_source)
{
        return (struct mirror_source){rpc_source, ask, cancel};
}
