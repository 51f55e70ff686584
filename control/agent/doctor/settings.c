// Facts from the settings and from a running agent.

#include <arpa/inet.h>
#include <netdb.h>
#include <stdlib.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/agent.h"
#include "control/agent/doctor/doctor_internal.h"
#include "control/agent/rpc_client.h"
#include "control/base/json/json_text.h"
#include "control/cluster/feed/feed_client.h"
#include "control/cluster/server/server.h"
#include "control/config/settings.h"
#include "control/gossip/member/members.h"
#include "dataplane/port/kernel/hugepages.h"

unsigned doctor_split_address(const struct sockaddr_storage *address, char host[INET6_ADDRSTRLEN])
{
        char port[8] = "";

        *host = '\0';
        (void)getnameinfo((const struct sockaddr *)address, sizeof(*address), host,
                          INET6_ADDRSTRLEN, port, sizeof(port), NI_NUMERICHOST | NI_NUMERICSERV);
        return (unsigned)strtoul(port, NULL, 10);
}

bool doctor_listens_on(const char *own, const char *host)
{
        if (strcmp(own, "0.0.0.0") == 0 || strcmp(own, "::") == 0)
                return strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0;
        return strcmp(own, host) == 0;
}

static void add_listeners(struct doctor_facts *facts, const char *name,
                          const struct config_listen *listen, bool has_udp)
{
        for (size_t i = 0; i < listen->count && facts->listener_count < DOCTOR_LISTENERS_MAX; i++) {
                if (listen->addresses[i].ss_family != AF_UNIX)
                        facts->listeners[facts->listener_count++] =
                            (struct doctor_listener){.name = name,
                                                     .address = listen->addresses[i],
                                                     .has_tcp = strcmp(name, "beat") != 0,
                                                     .has_udp = has_udp};
        }
}

static void add_listener(struct doctor_facts *facts, const char *name, const char *host, int port,
                         bool has_udp)
{
        struct config_listen listen = {.count = 1};

        if (port > 0 && (uv_ip4_addr(host, port, (struct sockaddr_in *)listen.addresses) == 0 ||
                         uv_ip6_addr(host, port, (struct sockaddr_in6 *)listen.addresses) == 0))
                add_listeners(facts, name, &listen, has_udp);
}

static void add_ports(struct doctor_facts *facts, const struct config *config)
{
        char host[INET6_ADDRSTRLEN];

        add_listeners(facts, "dns", &config->dns_listen, true);
        add_listeners(facts, "http", &config->http_listen, false);
        add_listeners(facts, "https", &config->https_listen, false);
        add_listeners(facts, "grpc", &config->grpc_listen, false);
        add_listeners(facts, "grpc_tls", &config->grpc_tls_listen, false);
        add_listeners(facts, "health", &config->health_listen, false);
        for (size_t i = 0; i < config->beat_listen.count; i++) {
                doctor_split_address(&config->beat_listen.addresses[i], host);
                add_listener(facts, "beat", host, config->ports.beat, true);
        }
        if (config->follow.url != NULL && *config->follow.url != '\0')
                return;
        add_listener(facts, "serf_lan", config->gossip.lan.bind, config->ports.serf_lan, true);
        if (config->server) {
                add_listener(facts, "serf_wan", config->gossip.wan.bind, config->ports.serf_wan,
                             true);
                add_listener(facts, "server", config->bind_address, config->ports.server, false);
        }
}

// Numeric addresses, templates and cloud discovery are no names.
static void add_host(struct doctor_facts *facts, const char *target)
{
        struct in_addr number;
        char *name;

        if (facts->host_count == DOCTOR_HOSTS_MAX || *target == '\0' ||
            strpbrk(target, "[{=/") != NULL || strchr(target, ':') != strrchr(target, ':'))
                return;
        name = facts->hosts[facts->host_count].name;
        snprintf(name, sizeof(facts->hosts[0].name), "%.*s", (int)strcspn(target, ":"), target);
        facts->host_count += inet_pton(AF_INET, name, &number) != 1;
}

