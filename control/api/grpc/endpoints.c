#include <assert.h>

#include "control/api/grpc/services.h"
#include "lictor/bytes.h"

#define CONSUL    "/hashicorp.consul."
#define DATAPLANE CONSUL "dataplane.DataplaneService/"
#define PEERING   CONSUL "internal.peering.PeeringService/"

static const struct grpc_endpoint endpoints[] = {
    {CONSUL "dns.DNSService/Query", grpc_dns_query, ALL_AGENTS, ANYONE},

    {CONSUL "serverdiscovery.ServerDiscoveryService/WatchServers", grpc_watch_servers, SERVERS,
     ANY_TOKEN},
    {DATAPLANE "GetSupportedDataplaneFeatures", grpc_dataplane_features, SERVERS, ANY_TOKEN},
    {DATAPLANE "GetEnvoyBootstrapParams", grpc_refuse_envoy, SERVERS, ANYONE},
    {CONSUL "connectca.ConnectCAService/WatchRoots", grpc_watch_roots, SERVERS, ANY_TOKEN},
    {CONSUL "connectca.ConnectCAService/Sign", grpc_sign, SERVERS, BY_HANDLER},
    {CONSUL "acl.ACLService/Login", grpc_login, SERVERS, ANYONE},
    {CONSUL "acl.ACLService/Logout", grpc_logout, SERVERS, ANYONE},

    {CONSUL "internal.operator.OperatorService/TransferLeader", grpc_transfer_leader, SERVER_PORT,
     OPERATOR_WRITE},
    {PEERING "PeeringList", grpc_no_peerings, SERVER_PORT, PEERING_READ},
    {PEERING "PeeringRead", grpc_no_peerings, SERVER_PORT, PEERING_READ},
    {PEERING "PeeringDelete", grpc_no_peerings, SERVER_PORT, PEERING_WRITE},
    {PEERING "TrustBundleListByService", grpc_no_peerings, SERVER_PORT, BY_HANDLER},
    {PEERING "TrustBundleRead", grpc_no_peerings, SERVER_PORT, BY_HANDLER},
    {PEERING "GenerateToken", grpc_refuse_peering, SERVER_PORT, PEERING_WRITE},
    {PEERING "Establish", grpc_refuse_peering, SERVER_PORT, PEERING_WRITE},
    {PEERING "PeeringWrite", grpc_refuse_peering, SERVER_PORT, PEERING_WRITE},
};

static_assert(ARRAY_LEN(endpoints) < GRPC_SERVICES_MAX, "the caller adds one of its own");

void grpc_services_init(struct grpc_services *services, struct agent *agent, bool server_port)
{
        services->count = 0;
        for (size_t i = 0; i < ARRAY_LEN(endpoints); i++) {
                const struct grpc_endpoint *endpoint = &endpoints[i];
                struct grpc_binding *binding = &services->bindings[services->count];

                if ((endpoint->place == SERVER_PORT) != server_port ||
                    (endpoint->place == SERVERS && !agent->config->server))
                        continue;
                *binding = (struct grpc_binding){agent, endpoint};
                services->methods[services->count++] =
                    (struct grpc_method){endpoint->path, grpc_job_serve, binding};
        }
}
