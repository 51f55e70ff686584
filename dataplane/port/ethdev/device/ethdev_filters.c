// Asks a card for the frames of a port's addresses: by its multicast filter or, where the kernel
// shares the card, by flow rules.

#include <errno.h>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/port/ethdev/ethdev_internal.h"

#define GROUP_MAX 64u // iavf's limit
// What an untrusted VF of an X710 may have beside its own address and the broadcast address.
#define GROUPS_UNTRUSTED 14u
// The VFs of igb and ixgbe ignore further groups without a word.
#define GROUPS_OF_A_MAILBOX 30u

struct groups {
        struct rte_ether_addr macs[GROUP_MAX];
        unsigned count;
        bool has_overflowed;
};

// The solicited-node group of an address that ends in these three bytes (RFC 4291 2.7.1).
static void add_group(struct groups *g, const uint8_t end[3])
{
        const struct rte_ether_addr mac = {{0x33, 0x33, 0xff, end[0], end[1], end[2]}};

        for (unsigned i = 0; i < g->count; i++)
                if (rte_is_same_ether_addr(&g->macs[i], &mac))
                        return;
        if (g->count < GROUP_MAX)
                g->macs[g->count++] = mac;
        else
                g->has_overflowed = true;
}

// An untrusted VF is told that it gets all multicast, and gets only the groups on its list.
// returns  whether the device has taken them all, or has no list.
static bool set_groups(uint16_t id, struct groups *g, bool needs_all)
{
        const int ret = rte_eth_dev_set_mc_addr_list(id, g->macs, g->count);

        if (ret == -ENOTSUP)
                return true;
        if (ret < 0 && g->count > GROUPS_UNTRUSTED)
                (void)rte_eth_dev_set_mc_addr_list(id, g->macs, GROUPS_UNTRUSTED);
        // A list ends all-multicast on bnxt, unknown to DPDK, which would not ask for it again.
        (void)rte_eth_allmulticast_disable(id);
        if (needs_all || ret < 0)
                (void)rte_eth_allmulticast_enable(id);
        return ret == 0;
}

static int join_groups(struct ethdev_port *p, const struct ethdev_destination wanted[],
                       size_t count, const struct port_error *error)
{
        struct groups g = {.macs = {{{0x33, 0x33, 0, 0, 0, 1}}}, .count = 1};
        uint16_t ids[BOND_MEMBER_MAX] = {p->id};
        const size_t id_count = p->bond != NULL ? bond_cards(p->bond, ids) : p->status.is_card;
        const bool is_vf = strstr(p->status.driver, "vf") != NULL;
        bool is_complete = true;

        // For the link-local address of the kernel interface.
        add_group(&g, p->mac + 3);
        for (size_t i = 0; i < count; i++)
                if (!wanted[i].is_ipv4)
                        add_group(&g, wanted[i].address + 13);
        for (size_t i = 0; i < id_count; i++)
                is_complete &= set_groups(ids[i], &g,
                                          p->card == NULL || !p->card->prefers_list ||
                                              g.count > GROUPS_OF_A_MAILBOX);
        // Other functions of a card do get all multicast.
        if (!is_vf || (is_complete && !g.has_overflowed &&
                       (g.count <= GROUPS_OF_A_MAILBOX || strstr(p->status.driver, "_vf") == NULL)))
                return 0;
        return port_fail(
            error, -ENOSPC,
            "the VF's filter does not hold the multicast groups of all IPv6 addresses, "
            "so some are unreachable unless it is trusted; on its host: ip link set PF "
            "vf N trust on");
}

static struct rte_flow *create_flow(const struct ethdev_port *p, const struct ethdev_destination *d,
                                    struct rte_flow_error *error)
{
        const struct rte_flow_item_vlan vlan = {.hdr.vlan_tci = rte_cpu_to_be_16(d->vlan)},
                                        vlan_mask = {.hdr.vlan_tci = RTE_BE16(0xfff)};
        const struct rte_flow_item_udp udp = {.hdr.dst_port = rte_cpu_to_be_16(d->udp_port)},
                                       udp_mask = {.hdr.dst_port = UINT16_MAX};
        struct rte_flow_item_ipv4 ipv4 = {0}, ipv4_mask = {.hdr.dst_addr = UINT32_MAX};
        struct rte_flow_item_ipv6 ipv6 = {0}, ipv6_mask = {0};
        struct rte_flow_item pattern[5] = {{.type = RTE_FLOW_ITEM_TYPE_ETH}}, *item = pattern + 1;
        uint16_t queues[ETHDEV_QUEUE_MAX];
        const struct rte_flow_action_rss rss = {
            .types = d->is_ipv4 ? RTE_ETH_RSS_IPV4 | RTE_ETH_RSS_NONFRAG_IPV4_UDP
                                : RTE_ETH_RSS_IPV6 | RTE_ETH_RSS_NONFRAG_IPV6_UDP,
            .queue_num = p->queue_count,
            .queue = queues};
        const struct rte_flow_action actions[] = {{RTE_FLOW_ACTION_TYPE_RSS, &rss},
                                                  {RTE_FLOW_ACTION_TYPE_END, NULL}};

