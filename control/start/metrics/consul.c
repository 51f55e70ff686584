#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/metrics.h"
#include "control/agent/agent.h"
#include "control/agent/connect/ca_tasks.h"
#include "control/api/api.h"
#include "control/api/consul_rpc/service.h"
#include "control/api/request/cache.h"
#include "control/api/request/request_log.h"
#include "control/api/request/service_counts.h"
#include "control/cluster/ca/ca_state.h"
#include "control/cluster/server/raft_log.h"
#include "control/cluster/server/reconcile.h"
#include "control/cluster/server/server.h"
#include "control/dns/dns_tcp.h"
#include "control/gossip/member/members.h"
#include "control/start/metrics/metric_list.h"
#include "control/start/metrics/telemetry/telemetry.h"
#include "control/state/mesh/entries/entry.h"
#include "control/state/query/usage.h"
#include "lictor/bytes.h"
#include "lictor/version.h"
#include "raft/node/round_trips.h"

// Figures under the names that dashboards made for Consul ask for. Those with a name of Lictor's
// have both.

// Consul 1.16 sends these gauges twice, also with "consul." doubled.
#define TWICE(name) "consul.consul." name

static void add_twice(struct metric_list *list, const struct agent *agent, const char *doubled,
                      const char *help, uint64_t value, const char *kind)
{
        const char *const names[] = {doubled, doubled + strlen("consul.")};

        for (size_t i = 0; i < ARRAY_LEN(names); i++) {
                struct metric *metric = metric_add(list, METRIC_GAUGE, names[i], help, value);

                metric_label(metric, "datacenter", agent->config->datacenter);
                if (kind != NULL)
                        metric_label(metric, "kind", kind);
        }
}

static void add_entries(struct metric_list *list, const struct agent *agent)
{
        for (size_t i = 0; i < entry_kind_count; i++)
                add_twice(list, agent, TWICE("state.config_entries"), "Config entries, by kind.",
                          usage_count_documents(agent->usage, entry_kinds[i]->name),
                          entry_kinds[i]->name);
}

static void add_state(struct metric_list *list, const struct agent *agent)
{
        const struct store *store = agent->store;
        json_t *usage = usage_count(agent->usage), *count;
        const struct {
                const char *name, *help;
                uint64_t value;
        } figures[] = {
            {TWICE("state.nodes"), "Nodes registered.", store_count(store, STORE_NODES)},
            {TWICE("state.services"), "Names of services registered.",
             store_service_name_count(store)},
            {TWICE("state.service_instances"), "Service instances registered.",
             store_count(store, STORE_SERVICES)},
            {TWICE("state.billable_service_instances"), "Instances of ordinary services.",
             (uint64_t)json_integer_value(json_object_get(usage, "BillableServiceInstances"))},
            {TWICE("state.kv_entries"), "Keys in the key/value store.",
             store_count(store, STORE_KV)},
            {TWICE("state.peerings"), "Peerings, of which there are none.", 0},
        };
        const char *kind;

        for (size_t i = 0; i < ARRAY_LEN(figures); i++)
                add_twice(list, agent, figures[i].name, figures[i].help, figures[i].value, NULL);
        json_object_foreach(json_object_get(usage, "ConnectServiceInstances"), kind, count)
        {
                add_twice(list, agent, TWICE("state.connect_instances"),
                          "Instances of the service mesh, by kind.",
                          (uint64_t)json_integer_value(count), kind);
        }
        json_decref(usage);
        add_entries(list, agent);
}

static void add_members(struct metric_list *list, const struct agent *agent)
{
        const struct serf *serf = members_serf(agent->members, MEMBER_LAN);
        uint64_t servers = 0, clients = 0;

        for (size_t i = 0; serf != NULL && i < serf_member_count(serf); i++) {
                const struct serf_member *member = serf_member_at(serf, i);
                struct member_info info;

                if (member->status != SERF_ALIVE)
                        continue;
                member_tags_get(member->meta, &info);
                servers += info.role == MEMBER_SERVER;
                clients += info.role == MEMBER_CLIENT;
        }
        add_twice(list, agent, TWICE("members.servers"), "Servers alive in this datacenter.",
                  servers, NULL);
        add_twice(list, agent, TWICE("members.clients"), "Clients alive in this datacenter.",
                  clients, NULL);
}

