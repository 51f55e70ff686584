#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/acl/local_tokens.h"
#include "control/agent/limits/request_limits.h"
#include "control/api/consul_rpc/bridge.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/base/protobuf/protobuf.h"
#include "control/cluster/server/server.h"
#include "control/wire/relay/relay.h"
#include "control/wire/relay/relay_server.h"

// The most bytes of another datacenter's stream that may wait for the subscriber. The server there
// does not see them, and so does not hold events back.
#define RELAYED_BACKLOG_MAX ((size_t)64 << 20)

// A call that follows a service, from an agent or from a server of another datacenter.
struct following {
        struct consul_service *service;
        struct grpc_call *call;          // from an agent, or
        struct relay_incoming *incoming; // from a server; both NULL once it is cancelled
        struct subscriber *subscriber;   // to services of this datacenter, or
        struct relay_call *asked;        // of another one, or
        struct bridge *bridge;           // of one of Consul's
        bool is_waiting;                 // until the store is fresh enough
        struct subscribe_request request;
        struct acl_hold rights;
        LIST_ENTRY(following) entry; // of the service
};

// --- The end.

// Ends a call without an answer. One that waits for the store is freed by on_readable().
static void release(struct following *take_following)
{
        if (take_following->subscriber != NULL)
                subscriber_remove(take_following->subscriber);
        if (take_following->asked != NULL)
                relay_cancel(take_following->asked);
        acl_hold_end(&take_following->rights);
        bridge_stop(take_following->bridge);
        LIST_REMOVE(take_following, entry);
        take_following->call = NULL;
        take_following->incoming = NULL;
        if (!take_following->is_waiting)
                free(take_following);
}

static void on_cancelled(void *arg)
{
        release(arg);
}

static void finish(struct following *take_following, enum grpc_code code, const char *text)
{
        struct grpc_call *call = take_following->call;
        struct relay_incoming *incoming = take_following->incoming;
        struct byte_buffer answer = BYTE_BUFFER_INIT;

        release(take_following);
        if (call != NULL) {
                grpc_call_abort(call, code, text);
                return;
        }
        pack_put_uint(&answer, code);
        pack_put_text(&answer, text);
        relay_incoming_on_cancel(incoming, NULL, NULL);
        relay_incoming_answer(incoming, &answer);
}

// --- Sinks of events: an agent's call, or another datacenter's server.

static void on_end(void *arg, enum grpc_code code, const char *text)
{
        struct following *following = arg;

        following->subscriber = NULL;
        finish(following, code, text);
}

static int send_to_call(void *arg, struct grpc_message *message)
{
        const struct following *following = arg;

        grpc_call_send(following->call, message);
        return 0;
}

static size_t backlog_of_call(void *arg)
{
        const struct following *following = arg;

        return grpc_call_backlog(following->call);
}

static int send_to_server(void *arg, struct grpc_message *message)
{
        const struct following *following = arg;
        size_t len;
        const uint8_t *bytes = grpc_message_bytes(message, &len);

        return relay_incoming_item(following->incoming, bytes, len);
}

static size_t backlog_of_server(void *arg)
{
        const struct following *following = arg;

        return relay_incoming_backlog(following->incoming);
}

static const struct subscriber_sink call_sink = {send_to_call, backlog_of_call, on_end};
static const struct subscriber_sink server_sink = {send_to_server, backlog_of_server, on_end};

// --- Services of this datacenter.

static void on_rights(void *arg, const struct error *error)
{
        struct following *following = arg;
        struct subscribe_request *request = &following->request;

        // Agents discard their view and subscribe again after this code.
        if (following->subscriber != NULL) {
                finish(following, GRPC_ABORTED,
                       "subscription closed by server, ACL change occurred");
                return;
        }
        request->identity = following->rights.identity;
        if (error == NULL && request->topic == SUBSCRIBE_SERVICE_HEALTH_CONNECT &&
            !acl_allows(request->identity, ACL_SERVICE, ACL_READ, request->key))
                error = error_of(ERROR_ACL_DENIED);
        if (error != NULL) {
                finish(following, GRPC_CODE_UNKNOWN, error->text);
                return;
        }
        following->subscriber =
            subscriptions_add(following->service->subscriptions, request,
                              following->call != NULL ? &call_sink : &server_sink, following);
        if (following->subscriber == NULL)
                finish(following, GRPC_RESOURCE_EXHAUSTED, CONSUL_MEMORY_TEXT);
}