static void add_names(struct doctor_facts *facts, const struct config *config)
{
        const struct config_pool *pools[] = {&config->gossip.lan, &config->gossip.wan};
        char own[INET6_ADDRSTRLEN], host[INET6_ADDRSTRLEN];

        for (size_t p = 0; p < ARRAY_LEN(pools); p++) {
                for (size_t i = 0; i < pools[p]->retry_join_count; i++)
                        add_host(facts, pools[p]->retry_join[i]);
                for (size_t i = 0; i < pools[p]->start_join_count; i++)
                        add_host(facts, pools[p]->start_join[i]);
        }
        for (size_t i = 0; i < config->recursor_count; i++) {
                const unsigned port = doctor_split_address(&config->recursors[i], host);

                add_host(facts, config->recursor_hosts[i]);
                for (size_t n = 0; n < facts->dns.count; n++) {
                        if (doctor_split_address(&facts->dns.addresses[n], own) == port &&
                            doctor_listens_on(own, host))
                                facts->is_own_recursor = true;
                }
        }
}

static void add_devices(struct doctor_facts *facts, const struct runtime_port_config *port,
                        unsigned position)
{
        const struct bond_config *bond = &port->bond;
        struct doctor_device device = {.port = position,
                                       .mtu = port->mtu,
                                       .is_lacp = bond->is_lacp,
                                       .has_exception = port->exception != NULL};

        for (size_t i = 0; i < port->vlan_count; i++) {
                if (port->vlans[i].mtu != 0 && (device.mtu == 0 || port->vlans[i].mtu < device.mtu))
                        device.mtu = port->vlans[i].mtu;
        }
        do {
                DOCTOR_COPY(device.name,
                            bond->member_count > 0 ? bond->members[device.member] : port->device);
                device.is_pci = device_bus(device.name) == DEVICE_BUS_PCI;
                device.is_vmbus = device_bus(device.name) == DEVICE_BUS_VMBUS;
                if (facts->device_count < DOCTOR_DEVICES_MAX)
                        facts->devices[facts->device_count++] = device;
        } while (++device.member < bond->member_count);
}

static void add_dpdk(struct doctor_facts *facts, const struct runtime_config *dataplane)
{
        facts->huge_wanted_mb =
            hugepages_asked_mb(dataplane->eal_arguments, dataplane->eal_argument_count);
        for (size_t i = 0; i < dataplane->eal_argument_count; i++) {
                if (strcmp(dataplane->eal_arguments[i], "--no-huge") == 0)
                        facts->huge_wanted_mb = 0;
        }
        facts->lcore_count = (unsigned)dataplane->lcore_count;
        for (size_t i = 0; i < dataplane->lcore_count; i++) {
                if (dataplane->lcores[i] > facts->last_lcore)
                        facts->last_lcore = dataplane->lcores[i];
        }
        for (unsigned i = 0; i < dataplane->port_count; i++)
                add_devices(facts, &dataplane->ports[i], i);
}

static bool is_rebindable(const struct config *config)
{
        const bool needs_token = config->acl.enabled && !config->acl.default_allows &&
                                 *json_text(config->acl.tokens, "default") == '\0';

        return config->http_listen.count > 0 && !needs_token && !config->dev_mode &&
               json_array_size(setting_get(config->merged, "http_config.allowed_hosts")) == 0;
}

struct doctor_facts *doctor_facts_create(const struct config *config,
                                         const struct config_input *input)
{
        struct doctor_facts *facts = calloc(1, sizeof(*facts));

        if (facts == NULL)
                return NULL;
        DOCTOR_COPY(facts->node, config->node_name);
        DOCTOR_COPY(facts->datacenter, config->datacenter);
        DOCTOR_COPY(facts->domain, config->domain);
        DOCTOR_COPY(facts->advertised, config->advertise_address);
        DOCTOR_COPY(facts->data_dir, config->data_dir);
        // doctor_gather_facts() finds out whether it is a folder.
        if (input->source_count > 0)
                DOCTOR_COPY(facts->config_dir, input->sources[input->source_count - 1].path);
        facts->is_server = config->server;
        facts->driver = config->dataplane.driver;
        facts->socket_workers = config->dataplane.socket_worker_count;
        facts->dns = config->dns_listen;
        if (facts->driver == RUNTIME_DPDK)
                add_dpdk(facts, &config->dataplane);
        add_ports(facts, config);
        add_names(facts, config);
        doctor_list_files(facts, config, input);
        facts->is_rebindable = is_rebindable(config);
        return facts;
}

