// Requests that Consul's servers take by gRPC alone: peerings and the transfer of leadership. They
// are rare, so each has a connection of its own.

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/rpc_client.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/forward.h"
#include "control/api/request/limits.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/peering.h"
#include "control/api/via_consul/via_consul_internal.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/consul_mirror/rpc/stream_link.h"
#include "lictor/bytes.h"

#define OPERATOR   "/hashicorp.consul.internal.operator.OperatorService/"
#define PEERING    "/hashicorp.consul.internal.peering.PeeringService/"
#define ONLY_FIELD 1u

struct unary_method {
        http_handler handler;
        unsigned http_methods;
        const char *path;
        // returns  false when the request has been refused. NULL: the message is empty.
        bool (*put)(struct http_request *request, struct byte_buffer *b);
        // The body of the reply; NULL for no such peering. NULL: the reply has no body.
        json_t *(*get)(const uint8_t *bytes, size_t len);
};

struct unary_call {
        struct http_request *request;
        const struct unary_method *method;
        struct stream_link *link;
        uv_timer_t timer; // the deadline; brought forward when the stream ends
        json_t *answer;
        uint64_t index;
        struct error error; // empty after a success
};

// --- The methods.

static bool put_id(struct http_request *request, struct byte_buffer *b)
{
        pb_put_text(b, ONLY_FIELD, api_param(request, "id"));
        return true;
}

static bool put_name(struct http_request *request, struct byte_buffer *b)
{
        pb_put_text(b, ONLY_FIELD, http_request_rest(request));
        if (b->len == 0)
                http_reply_text(request, 400, "Must specify a name to fetch.");
        return b->len > 0;
}

static bool put_body(struct http_request *request, struct byte_buffer *b)
{
        bool establishes = http_request_route(request)->handler == api_peering_establish;
        json_t *body = api_peering_body(request, establishes);

        if (body == NULL)
                return false;
        peering_request_put(b, body, establishes);
        json_decref(body);
        return true;
}

static json_t *get_success(const uint8_t *bytes, size_t len)
{
        return json_pack("{s:b}", "Success", pb_find(bytes, len, ONLY_FIELD, PB_VARINT).value != 0);
}

static json_t *get_peering(const uint8_t *bytes, size_t len)
{
        json_t *list = peering_list_get(bytes, len), *first = json_incref(json_array_get(list, 0));

        json_decref(list);
        return first;
}

// Establish answers without a token.
static json_t *get_token(const uint8_t *bytes, size_t len)
{
        const struct pb_field token = pb_find(bytes, len, ONLY_FIELD, PB_BYTES);

        return json_pack("{s:o*}", "PeeringToken",
                         token.len > 0 ? json_stringn((const char *)token.bytes, token.len) : NULL);
}

static const struct unary_method methods[] = {
    {api_operator_raft_transfer, HTTP_ANY, OPERATOR "TransferLeader", put_id, get_success},
    {api_peering_list, HTTP_ANY, PEERING "PeeringList", NULL, peering_list_get},
    {api_peering, HTTP_DELETE, PEERING "PeeringDelete", put_name, NULL},
    {api_peering, HTTP_ANY, PEERING "PeeringRead", put_name, get_peering},
    {api_peering_token, HTTP_ANY, PEERING "GenerateToken", put_body, get_token},
    {api_peering_establish, HTTP_ANY, PEERING "Establish", put_body, get_token},
};

// --- The call.

static void on_closed(uv_handle_t *timer)
{
        struct unary_call *call = timer->data;

        json_decref(call->answer);
        free(call);
}

static void release(void *take_call)
{
        struct unary_call *call = take_call;

        stream_link_close(call->link, "");
        uv_close((uv_handle_t *)&call->timer, on_closed);
}