static void add_autopilot(struct metric_list *list, const struct server *server)
{
        unsigned failure_tolerance;
        bool healthy;

        if (!server_health(server, &healthy, &failure_tolerance))
                return;
        metric_add(list, METRIC_GAUGE, "consul.autopilot.healthy",
                   "1 when all servers are healthy.", healthy);
        metric_add(list, METRIC_GAUGE, "consul.autopilot.failure_tolerance",
                   "Servers that may fail before the cluster stops.", failure_tolerance);
}

#define CHANGE(type, what, proposed, applying)                                                     \
        type, proposed, "Milliseconds from proposing " what " to having applied it.", applying,    \
            "Milliseconds that the state machine takes for " what "."

static void add_changes(struct metric_list *list, const struct server *server)
{
        static const struct {
                enum command_type type;
                const char *proposed, *proposed_help, *applying, *applying_help;
        } names[] = {
            {CHANGE(COMMAND_REGISTER, "a registration", "consul.catalog.register",
                    "consul.fsm.register")},
            {CHANGE(COMMAND_DEREGISTER, "a deregistration", "consul.catalog.deregister",
                    "consul.fsm.deregister")},
            {CHANGE(COMMAND_KV, "a change of keys", "consul.kvs.apply", "consul.fsm.kvs")},
            {CHANGE(COMMAND_TXN, "a transaction", "consul.txn.apply", "consul.fsm.txn")},
            {CHANGE(COMMAND_SESSION_CREATE, "a new session", "consul.session.apply",
                    "consul.fsm.session")},
            {CHANGE(COMMAND_QUERY_SET, "a prepared query", "consul.prepared-query.apply",
                    "consul.fsm.prepared-query")},
        };

        for (size_t i = 0; i < ARRAY_LEN(names); i++) {
                const struct command_times *times = server_command_times(server, names[i].type);

                metric_add_summary(list, names[i].proposed, names[i].proposed_help,
                                   &times->proposed);
                metric_add_summary(list, names[i].applying, names[i].applying_help,
                                   &times->applying);
        }
}

static void add_replication(struct metric_list *list, const struct raft_node *node)
{
        const struct raft_configuration *servers = raft_node_configuration(node);

        for (unsigned i = 0; i < servers->server_count; i++) {
                const struct round_trips *trips =
                    raft_node_round_trips(node, servers->servers[i].id);
                const char *id = servers->servers[i].node_id;

                if (trips == NULL)
                        continue;
                metric_label(
                    metric_add_summary(list, "consul.raft.replication.heartbeat",
                                       "Milliseconds until a follower answers a heartbeat.",
                                       &trips->heartbeat.times),
                    "peer_id", id);
                metric_label(metric_add_summary(list, "consul.raft.replication.appendEntries.rpc",
                                                "Milliseconds until a follower has stored entries.",
                                                &trips->append.times),
                             "peer_id", id);
                metric_label(metric_add_summary(list, "consul.raft.replication.installSnapshot",
                                                "Milliseconds until a follower has a snapshot.",
                                                &trips->snapshot.times),
                             "peer_id", id);
                metric_label(metric_add(list, METRIC_COUNTER,
                                        "consul.raft.replication.appendEntries.logs",
                                        "Entries sent to a follower.", trips->entries_sent),
                             "peer_id", id);
        }
}

static void add_expiry(struct metric_list *list, const char *name, const char *help,
                       const char *certificate)
{
        struct pki_facts facts;

        if (pki_inspect(certificate, &facts))
                metric_add(list, METRIC_GAUGE, name, help, 0)->value =
                    (double)(facts.not_after_s - time(NULL));
}

