#include "dataplane/runtime/networks/network_config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/packet/trunk.h"

#define IPV6_MTU_MIN 1280u

static struct runtime_vlan_config text_of(const struct runtime_port_config *port, size_t index)
{
        if (index > 0)
                return port->vlans[index - 1];
        return (struct runtime_vlan_config){.id = port->vlan,
                                            .addresses = port->addresses,
                                            .address_count = port->address_count,
                                            .gateway = port->gateway,
                                            .gateway6 = port->gateway6,
                                            .exception = port->exception};
}

static int read_addresses(const struct runtime_vlan_config *text, struct network *out,
                          const struct port_error *error)
{
        unsigned counts[2] = {0};

        for (size_t i = 0; i < text->address_count; i++) {
                struct net_address a;

                if (net_address_parse(text->addresses[i], &a) < 0)
                        return port_fail(error, -EINVAL,
                                         "\"%s\" is no address of one host; write it as "
                                         "\"10.99.0.2/24\" or \"fd00::2/64\"",
                                         text->addresses[i]);
                if (++counts[a.family == 6] > FRAME_ADDRESS_MAX)
                        return port_fail(error, -E2BIG, "more than %u IPv%u addresses",
                                         FRAME_ADDRESS_MAX, a.family);
                if (a.family == 6 && out->mtu != 0 && out->mtu < IPV6_MTU_MIN)
                        return port_fail(error, -EINVAL, "IPv6 needs an \"mtu\" of %u or more",
                                         IPV6_MTU_MIN);
                out->addresses[out->address_count++] = a;
        }
        return 0;
}

// A VLAN's interface is named after the port's, unless it has a name of its own, or "" for none.
static int read_interface(const struct runtime_port_config *port, const char *given,
                          struct network *out, const struct port_error *error)
{
        char name[64] = "";

        if (given != NULL)
                snprintf(name, sizeof(name), "%s", given);
        else if (port->exception != NULL)
                snprintf(name, sizeof(name), "%s.%u", port->exception, out->vlan);
        if (strlen(name) >= sizeof(out->interface) || strpbrk(name, ",/ :%") != NULL)
                return port_fail(error, -EINVAL,
                                 "exception \"%s\" is no interface name: at most %zu characters, "
                                 "no comma, slash, colon, percent sign or space",
                                 name, sizeof(out->interface) - 1);
        memcpy(out->interface, name, sizeof(out->interface));
        return 0;
}

static bool is_on_link(const struct network *n, const struct net_address *address)
{
        static const struct net_address link_local = {6, {0xfe, 0x80}, 10};

        for (size_t i = 0; i < n->address_count; i++)
                if (net_address_contains(&n->addresses[i], address))
                        return true;
        return net_address_contains(&link_local, address);
}

// Only the kernel routes: the lcores answer to the MAC that asked.
static int read_gateway(const char *text, bool must_be_ipv6, struct network *out,
                        const struct port_error *error)
{
        const bool is_used = out->interface[0] != '\0';
        struct net_address gateway;

        if (text == NULL)
                return 0;
        if (net_address_parse(text, &gateway) < 0)
                return is_used ? port_fail(error, -EINVAL, "gateway \"%s\" is no address", text)
                               : 0;
        if (must_be_ipv6 && (gateway.family != 6 || out->gateways[1].family != 0))
                return port_fail(
                    error, -EINVAL,
                    "give the IPv4 router as \"gateway\", the IPv6 router as \"gateway6\"");
        if (is_used && !is_on_link(out, &gateway))
                return port_fail(error, -EINVAL,
                                 "gateway %s must be inside one of the prefixes in \"addresses\"",
                                 text);
        out->gateways[gateway.family == 6] = gateway;
        return 0;
}

static int read_network(const struct runtime_port_config *port, size_t index, struct network *out,
                        const struct port_error *error)
{
        const struct runtime_vlan_config text = text_of(port, index);
        const unsigned port_mtu = port->mtu != 0 ? port->mtu : RUNTIME_MTU_DEFAULT;
        int ret;

        *out = (struct network){.vlan = text.id, .mtu = text.mtu != 0 ? text.mtu : port->mtu};
        if (text.id > TRUNK_ID_MAX || (index > 0 && text.id == 0))
                return port_fail(error, -EINVAL, "a VLAN needs an \"id\" from 1 to %u",
                                 TRUNK_ID_MAX);
        if (text.id != 0 && text.address_count == 0)
                return port_fail(error, -EINVAL, "no \"addresses\": add one, as \"10.99.0.2/24\"");
        if (text.mtu > port_mtu)
                return port_fail(error, -EINVAL, "its \"mtu\" is above the port's, %u", port_mtu);
        ret = read_addresses(&text, out, error);
        if (ret == 0)
                ret = read_interface(port, text.exception, out, error);
        if (ret == 0)
                ret = read_gateway(text.gateway, false, out, error);
        return ret < 0 ? ret : read_gateway(text.gateway6, true, out, error);
}

