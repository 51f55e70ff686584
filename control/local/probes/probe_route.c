#include "control/local/probes/probe_route.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/config/blocks/reflect.h"
#include "dataplane/runtime/networks/network_config.h"
#include "lictor/bytes.h"

// How well an address of a port suits as the source; a subnet adds its prefix length.
enum { RANK_NONE, RANK_GATEWAY, RANK_BESIDE_GATEWAY, RANK_SUBNET };

struct search {
        struct net_address target;
        unsigned rank;
        bool is_reserved; // the target is a port's own address, or a subnet's broadcast
};

static bool is_own_or_broadcast(const struct net_address *own, const struct net_address *target)
{
        if (memcmp(own->bytes, target->bytes, sizeof(own->bytes)) == 0)
                return true;
        return own->family == 4 && own->prefix_length < 31 &&
               ~load_be32(target->bytes) << own->prefix_length == 0;
}

// ADDRESS for ICMP; otherwise ADDRESS:PORT, with IPv6 in brackets.
static bool read_target(const struct check_spec *spec, struct net_address *address, uint16_t *port)
{
        const char *text = spec->target, *end = text + strlen(text);
        char host[INET6_ADDRSTRLEN];
        bool has_brackets;

        if (spec->kind != CHECK_ICMP) {
                unsigned long number;

                end = strrchr(text, ':');
                if (end == NULL || end[1 + strspn(end + 1, "0123456789")] != '\0')
                        return false;
                number = strtoul(end + 1, NULL, 10);
                if (number == 0 || number > UINT16_MAX)
                        return false;
                *port = (uint16_t)number;
        }
        has_brackets = end - text >= 2 && text[0] == '[' && end[-1] == ']';
        text += has_brackets;
        end -= has_brackets;
        if ((size_t)(end - text) >= sizeof(host))
                return false;
        snprintf(host, sizeof(host), "%.*s", (int)(end - text), text);
        return strchr(host, '/') == NULL && net_address_parse(host, address) == 0 &&
               (address->family == 4 || has_brackets || spec->kind == CHECK_ICMP);
}

static void consider(const struct network *network, size_t index, struct search *search,
                     struct probe_route *best)
{
        const struct net_address gateway = network->gateways[search->target.family == 6];

        for (size_t i = 0; i < network->address_count; i++) {
                const struct net_address own = network->addresses[i];
                unsigned rank = RANK_NONE;

                if (own.family != search->target.family)
                        continue;
                if (net_address_contains(&own, &search->target)) {
                        rank = (unsigned)RANK_SUBNET + own.prefix_length;
                        search->is_reserved |= is_own_or_broadcast(&own, &search->target);
                } else if (gateway.family == own.family) {
                        rank = net_address_contains(&own, &gateway) ? RANK_BESIDE_GATEWAY
                                                                    : RANK_GATEWAY;
                }
                if (rank <= search->rank)
                        continue;
                search->rank = rank;
                best->port = index;
                best->vlan = network->vlan;
                memcpy(best->interface, network->interface, sizeof(best->interface));
                best->next_hop = rank >= RANK_SUBNET ? search->target : gateway;
                memcpy(best->flow.local, own.bytes, sizeof(own.bytes));
        }
}

static bool is_allowed(const struct config_probes *settings, const struct search *search)
{
        for (size_t i = 0; i < settings->allowed_count; i++)
                if (net_address_contains(&settings->allowed[i], &search->target))
                        return true;
        return !settings->has_allowed && search->rank >= RANK_SUBNET;
}

// returns  NULL, or what stands in the way.
static const char *find(const struct config *config, const struct check_spec *spec,
                        struct probe_route *out)
{
        struct search search = {0};
        struct network network;

        if (config->dataplane.driver != RUNTIME_DPDK)
                return "dataplane.driver is not \"dpdk\"; leave Prober out to check through the "
                       "kernel";
        if (!read_target(spec, &search.target, &out->flow.remote_port))
                return spec->kind == CHECK_ICMP
                           ? "it is not the IP address of another host"
                           : "it is not the IP address and port of another host";
        for (size_t i = 0; i < config->dataplane.port_count; i++)
                for (size_t n = 0; network_config_get(&config->dataplane.ports[i], n, &network);
                     n++)
                        consider(&network, i, &search, out);
        if (search.is_reserved)
                return "it is a port's own address or a broadcast address";
        if (config_reflect_binds(config, &search.target))
                return "it is the agent's own address, bound in dataplane.reflect";
        if (!is_allowed(&config->probes, &search))
                return "it is outside dataplane.probes.allowed_prefixes (by default the ports' "
                       "subnets)";
        if (search.rank == RANK_NONE)
                return "it is in no port's subnet, and no port has a gateway for it";
        if (out->interface[0] == '\0')
                return "its port has no \"exception\" interface, on which the kernel finds next "
                       "hops";
        out->flow.ip_version = search.target.family;
        memcpy(out->flow.remote, search.target.bytes, sizeof(out->flow.remote));
        return NULL;
}

int probe_route_find(const struct config *config, const struct check_spec *spec,
                     struct probe_route *out, char *error, size_t error_size)
{
        const char *obstacle;

        *out = (struct probe_route){.flow.kind = spec->kind == CHECK_TCP   ? PROBE_TCP
                                                 : spec->kind == CHECK_UDP ? PROBE_UDP
                                                                           : PROBE_ICMP};
        obstacle = find(config, spec, out);
        if (obstacle == NULL)
                return 0;
        return error_set(error, error_size, "the data plane cannot probe \"%.64s\": %s",
                         spec->target, obstacle);
}

int probe_route_compare(const struct probe_route *a, const struct probe_route *b)
{
        int order = memcmp(&a->flow, &b->flow, offsetof(struct probe_flow, kind));

        if (order == 0)
                order = memcmp(&a->next_hop, &b->next_hop, sizeof(a->next_hop));
        if (order == 0)
                order = strcmp(a->interface, b->interface);
        return order != 0 ? order : a->vlan - b->vlan;
}
