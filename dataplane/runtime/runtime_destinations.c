// The addresses and UDP ports that each port wants, for its card's filters and for MLD.

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/port/kernel/kernel_interface.h"
#include "dataplane/runtime/dpdk_port.h"
#include "dataplane/runtime/runtime_internal.h"

int runtime_set_bound_addresses(struct runtime *rt, const struct ethdev_destination addresses[],
                                size_t count)
{
        struct runtime_port_recovery *k = &rt->port_recovery;
        struct ethdev_destination *copy;

        if (rt->port_count == 0)
                return 0;
        copy = calloc(count + 1, sizeof(*copy));
        if (copy == NULL)
                return -ENOMEM;
        memcpy(copy, addresses, count * sizeof(*copy));
        pthread_mutex_lock(&k->lock);
        free(k->bound);
        k->bound = copy;
        k->bound_count = count;
        k->generation++;
        pthread_mutex_unlock(&k->lock);
        return 0;
}

void runtime_add_udp_port(struct runtime *rt, uint16_t udp_port)
{
        struct runtime_port_recovery *k = &rt->port_recovery;
        size_t i = 0;

        if (rt->port_count == 0)
                return;
        pthread_mutex_lock(&k->lock);
        while (i < RUNTIME_UDP_PORT_MAX && k->udp_ports[i] != 0 && k->udp_ports[i] != udp_port)
                i++;
        if (i < RUNTIME_UDP_PORT_MAX)
                k->udp_ports[i] = udp_port;
        k->generation++;
        pthread_mutex_unlock(&k->lock);
}

// A card that the kernel shares gives up single UDP ports of the address; any other, all of it.
static void add_address(struct dpdk_port *p, struct ethdev_destination address,
                        const uint16_t udp_ports[RUNTIME_UDP_PORT_MAX])
{
        if (!p->status.device.is_isolated) {
                p->destinations[p->destination_count++] = address;
                return;
        }
        for (size_t i = 0; i <= RUNTIME_UDP_PORT_MAX; i++) {
                address.udp_port = i == 0 ? p->host.dns_port : udp_ports[i - 1];
                if (address.udp_port != 0)
                        p->destinations[p->destination_count++] = address;
        }
}

static void add_host(struct dpdk_port *p, const struct frame_host *host,
                     const uint16_t udp_ports[RUNTIME_UDP_PORT_MAX])
{
        for (unsigned i = 0; i < (unsigned)host->ipv4_count + host->ipv6_count; i++) {
                struct ethdev_destination d = {.is_ipv4 = i < host->ipv4_count, .vlan = host->vlan};

                if (d.is_ipv4)
                        memcpy(d.address, host->ipv4[i], 4);
                else
                        memcpy(d.address, host->ipv6[i - host->ipv4_count], 16);
                add_address(p, d, udp_ports);
        }
}

// The port's own addresses come first, since a card's filter may not hold all.
static int list_destinations(const struct runtime_port_recovery *k, struct dpdk_port *p)
{
        const struct trunk *trunk = &p->networks.set->trunk;
        const size_t own_max =
            (size_t)trunk->count * 2 * FRAME_ADDRESS_MAX * (1 + RUNTIME_UDP_PORT_MAX);

        free(p->destinations);
        p->destination_count = 0;
        p->destinations = calloc(own_max + k->bound_count, sizeof(*p->destinations));
        if (p->destinations == NULL)
                return -ENOMEM;
        for (unsigned i = 0; i < trunk->count; i++)
                add_host(p, &trunk->hosts[i], k->udp_ports);
        for (size_t i = 0; i < k->bound_count; i++)
                if (trunk->places[k->bound[i].vlan] != 0)
                        p->destinations[p->destination_count++] = k->bound[i];
        return 0;
}

// No flow rule tells one ARP request from another, so they all stay with the kernel.
static int check_kernel_addresses(const struct network_set *set, const struct port_error *error)
{
        char text[INET6_ADDRSTRLEN];

        for (const struct network_state *s = set->states; s < set->states + set->count; s++) {
                for (size_t i = 0; i < s->network.address_count; i++) {
                        const struct net_address *a = &s->network.addresses[i];

                        if (!kernel_has_address(a))
                                return port_fail(
                                    error, -EADDRNOTAVAIL,
                                    "the kernel shares the card and answers ARP and NDP, but lacks "
                                    "%s/%u; add it to the card's interface, or take the card with "
                                    "isolate = false",
                                    inet_ntop(a->family == 4 ? AF_INET : AF_INET6, a->bytes, text,
                                              sizeof(text)),
                                    a->prefix_length);
                }
        }
        return 0;
}

void runtime_keep_destinations(struct runtime *rt, struct dpdk_port *p, bool may_retry)
{
        struct runtime_port_recovery *k = &rt->port_recovery;
        char text[sizeof(p->status.filter_problem)] = "";
        const struct port_error error = {text, sizeof(text)};
        const bool is_isolated = p->status.device.is_isolated;
        bool has_changed;

        pthread_mutex_lock(&k->lock);
        has_changed = !p->has_destinations || p->generation != k->generation;
        p->generation = k->generation;
        if (has_changed)
                p->has_destinations = list_destinations(k, p) == 0;
        pthread_mutex_unlock(&k->lock);
        if (has_changed)
                multicast_join(&p->multicast, &p->networks.set->trunk, p->destinations,
                               p->destination_count);
        if (p->wire == NULL || !p->has_destinations ||
            !(has_changed || ethdev_port_lacks_filters(p->wire) ||
              (may_retry && is_isolated && *p->status.filter_problem != '\0')))
                return;
        if (ethdev_port_set_filters(p->wire, p->destinations, p->destination_count, &error) == 0 &&
            is_isolated)
                (void)check_kernel_addresses(p->networks.set, &error);
        pthread_mutex_lock(&k->lock);
        memcpy(p->status.filter_problem, text, sizeof(text));
        pthread_mutex_unlock(&k->lock);
}