static void on_readable(void *arg, const char *error)
{
        struct following *following = arg;

        following->is_waiting = false;
        if (following->call == NULL && following->incoming == NULL) {
                free(following);
                return;
        }
        if (error != NULL) {
                finish(following, GRPC_UNAVAILABLE, error);
                return;
        }
        acl_hold_begin(&following->rights, following->service->agent, following->request.token,
                       on_rights, following);
}

// --- Services of another datacenter, from a server there.

static void on_item(void *arg, const uint8_t *bytes, size_t len)
{
        struct following *following = arg;
        struct byte_buffer frames = BYTE_BUFFER_INIT;
        struct grpc_message *message;

        if (grpc_call_backlog(following->call) > RELAYED_BACKLOG_MAX) {
                finish(following, GRPC_ABORTED, "the subscriber does not keep up");
                return;
        }
        byte_buffer_append(&frames, bytes, len);
        message = grpc_message_create(&frames, NULL);
        grpc_call_send(following->call, message);
        grpc_message_release(message);
}

static void on_relayed(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct following *following = arg;
        struct msgpack_reader r = {bytes, bytes + len};
        struct pack_slice text = {NULL, 0};
        char copy[256] = "";
        uint64_t code = GRPC_UNAVAILABLE;

        following->asked = NULL;
        if (error != RELAY_OK) {
                finish(following, GRPC_UNAVAILABLE, relay_error_of(error, false)->text);
                return;
        }
        // Servers that do not know subscriptions send an empty answer.
        if (pack_get_uint(&r, UINT8_MAX, &code) == 0 && pack_get_raw(&r, &text) == 0)
                snprintf(copy, sizeof(copy), "%.*s", (int)text.length, (const char *)text.bytes);
        finish(following, (enum grpc_code)code, copy);
}

static void copy_without_token(const uint8_t *bytes, size_t len, struct byte_buffer *out)
{
        enum { TOKEN_FIELD = 3 };
        struct pb_reader reader = {bytes, bytes + len};
        struct pb_field field;

        for (; pb_next(&reader, &field) > 0; bytes = reader.at) {
                if (field.number != TOKEN_FIELD)
                        byte_buffer_append(out, bytes, (size_t)(reader.at - bytes));
        }
}

static void follow_elsewhere(struct following *following, const uint8_t *bytes, size_t len)
{
        const struct agent *agent = following->service->agent;
        const char *secret = following->request.token;
        struct byte_buffer copy = BYTE_BUFFER_INIT;
        struct relay_question question = {.kind = RELAY_SUBSCRIBE,
                                          .datacenter = following->request.datacenter,
                                          .unlimited = true,
                                          .bytes = bytes,
                                          .len = len};
        const struct relay_events events = {.arg = following, .done = on_relayed, .item = on_item};

        if (following->incoming != NULL ||
            !agent_knows_datacenter(agent, following->request.datacenter)) {
                finish(following, GRPC_UNAVAILABLE, error_of(ERROR_NO_PATH)->text);
                return;
        }
        if (acl_remote_secret(agent->acl_resolver, secret) != secret) {
                copy_without_token(bytes, len, &copy);
                question.bytes = copy.bytes;
                question.len = copy.len;
        }
        following->asked = relay_start(agent->relay, &question, &events);
        byte_buffer_fini(&copy);
        if (following->asked == NULL)
                finish(following, GRPC_RESOURCE_EXHAUSTED, CONSUL_MEMORY_TEXT);
}

static void on_bridge_failed(void *arg, const struct error *error)
{
        finish(arg, error_is_acl_refusal(error) ? GRPC_CODE_UNKNOWN : GRPC_UNAVAILABLE,
               error->text);
}

static void follow_at_consul(struct following *following)
{
        const struct bridge_subscriber subscriber = {following->call, on_bridge_failed, following};

        following->bridge =
            bridge_start(following->service->agent, &following->request, &subscriber);
        if (following->bridge == NULL)
                finish(following, GRPC_RESOURCE_EXHAUSTED, CONSUL_MEMORY_TEXT);
}

// --- Requests.

static bool is_bridged(const struct following *following)
{
        return following->call != NULL &&
               agent_asks_consul(following->service->agent, following->request.datacenter);
}

static bool is_here(const struct following *following)
{
        const char *datacenter = following->request.datacenter;

        return *datacenter == '\0' ||
               strcasecmp(datacenter, following->service->agent->config->datacenter) == 0;
}

