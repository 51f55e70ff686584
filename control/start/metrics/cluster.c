#include "control/agent/agent.h"
#include "control/agent/dns/datacenters.h"
#include "control/agent/rpc_client.h"
#include "control/api/consul_rpc/service.h"
#include "control/api/relay/serve.h"
#include "control/api/request/request_log.h"
#include "control/cluster/feed/feed_client.h"
#include "control/cluster/server/server.h"
#include "control/gossip/member/members.h"
#include "control/start/metrics/metric_list.h"
#include "control/wire/consul_rpc/server.h"
#include "control/wire/relay/relay.h"
#include "control/wire/server_port/demux.h"
#include "lictor/bytes.h"

static void add_follower(struct metric_list *list, const struct agent *agent)
{
        struct feed_client_state state;
        struct relay_stats calls;

        rpc_client_copy_state(agent, &state);
        rpc_client_call_stats(agent, &calls);
        // Without a copy yet there is no age to tell.
        if (state.age_ms != UINT64_MAX)
                metric_add(list, METRIC_GAUGE, "lictor.follower.age_milliseconds",
                           "How old a client's copy of the catalog may be.", state.age_ms);
        metric_add(list, METRIC_COUNTER, "lictor.follower.snapshots",
                   "Snapshots of the catalog taken over.", state.snapshots);
        metric_add(list, METRIC_COUNTER, "lictor.follower.changes",
                   "Changes of the catalog followed.", state.deltas);
        if (agent->api != NULL)
                metric_add(list, METRIC_GAUGE, "lictor.follower.blocking_reads",
                           "Reads that wait for a change of a copy here.",
                           api_query_counts(agent->api)->blocking);
        if (state.is_part)
                metric_add(list, METRIC_GAUGE, "lictor.follower.names",
                           "Services and nodes that are copied on demand.", state.name_count);
        metric_add(list, METRIC_COUNTER, "consul.client.rpc", "Calls to servers.", calls.calls);
        metric_add(list, METRIC_COUNTER, "consul.client.rpc.exceeded",
                   "Calls to servers refused by limits.rpc_rate.", calls.limited);
        metric_add(list, METRIC_COUNTER, "consul.client.rpc.failed",
                   "Servers that could not be asked.", calls.failed);
}

struct figure {
        enum metric_kind kind;
        const char *name, *help;
        uint64_t value;
};

static void add_metrics(struct metric_list *list, const struct figure figures[], size_t count,
                        const char *network)
{
        for (size_t i = 0; i < count; i++) {
                struct metric *metric = metric_add(list, figures[i].kind, figures[i].name,
                                                   figures[i].help, figures[i].value);

                if (network != NULL)
                        metric_label(metric, "network", network);
        }
}

static void add_member_events(struct metric_list *list, const struct serf_event_counts *events,
                              const char *network)
{
        const struct figure figures[] = {
            {METRIC_COUNTER, "consul.serf.member.join", "Members that joined.",
             events->of_kind[SERF_MEMBER_JOINED]},
            {METRIC_COUNTER, "consul.serf.member.update", "Members that changed their tags.",
             events->of_kind[SERF_MEMBER_UPDATED]},
            {METRIC_COUNTER, "consul.serf.member.failed", "Members that failed.",
             events->of_kind[SERF_MEMBER_FAILED]},
            {METRIC_COUNTER, "consul.serf.member.left", "Members that left.",
             events->of_kind[SERF_MEMBER_LEFT]},
            {METRIC_COUNTER, "consul.serf.member.flap", "Members that were back within a minute.",
             events->flaps},
        };

        add_metrics(list, figures, ARRAY_LEN(figures), network);
}

