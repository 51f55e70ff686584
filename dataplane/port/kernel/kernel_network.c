#include "dataplane/port/kernel/kernel_network.h"

#include <errno.h>
#include <string.h>

#include "dataplane/packet/trunk.h"
#include "dataplane/port/kernel/kernel_interface.h"

static uint32_t number_of(const struct network *n, size_t port_index)
{
        return KERNEL_INTERFACE_GATEWAY_METRIC + (uint32_t)port_index * TRUNK_ID_COUNT + n->vlan;
}

// A kernel without policy routing has one table, and the first gateway serves all VLANs.
static int add_own_table(const struct network *n, uint32_t table, const struct net_address *address)
{
        const struct net_address *gateway = &n->gateways[address->family == 6];
        int ret = kernel_rule_set(address, table, true);

        if (ret == -EOPNOTSUPP || ret == -EAFNOSUPPORT)
                return 0;
        if (ret == 0 || ret == -EEXIST)
                ret = kernel_route_set(
                    n->interface, (struct kernel_route){.subnet = address, .table = table}, true);
        if ((ret == 0 || ret == -EEXIST) && gateway->family != 0)
                ret = kernel_route_set(
                    n->interface, (struct kernel_route){.gateway = gateway, .table = table}, true);
        return ret == -EEXIST ? 0 : ret;
}

static int add_gateway(const char *name, struct kernel_route route, const struct port_error *error)
{
        int ret = kernel_route_set(name, route, true);

        // The route that is there can be removed only if it is this very one.
        if (ret == -EEXIST && kernel_route_set(name, route, false) == 0)
                ret = kernel_route_set(name, route, true);
        if (ret == -EEXIST)
                return port_fail(error, ret,
                                 "dataplane: exception %s: there is a default route of metric %u "
                                 "already; leave out \"gateway\" or delete that route",
                                 name, route.metric);
        if (ret < 0)
                return port_fail(error, ret,
                                 "dataplane: exception %s: cannot route by its gateway: %s", name,
                                 strerror(-ret));
        return 0;
}

int kernel_network_add(const struct network *network, size_t port_index,
                       const struct port_error *error)
{
        const uint32_t number = number_of(network, port_index);
        const char *name = network->interface;
        int ret = kernel_interface_up(name, network->mtu);

        if (ret < 0)
                return port_fail(error, ret, "dataplane: exception %s: cannot bring it up: %s",
                                 name, strerror(-ret));
        for (size_t i = 0; i < network->address_count; i++) {
                ret = kernel_interface_add_address(name, &network->addresses[i]);
                if (ret < 0)
                        return port_fail(error, ret,
                                         "dataplane: exception %s: cannot give it address %zu of "
                                         "its port: %s",
                                         name, i, strerror(-ret));
        }
        for (size_t i = 0; i < network->address_count && network->vlan != 0; i++) {
                ret = add_own_table(network, number, &network->addresses[i]);
                if (ret < 0)
                        return port_fail(
                            error, ret, "dataplane: exception %s: cannot fill routing table %u: %s",
                            name, number, strerror(-ret));
        }
        for (size_t i = 0; i < ARRAY_LEN(network->gateways) && ret == 0; i++) {
                const struct kernel_route route = {.gateway = &network->gateways[i],
                                                   .metric = number};

                if (route.gateway->family != 0)
                        ret = add_gateway(name, route, error);
        }
        return ret;
}

static bool has_address(const struct network *n, const struct net_address *address)
{
        for (size_t i = 0; n != NULL && i < n->address_count; i++)
                if (memcmp(&n->addresses[i], address, sizeof(*address)) == 0)
                        return true;
        return false;
}

// What cannot be removed has gone already, perhaps with its interface.
void kernel_network_remove(const struct network *network, size_t port_index,
                           const struct network *kept)
{
        const uint32_t number = number_of(network, port_index);
        const char *name = network->interface;

        for (size_t i = 0; i < ARRAY_LEN(network->gateways); i++) {
                const struct net_address *gateway = &network->gateways[i];

                if (gateway->family == 0 ||
                    (kept != NULL && memcmp(gateway, &kept->gateways[i], sizeof(*gateway)) == 0))
                        continue;
                (void)kernel_route_set(
                    name, (struct kernel_route){.gateway = gateway, .metric = number}, false);
                (void)kernel_route_set(
                    name, (struct kernel_route){.gateway = gateway, .table = number}, false);
        }
        for (size_t i = 0; i < network->address_count; i++) {
                const struct net_address *address = &network->addresses[i];

                if (has_address(kept, address))
                        continue;
                if (kernel_rule_set(address, number, false) == 0)
                        (void)kernel_route_set(
                            name, (struct kernel_route){.subnet = address, .table = number}, false);
                (void)kernel_interface_remove_address(name, address);
        }
}