static void follow(struct following *following, const uint8_t *bytes, size_t len)
{
        struct subscribe_request *request = &following->request;
        char text[64] = "unknown topic Unknown";

        LIST_INSERT_HEAD(&following->service->followings, following, entry);
        if (subscribe_request_decode(bytes, len, request) < 0) {
                finish(following, GRPC_INTERNAL, "grpc: the request cannot be read");
        } else if (!is_here(following) && !is_bridged(following)) {
                follow_elsewhere(following, bytes, len);
        } else if (request->topic != SUBSCRIBE_SERVICE_HEALTH &&
                   request->topic != SUBSCRIBE_SERVICE_HEALTH_CONNECT) {
                if (request->topic != 0)
                        snprintf(text, sizeof(text), "unknown topic %llu",
                                 (unsigned long long)request->topic);
                finish(following, GRPC_CODE_UNKNOWN, text);
        } else if (request->key[0] == '\0') {
                finish(following, GRPC_CODE_UNKNOWN, "the request names no service");
        } else if (is_bridged(following) && request->is_imported) {
                finish(following, GRPC_UNIMPLEMENTED,
                       "services of peers are not followed in other datacenters");
        } else if (is_bridged(following)) {
                follow_at_consul(following);
        } else {
                following->is_waiting = true;
                server_read(following->service->agent->server, SERVER_READ_STALE, on_readable,
                            following);
        }
}

static void serve_call(void *owner, struct grpc_call *call, const uint8_t *bytes, size_t len)
{
        struct following *following = calloc(1, sizeof(*following));

        if (following == NULL) {
                grpc_call_finish(call, GRPC_RESOURCE_EXHAUSTED, CONSUL_MEMORY_TEXT);
                return;
        }
        following->service = owner;
        following->call = call;
        grpc_call_on_cancel(call, on_cancelled, following);
        follow(following, bytes, len);
}

void consul_service_subscribe(struct consul_service *service, struct relay_incoming *take_incoming,
                              const uint8_t *bytes, size_t len)
{
        struct following *following = service != NULL ? calloc(1, sizeof(*following)) : NULL;
        struct byte_buffer nothing = BYTE_BUFFER_INIT;

        if (following == NULL) {
                relay_incoming_answer(take_incoming, &nothing);
                return;
        }
        following->service = service;
        following->incoming = take_incoming;
        relay_incoming_on_cancel(take_incoming, on_cancelled, following);
        follow(following, bytes, len);
}

// --- Beginning and end.

int consul_subscribe_start(struct consul_service *service)
{
        const struct config_cluster *cluster = &service->agent->config->cluster;
        struct grpc_services *services = &service->grpc_services;
        struct grpc_server_options options = {.loop = &service->agent->loop,
                                              .demux = server_demux(service->agent->server),
                                              .log = service->agent->log,
                                              .methods = services->methods,
                                              .limit = request_limits_take_call,
                                              .limit_arg = service->agent,
                                              .per_source_max =
                                                  cluster->rpc_max_conns_per_client > 0
                                                      ? (unsigned)cluster->rpc_max_conns_per_client
                                                      : UINT_MAX};
        int ret = subscriptions_create(service->agent->store, &service->subscriptions);

        if (ret < 0)
                return ret;
        subscriptions_set_reader(service->subscriptions, service->agent->reader);
        grpc_services_init(services, service->agent, true);
        services->methods[services->count++] = (struct grpc_method){
            "/subscribe.StateChangeSubscription/Subscribe", serve_call, service};
        options.method_count = services->count;
        return grpc_server_create(&options, &service->grpc);
}

void consul_service_set_source_max(struct consul_service *service, unsigned per_source_max)
{
        grpc_server_set_source_max(service->grpc, per_source_max);
}

void consul_subscribe_stop(struct consul_service *service)
{
        struct following *following;

        grpc_server_destroy(service->grpc);
        while ((following = LIST_FIRST(&service->followings)) != NULL)
                // NOLINTNEXTLINE(clang-analyzer-unix.Malloc)
                finish(following, GRPC_UNAVAILABLE, "this server is stopping");
        subscriptions_destroy(service->subscriptions);
}

void consul_service_stats(const struct consul_service *service, struct consul_service_stats *out)
{
        grpc_server_stats(service->grpc, &out->grpc);
        subscriptions_stats(service->subscriptions, &out->subscriptions);
}