static enum doctor_token state_of_token(const struct acl_hold *hold, bool has_rights)
{
        if (hold->is_refused)
                return DOCTOR_TOKEN_INVALID;
        if (hold->identity == acl_nobody())
                return DOCTOR_TOKEN_UNJUDGED;
        return has_rights ? DOCTOR_TOKEN_GOOD : DOCTOR_TOKEN_WEAK;
}

static void add_tokens(struct doctor_facts *facts, const struct agent *agent)
{
        const struct acl_hold *dns = agent_identity_hold(agent, OWN_TOKEN_DNS),
                              *node = agent_identity_hold(agent, OWN_TOKEN_AGENT);

        facts->is_copy_refused = agent_identity_is_copy_refused(agent);
        // Without servers, the rights are those of acl.down_policy.
        if (dns == NULL || (!facts->has_leader && !facts->is_copy_refused))
                return;
        facts->dns_token =
            state_of_token(dns, acl_allows_any(dns->identity, ACL_NODE, ACL_READ) &&
                                    acl_allows_any(dns->identity, ACL_SERVICE, ACL_READ));
        facts->agent_token = state_of_token(
            node, acl_allows(node->identity, ACL_NODE, ACL_WRITE, agent->config->node_name));
}

static bool votes(const struct raft_configuration *raft, const char *node_id)
{
        for (unsigned i = 0; i < raft->server_count; i++) {
                if (strcmp(raft->servers[i].node_id, node_id) == 0)
                        return raft->servers[i].voter;
        }
        return false;
}

// Raft knows who votes, and gossip who is alive. A client has only gossip.
static void count_servers(struct doctor_facts *facts, const struct agent *agent)
{
        const struct serf *serf = members_serf(agent->members, MEMBER_LAN);
        const struct raft_configuration *raft =
            agent->server != NULL ? raft_node_configuration(server_raft_node(agent->server)) : NULL;

        for (unsigned i = 0; raft != NULL && i < raft->server_count; i++)
                facts->server_count += raft->servers[i].voter;
        for (size_t i = 0; serf != NULL && i < serf_member_count(serf); i++) {
                const struct serf_member *member = serf_member_at(serf, i);
                struct member_info info;

                members_info(member, &info);
                if (info.role != MEMBER_SERVER ||
                    (raft != NULL ? !votes(raft, info.node_id) : info.nonvoter))
                        continue;
                facts->servers_alive += member->status == SERF_ALIVE;
                facts->server_count += raft == NULL && member->status != SERF_LEFT;
        }
}

void doctor_add_agent(struct doctor_facts *facts, const struct agent *agent)
{
        const struct runtime_choice *choice;
        struct feed_client_state copy;

        facts->is_running = true;
        if (agent->server != NULL) {
                facts->has_leader = *agent_leader_address(agent) != '\0';
        } else {
                rpc_client_copy_state(agent, &copy);
                facts->has_leader = copy.following && copy.known_leader;
        }
        if (!facts->has_leader && agent->members != NULL)
                count_servers(facts, agent);
        add_tokens(facts, agent);
        if (agent->runtime == NULL)
                return;
        while (facts->choice_count < RUNTIME_PORT_MAX &&
               (choice = runtime_choice(agent->runtime, facts->choice_count)) != NULL)
                facts->choices[facts->choice_count++] = *choice;
        for (size_t i = 0; i < facts->device_count; i++)
                runtime_port_status(agent->runtime, facts->devices[i].port,
                                    &facts->devices[i].status);
        facts->lcore_count = 0;
        while (runtime_lcore(agent->runtime, facts->lcore_count) != NULL)
                facts->lcore_count++;
}