static void add_leader(struct metric_list *list, const struct agent *agent)
{
        const struct summary *reconcile = server_reconcile_times(agent->server);
        json_t *authority = server_leads(agent->server) ? agent_ca_load(agent->store) : NULL;

        if (reconcile != NULL)
                metric_add_summary(list, "consul.leader.reconcile",
                                   "Milliseconds to compare the catalog with the members.",
                                   reconcile);
        if (authority == NULL)
                return;
        add_expiry(list, "consul.mesh.active-root-ca.expiry",
                   "Seconds left to the mesh's active root.",
                   json_text(ca_active_root(authority), "RootCert"));
        add_expiry(list, "consul.mesh.active-signing-ca.expiry",
                   "Seconds left to the certificate that signs leaves.",
                   json_text(authority, "SigningCert"));
        json_decref(authority);
}

static void add_queries(struct metric_list *list, const struct api_query_counts *counts)
{
        metric_add(list, METRIC_COUNTER, "consul.rpc.query", "Reads of the state.", counts->begun);
        metric_add(list, METRIC_GAUGE, "consul.rpc.queries_blocking",
                   "Reads that wait for a change.", counts->blocking);
}

int metrics_dns_work(const struct agent *agent, struct dns_work *out)
{
        struct runtime_worker_info *workers = malloc(RUNTIME_WORKER_MAX * sizeof(*workers));
        unsigned count;

        if (workers == NULL)
                return -ENOMEM;
        *out = (struct dns_work){0};
        count = runtime_counters_read(agent->runtime, workers, RUNTIME_WORKER_MAX);
        for (unsigned i = 0; i < count; i++) {
                out->answered += workers[i].counters.answered;
                out->busy_cycles += workers[i].counters.busy_cycles;
        }
        out->cycles = count > 0 ? workers[0].counters.total_cycles : 0;
        out->at_ns = uv_hrtime();
        free(workers);
        return 0;
}

static void add_dns(struct metric_list *list, const struct agent *agent)
{
        const struct telemetry_metrics *sampled = telemetry_metrics(agent);
        struct dns_tcp_stats tcp = {0};
        struct metric *metric;
        struct dns_work work;

        if (metrics_dns_work(agent, &work) < 0) {
                list->status = -ENOMEM;
                return;
        }
        if (agent->dns_tcp != NULL)
                dns_tcp_stats(agent->dns_tcp, &tcp);
        metric = metric_add_summary(list, "consul.dns.domain_query",
                                    "Milliseconds to answer by DNS.", &sampled->dns_answer);
        metric->count = work.answered + tcp.answered;
        metric->value = sampled->dns_busy_ms;
        metric_label(metric, "node", agent->config->node_name);
}

// "/v1/kv/" is "v1_kv_" as a label, and "v1.kv._" in a name.
static void add_request(struct metric_list *list, const struct api_request_time *time, bool in_name)
{
        struct metric *metric =
            in_name ? metric_add_summary(list, "consul.http",
                                         "As consul.api.http, with method and path in the name.",
                                         time->summary)
                    : metric_add_summary(list, "consul.api.http",
                                         "Milliseconds to answer by HTTP, by method and path.",
                                         time->summary);
        char path[sizeof(metric->labels[0].value)];

        snprintf(path, sizeof(path), "%s%s", time->path + (*time->path == '/'),
                 in_name && time->path[strlen(time->path) - 1] == '/' ? "_" : "");
        for (char *c = path; *c != '\0'; c++) {
                if (*c == '/')
                        *c = in_name ? '.' : '_';
        }
        metric->has_labels_in_name = in_name;
        metric_label(metric, "method", time->method);
        metric_label(metric, "path", path);
}

#define COUNTED(path, name) path, "consul.client.api." name, "Requests for " path ", by node."

static void add_catalog_request(struct metric_list *list, const struct api_request_time *time,
                                const char *node)
{
        static const struct {
                const char *path, *name, *help;
        } counted[] = {
            {COUNTED("/v1/catalog/register", "catalog_register")},
            {COUNTED("/v1/catalog/deregister", "catalog_deregister")},
            {COUNTED("/v1/catalog/datacenters", "catalog_datacenters")},
            {COUNTED("/v1/catalog/nodes", "catalog_nodes")},
            {COUNTED("/v1/catalog/services", "catalog_services")},
            {COUNTED("/v1/catalog/service/", "catalog_service_nodes")},
            {COUNTED("/v1/catalog/node/", "catalog_node_services")},
        };

        for (size_t i = 0; i < ARRAY_LEN(counted); i++)
                if (strcmp(counted[i].path, time->path) == 0 &&
                    strcmp(time->method, strstr(time->path, "register") != NULL ? "PUT" : "GET") ==
                        0)
                        metric_label(metric_add(list, METRIC_COUNTER, counted[i].name,
                                                counted[i].help, time->summary->count),
                                     "node", node);
}