        for (uint16_t i = 0; i < p->queue_count; i++)
                queues[i] = i;
        memcpy(&ipv4.hdr.dst_addr, d->address, 4);
        memcpy(&ipv6.hdr.dst_addr, d->address, 16);
        memset(&ipv6_mask.hdr.dst_addr, 0xff, 16);
        if (d->vlan != 0)
                *item++ = (struct rte_flow_item){RTE_FLOW_ITEM_TYPE_VLAN, &vlan, NULL, &vlan_mask};
        if (d->is_ipv4)
                *item++ = (struct rte_flow_item){RTE_FLOW_ITEM_TYPE_IPV4, &ipv4, NULL, &ipv4_mask};
        else
                *item++ = (struct rte_flow_item){RTE_FLOW_ITEM_TYPE_IPV6, &ipv6, NULL, &ipv6_mask};
        if (d->udp_port != 0)
                *item++ = (struct rte_flow_item){RTE_FLOW_ITEM_TYPE_UDP, &udp, NULL, &udp_mask};
        item->type = RTE_FLOW_ITEM_TYPE_END;
        return rte_flow_create(p->id, &(struct rte_flow_attr){.ingress = 1}, pattern, actions,
                               error);
}

static bool is_same(const struct ethdev_destination *a, const struct ethdev_destination *b)
{
        return a->vlan == b->vlan && a->udp_port == b->udp_port && a->is_ipv4 == b->is_ipv4 &&
               memcmp(a->address, b->address, a->is_ipv4 ? 4 : 16) == 0;
}

static struct rte_flow *take_flow(struct ethdev_port *p, const struct ethdev_destination *d)
{
        for (struct ethdev_rule *r = p->rules; r < p->rules + p->rule_count; r++) {
                struct rte_flow *flow = r->flow;

                if (flow != NULL && is_same(&r->destination, d)) {
                        r->flow = NULL;
                        return flow;
                }
        }
        return NULL;
}

// Rules that stay are not touched, so that a reload loses no question.
static int steer(struct ethdev_port *p, const struct ethdev_destination wanted[], size_t count,
                 const struct port_error *error)
{
        struct ethdev_rule *rules = calloc(count + 1, sizeof(*rules));
        struct rte_flow_error why = {0};
        int ret = 0;

        if (rules == NULL)
                return port_fail(error, -ENOMEM, "no memory for flow rules");
        for (size_t i = 0; i < count; i++) {
                rules[i] = (struct ethdev_rule){wanted[i], take_flow(p, &wanted[i])};
                if (rules[i].flow == NULL && ret == 0)
                        rules[i].flow = create_flow(p, &wanted[i], &why);
                if (rules[i].flow == NULL && ret == 0)
                        ret = port_fail(error, -EIO, "the card refuses a flow rule: %s",
                                        why.message != NULL ? why.message : "no reason given");
        }
        for (size_t i = 0; i < p->rule_count; i++)
                if (p->rules[i].flow != NULL)
                        (void)rte_flow_destroy(p->id, p->rules[i].flow, &why);
        free(p->rules);
        p->rules = rules;
        p->rule_count = count;
        return ret;
}

int ethdev_filters_isolate(struct ethdev_port *p, const struct port_error *error)
{
        struct rte_flow_error why = {0};
        struct rte_ether_addr own;

        if (p->card == NULL || !p->card->is_bifurcated || p->config.tuning.without_isolation)
                return 0;
        if (p->openings == 0 && p->config.mac != NULL && rte_eth_macaddr_get(p->id, &own) == 0 &&
            memcmp(own.addr_bytes, p->config.mac, sizeof(own.addr_bytes)) != 0)
                return port_fail(
                    error, -EINVAL,
                    "dataplane: port %s: it shares the card and its MAC with the "
                    "kernel; leave \"mac\" out, or take the card with \"isolate\": false",
                    p->device);
        if (rte_flow_isolate(p->id, 1, &why) < 0)
                return port_fail(
                    error, -ENOTSUP,
                    "dataplane: port %s: cannot leave other traffic to the kernel (%s); "
                    "if the kernel does not need the card, set \"isolate\": false",
                    p->device, why.message != NULL ? why.message : "no reason given");
        p->status.is_isolated = true;
        return 0;
}

void ethdev_filters_forget(struct ethdev_port *p)
{
        if (p->rule_count > 0)
                (void)rte_flow_flush(p->id, &(struct rte_flow_error){0});
        free(p->rules);
        p->rules = NULL;
        p->rule_count = 0;
        p->has_filters = false;
}

bool ethdev_port_lacks_filters(const struct ethdev_port *port)
{
        return !port->has_filters && ethdev_is_usable(port);
}

int ethdev_port_set_filters(struct ethdev_port *port, const struct ethdev_destination wanted[],
                            size_t count, const struct port_error *error)
{
        port->has_filters = ethdev_is_usable(port);
        if (!port->has_filters)
                return 0;
        return (port->status.is_isolated ? steer : join_groups)(port, wanted, count, error);
}
