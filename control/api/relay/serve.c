#include "control/api/relay/serve.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/acl/checked_proposer.h"
#include "control/agent/agent_loads.h"
#include "control/agent/dns/datacenters.h"
#include "control/agent/limits/request_limits.h"
#include "control/agent/rpc_client.h"
#include "control/api/consul_rpc/service.h"
#include "control/api/relay/acl_check.h"
#include "control/api/relay/http.h"
#include "control/cluster/feed/feed.h"
#include "control/cluster/server/server.h"
#include "control/state/fsm/propose.h"
#include "control/state/fsm/result_codec.h"
#include "control/state/store/store.h"
#include "control/state/store/store_write.h"
#include "control/wire/relay/relay_server.h"
#include "control/wire/server_port/demux.h"

struct api_relay_server {
        struct agent *agent;
        struct relay_server *server;
        struct feed *feed;
};

// A call that is being answered; incoming is NULL once nobody waits for it.
struct serving {
        struct agent *agent;
        struct relay_incoming *incoming;
};

static void forget(void *arg)
{
        struct serving *serving = arg;

        serving->incoming = NULL;
}

static struct serving *begin(struct agent *agent, struct relay_incoming *incoming)
{
        struct serving *serving = calloc(1, sizeof(*serving));

        if (serving == NULL)
                return NULL;
        serving->agent = agent;
        serving->incoming = incoming;
        relay_incoming_on_cancel(incoming, forget, serving);
        return serving;
}

// --- Changes.

static void answer_result(struct relay_incoming *incoming, const struct fsm_result *result)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        fsm_result_encode(result, &bytes);
        relay_incoming_answer(incoming, &bytes);
}

static void on_proposed(void *arg, const struct fsm_result *result)
{
        struct serving *serving = arg;

        if (serving->incoming != NULL)
                answer_result(serving->incoming, result);
        free(serving);
}

static void serve_proposal(struct api_relay_server *remote, struct relay_incoming *incoming,
                           const struct relay_envelope *call)
{
        const struct error *refusal = request_limits_take(
            remote->agent, REQUEST_WRITE, "propose", relay_incoming_source(incoming), call->token);
        struct log_proposer *proposer =
            server_counted_proposer(remote->agent->server, LEADER_COUNTED_ONCE);
        struct serving *serving = begin(remote->agent, incoming);
        struct fsm_result result;
        int ret = -ENOMEM;

        if (serving != NULL && refusal == NULL)
                ret = checked_proposer_propose(remote->agent, proposer, call->token, call->bytes,
                                               call->len, on_proposed, serving);
        if (ret == 0)
                return;
        fsm_result_init(&result);
        error_format(&result.error, "%s", refusal != NULL ? refusal->text : strerror(-ret));
        relay_incoming_on_cancel(incoming, NULL, NULL);
        answer_result(incoming, &result);
        fsm_result_fini(&result);
        free(serving);
}

// --- The catalog's index.

static void on_readable(void *arg, const char *error)
{
        struct serving *serving = arg;
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct relay_index index = {.catalog_index = feed_catalog_index(serving->agent->store)};

        if (serving->incoming != NULL) {
                feed_hurry(serving->agent->serving->feed, serving->incoming);
                snprintf(index.error, sizeof(index.error), "%s", error != NULL ? error : "");
                relay_index_encode(&index, &bytes);
                relay_incoming_answer(serving->incoming, &bytes);
        }
        free(serving);
}

static void serve_index(struct api_relay_server *remote, struct relay_incoming *incoming)
{
        struct serving *serving = begin(remote->agent, incoming);
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        const struct relay_index index = {.error = "out of memory"};

        if (serving != NULL) {
                server_read(remote->agent->server, SERVER_READ_DEFAULT, on_readable, serving);
                return;
        }
        relay_index_encode(&index, &bytes);
        relay_incoming_answer(incoming, &bytes);
}

// --- Followers.

static void serve_follower(struct api_relay_server *remote, struct relay_incoming *incoming,
                           const struct relay_envelope *call)
{
        const struct agent *agent = remote->agent;
        struct feed_request request;

        if (feed_request_decode(call->bytes, call->len, &request) == 0 &&
            request.datacenter[0] != '\0' &&
            strcasecmp(request.datacenter, agent->config->datacenter) != 0)
                datacenters_serve(agent->datacenters, request.datacenter, incoming, call->bytes,
                                  call->len);
        else if (acl_enforced(agent))
                api_relay_serve_checked(remote->agent, remote->feed, incoming, call);
        else
                feed_serve(remote->feed, incoming, call->bytes, call->len, NULL);
}

