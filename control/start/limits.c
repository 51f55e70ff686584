#include <string.h>

#include <limits.h>

#include "control/agent/acl/caller.h"
#include "control/agent/limits/request_limits.h"
#include "control/agent/rpc_client.h"
#include "control/api/api.h"
#include "control/api/consul_rpc/service.h"
#include "control/api/grpc/grpc_api.h"
#include "control/api/relay/serve.h"
#include "control/cluster/server/server.h"
#include "control/start/metrics/metric_list.h"
#include "control/start/start_internal.h"
#include "control/state/acl/methods/model.h"
#include "control/wire/consul_rpc/server.h"
#include "control/wire/server_port/demux.h"
#include "lictor/bytes.h"

// A token that only another datacenter can vouch for counts as none until it has been resolved.
static bool lacks_token(const struct agent *agent, const char *secret)
{
        const struct error *error;

        return acl_enforced(agent) &&
               (*secret == '\0' || strcmp(secret, ACL_ANONYMOUS_SECRET) == 0 ||
                acl_resolve(agent->acl_resolver, secret, &error) == NULL);
}

static void limit_server_port(const struct agent *agent)
{
        const struct config_cluster *cluster = &agent->config->cluster;
        const unsigned per_source_max =
            cluster->rpc_max_conns_per_client > 0 ? cluster->rpc_max_conns_per_client : UINT_MAX;

        demux_set_timeout(server_demux(agent->server), cluster->rpc_handshake_timeout_ms);
        consul_rpc_set_source_max(server_rpc(agent->server), per_source_max);
        consul_service_set_source_max(agent->consul, per_source_max);
        api_relay_server_set_source_max(agent->serving, cluster->relay_max_conns_per_client);
}

int agent_set_limits(struct agent *agent, char *error, size_t error_size)
{
        // A reload during the start: the start will come here with the new settings.
        if (agent->api == NULL)
                return 0;
        api_set_limits(agent->api);
        grpc_ports_set_limits(agent->grpc_ports);
        if (agent->server != NULL)
                limit_server_port(agent);
        else if (agent->relay != NULL && agent->consul_servers != NULL)
                rpc_client_set_limit(agent);
        return request_limits_configure(agent, lacks_token, error, error_size);
}

void metrics_add_limits(struct metric_list *list, const struct agent *agent)
{
        const bool enforces = agent->config->request_limits.mode == CONFIG_LIMITS_ENFORCING;

        for (size_t i = 0; agent->limiter != NULL && i < ARRAY_LEN(agent->limiter->limits); i++) {
                struct metric *metric = metric_add(
                    list, METRIC_COUNTER, "consul.rpc.rate_limit.exceeded",
                    "Requests over a rate of limits.request_limits, by limit_type and mode.",
                    agent->limiter->limits[i].exceeded);

                metric_label(metric, "limit_type", agent->limiter->limits[i].name);
                metric_label(metric, "mode", enforces ? "enforcing" : "permissive");
        }
}