static void add_requests(struct metric_list *list, const struct agent *agent)
{
        const json_t *telemetry = json_object_get(agent->config->merged, "telemetry");
        struct api_request_time time;
        size_t cursor = 0;

        while (api_next_request_time(agent->api, &cursor, &time)) {
                add_request(list, &time, false);
                if (json_is_false(json_object_get(telemetry, "disable_compat_1.9")))
                        add_request(list, &time, true);
                add_catalog_request(list, &time, agent->config->node_name);
        }
}

static void label_flag(struct metric *metric, const char *name, bool value)
{
        metric_label(metric, name, value ? "true" : "false");
}

static void label_call(struct metric *metric, const struct consul_call_labels *call)
{
        metric_label(metric, "method", call->method);
        label_flag(metric, "errored", call->errored);
        metric_label(metric, "request_type",
                     call->reads    ? "read"
                     : call->writes ? "write"
                                    : "unreported");
        metric_label(metric, "rpc_type", "net/rpc");
        label_flag(metric, "leader", call->leader);
        if (call->reads) {
                label_flag(metric, "allow_stale", call->stale);
                label_flag(metric, "blocking", call->blocking);
        }
        if (*call->datacenter != '\0') {
                metric_label(metric, "target_datacenter", call->datacenter);
                metric_label(metric, "locality", call->forwarded ? "forwarded" : "local");
        }
}

static void add_calls(struct metric_list *list, const struct consul_service *service)
{
        struct consul_call_time time;
        size_t cursor = 0;

        while (consul_service_next_time(service, &cursor, &time)) {
                struct metric *metric = metric_add_summary(
                    list, "consul.rpc.server.call",
                    "Milliseconds to answer a call of Consul's RPC, by method and outcome.",
                    &time.summary);

                label_call(metric, &time.labels);
        }
}

static void add_version(struct metric_list *list)
{
        struct metric *version =
            metric_add(list, METRIC_GAUGE, "consul.version",
                       "1; its label is the version of Consul that this agent is like.", 1);
        metric_label(version, "version", LICTOR_CONSUL_API_VERSION);
        metric_label(version, "pre_release", "");
}

static void add_copy(void *list, const struct metric *metric)
{
        *metric_add(list, metric->kind, metric->name, metric->help, 0) = *metric;
}

void metrics_add_consul(struct metric_list *list, const struct agent *agent)
{
        if (agent->server != NULL && agent->store != NULL)
                add_state(list, agent);
        if (agent->server != NULL && agent->members != NULL)
                add_members(list, agent);
        if (agent->server != NULL) {
                add_autopilot(list, agent->server);
                add_changes(list, agent->server);
                add_replication(list, server_raft_node(agent->server));
                metric_add_summary(list, "consul.raft.leader.lastContact",
                                   "Milliseconds by which a follower's answer is overdue.",
                                   &telemetry_metrics(agent)->feed_client_contact);
        }
        if (agent->server != NULL && agent->api != NULL)
                add_queries(list, api_query_counts(agent->api));
        if (agent->server != NULL && agent->store != NULL)
                add_leader(list, agent);
        if (agent->runtime != NULL)
                add_dns(list, agent);
        if (agent->api != NULL) {
                add_requests(list, agent);
                api_cache_report(agent->api, add_copy, list);
                service_counts_report(api_query_counts(agent->api)->services, add_copy, list);
        }
        if (agent->consul != NULL)
                add_calls(list, agent->consul);
        acl_resolver_report(agent->acl_resolver, add_copy, list);
        add_version(list);
        metrics_add_host(list, agent);
}