// --- Start and stop.

// REQUEST, CALL and SUBSCRIBE carry their tokens to the checks of the API. INDEX is open: every
// anonymous read tells as much.
static void handle(void *arg, struct relay_incoming *incoming, enum relay_kind kind,
                   const uint8_t *bytes, size_t len)
{
        const struct relay_envelope call = relay_envelope_open(kind, bytes, len);
        struct api_relay_server *remote = arg;
        struct byte_buffer nothing = BYTE_BUFFER_INIT;

        if (call.kind == RELAY_REQUEST)
                api_relay_serve_http(remote->agent->api, incoming, call.bytes, call.len);
        else if (call.kind == RELAY_PROPOSE)
                serve_proposal(remote, incoming, &call);
        else if (call.kind == RELAY_INDEX)
                serve_index(remote, incoming);
        else if (call.kind == RELAY_FOLLOW)
                serve_follower(remote, incoming, &call);
        else if ((call.kind == RELAY_DNS || call.kind == RELAY_LOADS) &&
                 acl_enforced(remote->agent))
                api_relay_serve_checked(remote->agent, remote->feed, incoming, &call);
        else if (call.kind == RELAY_DNS)
                dns_via_relay_serve(remote->agent, incoming, call.bytes, call.len, NULL);
        else if (call.kind == RELAY_CALL)
                consul_service_relayed(remote->agent->consul, incoming, call.bytes, call.len);
        else if (call.kind == RELAY_LOADS)
                agent_loads_serve(remote->agent, incoming, call.bytes, call.len, NULL, NULL);
        else if (call.kind == RELAY_SUBSCRIBE)
                consul_service_subscribe(remote->agent->consul, incoming, call.bytes, call.len);
        else
                relay_incoming_answer(incoming, &nothing);
}

static void on_connection(void *arg, uv_tcp_t *take_connection, const char *peer)
{
        struct api_relay_server *remote = arg;

        relay_server_accept(remote->server, take_connection, peer);
}

static void tell_contact(void *arg, struct feed_contact *out)
{
        const struct api_relay_server *remote = arg;
        const struct server *server = remote->agent->server;
        struct raft_node_status status;
        struct server_contact contact;

        raft_node_status(server_raft_node(server), &status);
        server_contact(server, &contact);
        *out = (struct feed_contact){.cluster_id = status.cluster_id,
                                     .contact_ms = contact.last_contact_ms,
                                     .known_leader = contact.known_leader,
                                     .is_catching_up = !server_has_caught_up(server),
                                     .acl_index =
                                         acl_resolver_change_index(remote->agent->acl_resolver)};
}

static void read_store(void *arg, void (*done)(void *done_arg, const char *error), void *done_arg)
{
        const struct api_relay_server *remote = arg;

        server_read(remote->agent->server, SERVER_READ_DEFAULT, done, done_arg);
}

int api_relay_server_start(struct agent *agent)
{
        struct api_relay_server *remote;
        struct relay_server_options options = {
            .loop = &agent->loop, .log = agent->log, .handle = handle};
        struct feed_options feeding = {.loop = &agent->loop,
                                       .store = agent->store,
                                       .contact = tell_contact,
                                       .read = read_store,
                                       .filters = acl_enforced(agent)};

        if (agent->server == NULL)
                return 0;
        remote = calloc(1, sizeof(*remote));
        if (remote == NULL)
                return -ENOMEM;
        remote->agent = agent;
        options.arg = remote;
        remote->server = relay_server_create(&options);
        feeding.arg = remote;
        if (remote->server == NULL || feed_create(&remote->feed, &feeding) < 0) {
                relay_server_destroy(remote->server);
                free(remote);
                return -ENOMEM;
        }
        agent->serving = remote;
        demux_register(server_demux(agent->server), DEMUX_RELAY, on_connection, remote);
        return 0;
}

void api_relay_server_stop(struct api_relay_server *take_serving)
{
        if (take_serving == NULL)
                return;
        demux_register(server_demux(take_serving->agent->server), DEMUX_RELAY, NULL, NULL);
        relay_server_destroy(take_serving->server);
        feed_destroy(take_serving->feed);
        free(take_serving);
}

void api_relay_server_stats(const struct api_relay_server *serving,
                            struct api_relay_server_stats *out)
{
        relay_server_stats(serving->server, &out->calls);
        feed_stats(serving->feed, &out->feed);
}

void api_relay_server_set_source_max(struct api_relay_server *serving, unsigned per_source_max)
{
        relay_server_set_source_max(serving->server, per_source_max);
}