static void reply(uv_timer_t *timer)
{
        struct unary_call *call = timer->data;
        struct http_request *request = call->request;

        http_request_on_cancel(request, NULL, NULL);
        if (call->index > 0)
                via_consul_reply_meta(
                    request, &(struct consul_meta){.index = call->index, .known_leader = true});
        if (*call->error.text != '\0')
                api_reply_error(request, &call->error);
        else if (call->method->get == NULL)
                http_reply_empty(request, 200);
        else if (call->answer == NULL)
                http_reply_text(request, 404, "Peering not found for \"%.200s\"",
                                http_request_rest(request));
        else
                api_reply_value(request, json_incref(call->answer));
        release(call);
}

static void on_header(void *arg, const char *name, const char *value)
{
        struct unary_call *call = arg;

        if (strcmp(name, "index") == 0)
                call->index = strtoull(value, NULL, 10);
}

static void on_message(void *arg, const uint8_t *bytes, size_t len)
{
        struct unary_call *call = arg;

        if (call->answer == NULL && call->method->get != NULL)
                call->answer = call->method->get(bytes, len);
}

// A link cannot be closed from its events, so the reply waits for the loop's next turn.
static void on_ended(void *arg, int code, const char *text)
{
        struct unary_call *call = arg;

        if (code == GRPC_OK)
                *call->error.text = '\0';
        else
                error_wrap(&call->error, error_receive(&call->error, text, strlen(text)),
                           "rpc error: code = %s desc = ", grpc_code_name(code));
        uv_timer_start(&call->timer, reply, 0, 0);
}

static void choose_server(void *out, const char *address)
{
        snprintf(out, ROTATION_ADDRESS_MAX, "%s", address);
}

static void start(const struct api *api, struct http_request *request,
                  const struct unary_method *method, const struct byte_buffer *message,
                  const struct grpc_metadata *metadata)
{
        struct unary_call *call = memory_get(sizeof(*call));
        const struct grpc_stream_events events = {call, on_message, on_ended};
        uint64_t timeout_ms = api_call_timeout_ms(api, request);
        char address[ROTATION_ADDRESS_MAX] = "";

        *call = (struct unary_call){.request = request, .method = method};
        error_format(&call->error, "rpc error: the server did not answer in time");
        uv_timer_init(&api->agent->loop, &call->timer);
        call->timer.data = call;
        if (timeout_ms > 0)
                uv_timer_start(&call->timer, reply, timeout_ms, 0);
        http_request_on_cancel(request, release, call);
        rpc_client_tell_consul_servers(api->agent, "", choose_server, address);
        call->link = stream_link_open(&api->agent->loop, api->agent->tls, address);
        if (call->link == NULL ||
            grpc_stream_open_with(stream_link_client(call->link), method->path, message, metadata,
                                  &events) == NULL)
                on_ended(call, GRPC_UNAVAILABLE, RELAY_NO_SERVERS_TEXT);
}

static void ask(struct api *api, struct http_request *request, const struct unary_method *method)
{
        const struct query_options *options = api_options(request);
        struct byte_buffer message = BYTE_BUFFER_INIT;
        char index[32] = "", wait[32] = "";
        const struct grpc_metadata metadata = {
            {{"x-consul-token", api_secret(api, request)},
             {"min-query-index", index},
             {"max-query-time", wait},
             {"require-consistent", options->consistent ? "true" : "false"}},
            on_header};

        if (!api_check_wait(request) || (method->put != NULL && !method->put(request, &message)))
                return;
        snprintf(index, sizeof(index), "%" PRIu64, options->min_index);
        snprintf(wait, sizeof(wait), "%" PRIu64 "ms", api_wait_ms(api, options->max_wait_ns));
        start(api, request, method, &message, &metadata);
        byte_buffer_fini(&message);
}

bool via_consul_grpc(struct api *api, struct http_request *request)
{
        // The messages name no datacenter: the call would act on the wrong one.
        if (strcasecmp(api_datacenter(api, request), api->agent->config->datacenter) != 0)
                return false;
        for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
                if (methods[i].handler == http_request_route(request)->handler &&
                    (methods[i].http_methods & http_request_method(request))) {
                        ask(api, request, &methods[i]);
                        return true;
                }
        }
        return false;
}