bool network_config_get(const struct runtime_port_config *port, size_t index, struct network *out)
{
        char unused[1];

        if (index > port->vlan_count)
                return false;
        (void)read_network(port, index, out, &(struct port_error){unused, sizeof(unused)});
        return true;
}

static bool share_address(const struct network *a, const struct network *b)
{
        for (size_t i = 0; i < a->address_count; i++)
                for (size_t k = 0; k < b->address_count; k++)
                        if (memcmp(&a->addresses[i], &b->addresses[k],
                                   offsetof(struct net_address, prefix_length)) == 0)
                                return true;
        return false;
}

static int check_pair(const struct network *a, const struct network *b, bool share_port,
                      const struct port_error *error)
{
        if (share_port && a->vlan == b->vlan)
                return port_fail(error, -EINVAL, "it is listed twice");
        if (a->interface[0] == '\0' || b->interface[0] == '\0')
                return 0;
        if (strcmp(a->interface, b->interface) == 0)
                return port_fail(
                    error, -EINVAL,
                    "two ports or VLANs have the exception interface %s; give each its own",
                    a->interface);
        if (a->vlan != b->vlan && share_address(a, b))
                return port_fail(error, -EINVAL,
                                 "it shares an address with %s, and the kernel can reply by only "
                                 "one of them; give the other \"exception\": \"\"",
                                 b->interface);
        return 0;
}

// By itself, and against all that come before it.
static int check_network(const struct runtime_config *config, size_t port, size_t index,
                         const struct port_error *error)
{
        struct network network, other;
        char reason[256], vlan[16] = "";
        const struct port_error why = {reason, sizeof(reason)};
        int ret = read_network(&config->ports[port], index, &network, &why);

        for (size_t p = 0; p <= port; p++)
                for (size_t i = 0; ret == 0 && (p < port || i < index) &&
                                   network_config_get(&config->ports[p], i, &other);
                     i++)
                        ret = check_pair(&network, &other, p == port, &why);
        if (ret == 0)
                return 0;
        if (network.vlan != 0)
                snprintf(vlan, sizeof(vlan), "VLAN %u: ", network.vlan);
        return port_fail(error, ret, "dataplane: port %s: %s%s", config->ports[port].device, vlan,
                         reason);
}

int network_config_check(const struct runtime_config *config, const struct port_error *error)
{
        int ret = 0;

        for (size_t p = 0; p < config->port_count && ret == 0; p++) {
                const struct runtime_port_config *port = &config->ports[p];

                if (port->vlan_count >= TRUNK_HOST_MAX)
                        return port_fail(error, -E2BIG,
                                         "dataplane: port %s: %zu \"vlans\"; at most %u are served",
                                         port->device, port->vlan_count, TRUNK_HOST_MAX - 1);
                for (size_t i = 0; i <= port->vlan_count && ret == 0; i++)
                        ret = check_network(config, p, i, error);
        }
        return ret;
}

static bool is_same_text(const char *a, const char *b)
{
        return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool is_same_bond(const struct bond_config *a, const struct bond_config *b)
{
        bool is_same = a->is_lacp == b->is_lacp && a->member_count == b->member_count;

        for (size_t i = 0; is_same && i < a->member_count; i++)
                is_same = is_same_text(a->members[i], b->members[i]);
        return is_same;
}

const struct runtime_port_config *network_config_match(const struct runtime_port_config *running,
                                                       const struct runtime_config *fresh)
{
        for (size_t i = 0; i < fresh->port_count; i++) {
                const struct runtime_port_config *p = &fresh->ports[i];

                // The port's own interface has another driver when it is tagged.
                if (is_same_text(p->device, running->device) &&
                    is_same_text(p->mac, running->mac) && p->queue_count == running->queue_count &&
                    p->mtu == running->mtu &&
                    memcmp(&p->tuning, &running->tuning, sizeof(p->tuning)) == 0 &&
                    is_same_bond(&p->bond, &running->bond) &&
                    is_same_text(p->exception, running->exception) &&
                    (p->exception == NULL || (p->vlan == 0) == (running->vlan == 0)))
                        return p;
        }
        return NULL;
}

const char *network_config_address(const struct runtime_port_config *port, size_t index)
{
        for (size_t i = 0; i <= port->vlan_count; i++) {
                const struct runtime_vlan_config text = text_of(port, i);

                if (index < text.address_count)
                        return text.addresses[index];
                index -= text.address_count;
        }
        return NULL;
}

bool network_config_is_same(const struct runtime_port_config *a,
                            const struct runtime_port_config *b)
{
        bool is_same = a->vlan_count == b->vlan_count && (a->vlans == NULL) == (b->vlans == NULL);
        struct network of_a, of_b;

        for (size_t i = 0; is_same && network_config_get(a, i, &of_a); i++)
                is_same =
                    network_config_get(b, i, &of_b) && memcmp(&of_a, &of_b, sizeof(of_a)) == 0;
        return is_same;
}