static void add_pool(struct metric_list *list, const struct members *members, enum member_pool pool,
                     const char *network)
{
        const struct serf *serf = members_serf(members, pool);
        struct serf_statistics serf_now;
        struct pool_counters sockets;

        if (serf == NULL)
                return;
        serf_statistics(serf, &serf_now);
        members_counters(members, pool, &sockets);
        add_member_events(list, &serf_now.events, network);
        const struct figure figures[] = {
            {METRIC_GAUGE, "lictor.gossip.members", "Members known, the failed and left included.",
             serf_member_count(serf)},
            {METRIC_GAUGE, "lictor.gossip.failed", "Members that failed.", serf_now.failed},
            {METRIC_GAUGE, "lictor.gossip.left", "Members that left.", serf_now.left},
            {METRIC_GAUGE, "lictor.gossip.health_score",
             "How much this node doubts its own network; 0 is healthy.", serf_now.health_score},
            {METRIC_GAUGE, "lictor.gossip.queued", "Messages waiting to be gossiped.",
             serf_now.intent_queue + serf_now.event_queue + serf_now.query_queue},
            {METRIC_COUNTER, "lictor.gossip.packets_in", "Packets received.", sockets.packets_in},
            {METRIC_COUNTER, "lictor.gossip.packets_out", "Packets sent.", sockets.packets_out},
            {METRIC_COUNTER, "lictor.gossip.bytes_in", "Bytes received.", sockets.bytes_in},
            {METRIC_COUNTER, "lictor.gossip.bytes_out", "Bytes sent.", sockets.bytes_out},
            {METRIC_COUNTER, "lictor.gossip.streams_in", "TCP connections accepted for gossip.",
             sockets.streams_in},
            {METRIC_COUNTER, "lictor.gossip.streams_out", "TCP connections opened for gossip.",
             sockets.streams_out},
            {METRIC_COUNTER, "lictor.gossip.refused_encryption",
             "Messages refused for their encryption.", sockets.refused_encryption},
            {METRIC_COUNTER, "lictor.gossip.refused_damaged", "Messages refused as damaged.",
             sockets.refused_damaged},
            {METRIC_COUNTER, "lictor.gossip.refused_streams", "Streams refused for their number.",
             sockets.refused_streams},
            {METRIC_GAUGE, "consul.memberlist.health.score", "As lictor.gossip.health_score.",
             serf_now.health_score},
            {METRIC_GAUGE, "consul.memberlist.queue.broadcasts",
             "Messages about nodes to be gossiped.", serf_now.swim_queue},
            {METRIC_GAUGE, "consul.memberlist.size.local", "Bytes of the last member list sent.",
             sockets.state_bytes_out},
            {METRIC_GAUGE, "consul.memberlist.size.remote",
             "Bytes of the last member list received.", sockets.state_bytes_in},
            {METRIC_COUNTER, "consul.memberlist.tcp.accept", "TCP connections accepted for gossip.",
             sockets.streams_in},
            {METRIC_COUNTER, "consul.memberlist.tcp.connect", "TCP connections opened for gossip.",
             sockets.streams_out},
            {METRIC_GAUGE, "consul.serf.queue.Intent", "Joins and leaves to be gossiped.",
             serf_now.intent_queue},
            {METRIC_GAUGE, "consul.serf.queue.Event", "Events to be gossiped.",
             serf_now.event_queue},
            {METRIC_GAUGE, "consul.serf.queue.Query", "Queries to be gossiped.",
             serf_now.query_queue},
        };

        add_metrics(list, figures, ARRAY_LEN(figures), network);
}

static void add_consul_calls(struct metric_list *list, const struct agent *agent)
{
        struct consul_rpc_counters calls;

        consul_rpc_counters(server_rpc(agent->server), &calls);
        const struct figure figures[] = {
            {METRIC_COUNTER, "consul.rpc.accept_conn", "Connections accepted for Consul's RPC.",
             calls.connections},
            {METRIC_COUNTER, "consul.rpc.request", "Calls received by Consul's RPC.", calls.calls},
            {METRIC_COUNTER, "consul.rpc.request_error",
             "Connections and streams ended for what they sent.", calls.broken},
            {METRIC_COUNTER, "lictor.rpc.refused",
             "Connections for Consul's RPC refused over a limit.", calls.refused},
            {METRIC_COUNTER, "lictor.rpc.failed", "Calls of Consul's RPC answered with an error.",
             calls.failed},
            {METRIC_GAUGE, "lictor.rpc.connections", "Open connections of Consul's RPC.",
             calls.connections_open},
            {METRIC_GAUGE, "lictor.rpc.waiting", "Calls of Consul's RPC not answered yet.",
             calls.calls_open},
        };

        add_metrics(list, figures, ARRAY_LEN(figures), NULL);
}

