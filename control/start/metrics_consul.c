#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/agent.h"
#include "control/agent/tokens/figures.h"
#include "control/api/api.h"
#include "control/api/cache.h"
#include "control/api/consul/service.h"
#include "control/cluster/server/server.h"
#include "control/gossip/member/members.h"
#include "control/start/metrics_internal.h"
#include "control/state/mesh/entries/entry.h"
#include "control/state/query/census.h"
#include "lictor/bytes.h"
#include "lictor/version.h"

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
        for (size_t i = 0; i < entry_kind_count; i++) {
                struct store_iter it;
                uint64_t count = 0;

                store_documents(agent->store, entry_kinds[i]->name, &it);
                while (store_next_document(&it) != NULL)
                        count++;
                add_twice(list, agent, TWICE("state.config_entries"), "Config entries.", count,
                          entry_kinds[i]->name);
        }
}

static void add_state(struct metric_list *list, const struct agent *agent)
{
        const struct store *store = agent->store;
        json_t *usage = census_usage(store), *count;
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
            {TWICE("state.kv_entries"), "Keys.", store_count(store, STORE_KV)},
            {TWICE("state.peerings"), "Peerings, of which there are none.", 0},
        };
        const char *kind;

        for (size_t i = 0; i < ARRAY_LEN(figures); i++)
                add_twice(list, agent, figures[i].name, figures[i].help, figures[i].value, NULL);
        json_object_foreach(json_object_get(usage, "ConnectServiceInstances"), kind, count)
        {
                add_twice(list, agent, TWICE("state.connect_instances"),
                          "Instances of the service mesh.", (uint64_t)json_integer_value(count),
                          kind);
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

static struct metric *add_times(struct metric_list *list, const char *name, const char *help,
                                uint64_t count, double sum_ms, double max_ms)
{
        struct metric *metric = metric_add(list, METRIC_SAMPLE, name, help, 0);

        metric->count = count;
        metric->value = sum_ms;
        metric->max = max_ms;
        return metric;
}

static void add_changes(struct metric_list *list, const struct server *server)
{
        static const struct {
                enum command_type type;
                const char *name, *help;
        } figures[] = {
            {COMMAND_REGISTER, "consul.catalog.register", "Milliseconds to register."},
            {COMMAND_DEREGISTER, "consul.catalog.deregister", "Milliseconds to deregister."},
            {COMMAND_KV, "consul.kvs.apply", "Milliseconds to change a key."},
            {COMMAND_TXN, "consul.txn.apply", "Milliseconds to apply a transaction."},
            {COMMAND_SESSION_CREATE, "consul.session.apply", "Milliseconds to create a session."},
            {COMMAND_QUERY_SET, "consul.prepared-query.apply", "Milliseconds to write a query."},
        };

        for (size_t i = 0; i < ARRAY_LEN(figures); i++) {
                struct raft_latency latency;

                server_apply_latency(server, figures[i].type, &latency);
                add_times(list, figures[i].name, figures[i].help, latency.count,
                          (double)latency.sum_us / 1000, (double)latency.max_us / 1000);
        }
}

// The workers count cycles, not the time of each question: its share of the time since the start is
// what their share of cycles was.
static void add_dns(struct metric_list *list, const struct agent *agent)
{
        struct runtime_worker_info *workers = calloc(RUNTIME_WORKER_MAX, sizeof(*workers));
        double uptime_ms = (double)(uv_now(&agent->loop) - agent->start_ms), busy_ms = 0;
        uint64_t answered = 0;
        unsigned count;

        if (workers == NULL) {
                list->status = -ENOMEM;
                return;
        }
        count = runtime_counters_read(agent->runtime, workers, RUNTIME_WORKER_MAX);
        for (unsigned i = 0; i < count; i++) {
                const struct runtime_counters *c = &workers[i].counters;

                answered += c->answered;
                if (c->total_cycles > 0)
                        busy_ms += uptime_ms * (double)c->busy_cycles / (double)c->total_cycles;
        }
        free(workers);
        metric_label(add_times(list, "consul.dns.domain_query", "Milliseconds to answer by DNS.",
                               answered, busy_ms, answered > 0 ? busy_ms / (double)answered : 0),
                     "node", agent->config->node_name);
}

// "/v1/kv/" is "v1_kv_".
static void label_path(struct metric *metric, const char *path)
{
        char text[sizeof(metric->labels[0].value)];

        snprintf(text, sizeof(text), "%s", *path == '/' ? path + 1 : path);
        for (char *c = text; *c != '\0'; c++) {
                if (*c == '/')
                        *c = '_';
        }
        metric_label(metric, "path", text);
}

static void add_requests(struct metric_list *list, const struct api *api)
{
        struct api_request_time time;
        size_t cursor = 0;

        while (api_next_request_time(api, &cursor, &time)) {
                struct metric *metric =
                    add_times(list, "consul.api.http", "Milliseconds to answer by HTTP.",
                              time.count, time.sum_ms, time.max_ms);

                metric_label(metric, "method", time.method);
                label_path(metric, time.path);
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
                struct metric *metric = add_times(list, "consul.rpc.server.call",
                                                  "Milliseconds to answer a call of Consul's RPC.",
                                                  time.count, time.sum_ms, time.max_ms);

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
        }
        if (agent->runtime != NULL)
                add_dns(list, agent);
        if (agent->api != NULL) {
                add_requests(list, agent->api);
                api_cache_report(agent->api, add_copy, list);
        }
        if (agent->consul != NULL)
                add_calls(list, agent->consul);
        tokens_report(agent->tokens, add_copy, list);
        add_version(list);
        metrics_add_host(list, agent);
}