static void add_subscriptions(struct metric_list *list, const struct agent *agent)
{
        struct consul_service_stats stats;

        consul_service_stats(agent->consul, &stats);
        const struct figure figures[] = {
            {METRIC_GAUGE, "lictor.grpc.connections", "Connections with gRPC open.",
             stats.grpc.connections_open},
            {METRIC_COUNTER, "lictor.grpc.refused", "gRPC connections refused over a limit.",
             stats.grpc.refused},
            {METRIC_COUNTER, "lictor.grpc.broken",
             "Connections ended for what they sent, or for not reading.", stats.grpc.broken},
            {METRIC_GAUGE, "lictor.subscriptions.open", "Subscriptions to services.",
             stats.subscriptions.subscribers},
            {METRIC_COUNTER, "lictor.subscriptions.snapshots", "Snapshots sent to subscribers.",
             stats.subscriptions.snapshots},
            {METRIC_COUNTER, "lictor.subscriptions.resumed",
             "Subscriptions resumed without a snapshot.", stats.subscriptions.resumed},
            {METRIC_COUNTER, "lictor.subscriptions.events", "Changes sent to subscribers.",
             stats.subscriptions.events},
            {METRIC_COUNTER, "lictor.subscriptions.aborted", "Subscribers told to begin anew.",
             stats.subscriptions.aborted},
        };

        add_metrics(list, figures, ARRAY_LEN(figures), NULL);
        metric_label(metric_add(list, METRIC_GAUGE, "consul.grpc.server.connections",
                                "Connections with gRPC open.", stats.grpc.connections_open),
                     "server_type", "internal");
}

static void add_server_port(struct metric_list *list, const struct agent *agent)
{
        struct demux_counters port;
        struct api_relay_server_stats served;

        demux_counters(server_demux(agent->server), &port);
        api_relay_server_stats(agent->serving, &served);
        const struct figure figures[] = {
            {METRIC_COUNTER, "lictor.server_port.accepted", "Connections to the server port.",
             port.accepted},
            {METRIC_COUNTER, "lictor.server_port.refused",
             "Connections that spoke no protocol, none in time, or were too many.",
             port.unknown + port.untrusted + port.silent + port.too_many},
            {METRIC_GAUGE, "lictor.server_port.callers", "Agents connected for calls.",
             served.calls.connections},
            {METRIC_COUNTER, "lictor.server_port.calls", "Calls of other agents.",
             served.calls.calls},
            {METRIC_COUNTER, "lictor.server_port.calls_refused",
             "Agents' connections closed for a limit or a protocol error.", served.calls.refused},
            {METRIC_GAUGE, "lictor.feed.followers", "Agents that follow the catalog here.",
             served.feed.followers},
            {METRIC_COUNTER, "lictor.feed.snapshots", "Copies of the catalog sent to agents.",
             served.feed.snapshots},
            {METRIC_COUNTER, "lictor.feed.encodings", "Snapshots encoded; followers share them.",
             served.feed.encodings},
            {METRIC_COUNTER, "lictor.feed.questions",
             "Questions of followers whether their copy is up to date.", served.feed.questions},
            {METRIC_COUNTER, "lictor.feed.changes", "Changes of the catalog sent to agents.",
             served.feed.deltas},
            {METRIC_COUNTER, "lictor.feed.dropped",
             "Agents cut off for not keeping up with the catalog.", served.feed.dropped},
        };

        add_metrics(list, figures, ARRAY_LEN(figures), NULL);
}

static void add_datacenters(struct metric_list *list, const struct agent *agent)
{
        struct datacenter_state states[16];
        size_t count = datacenters_states(agent->datacenters, states, ARRAY_LEN(states));

        for (size_t i = 0; i < count && i < ARRAY_LEN(states); i++) {
                metric_label(metric_add(list, METRIC_GAUGE, "lictor.datacenter.answered",
                                        "1 when the workers answer another datacenter's names.",
                                        states[i].answered),
                             "datacenter", states[i].name);
                metric_label(metric_add(list, METRIC_GAUGE, "lictor.datacenter.entries",
                                        "Names of another datacenter that is in use.",
                                        states[i].entries),
                             "datacenter", states[i].name);
                if (states[i].age_ms != UINT64_MAX)
                        metric_label(
                            metric_add(list, METRIC_GAUGE, "lictor.datacenter.age_milliseconds",
                                       "How old what is known of another datacenter may be.",
                                       states[i].age_ms),
                            "datacenter", states[i].name);
        }
}

void metrics_add_cluster(struct metric_list *list, const struct agent *agent)
{
        if (agent->members != NULL) {
                add_pool(list, agent->members, MEMBER_LAN, "lan");
                add_pool(list, agent->members, MEMBER_WAN, "wan");
        }
        add_datacenters(list, agent);
        if (agent->feed_client != NULL || agent->follow != NULL)
                add_follower(list, agent);
        if (agent->server != NULL && agent->serving != NULL)
                add_server_port(list, agent);
        if (agent->server != NULL)
                add_consul_calls(list, agent);
        if (agent->consul != NULL)
                add_subscriptions(list, agent);
}
