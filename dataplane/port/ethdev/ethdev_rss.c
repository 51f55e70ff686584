#include "dataplane/port/ethdev/ethdev_rss.h"

#include <rte_ethdev.h>
#include <string.h>

#include "dataplane/port/ethdev/ethdev_internal.h"

#define ADDRESSES (RTE_ETH_RSS_IPV4 | RTE_ETH_RSS_IPV6)
#define UDP_PORTS (RTE_ETH_RSS_NONFRAG_IPV4_UDP | RTE_ETH_RSS_NONFRAG_IPV6_UDP)
#define TCP_PORTS (RTE_ETH_RSS_NONFRAG_IPV4_TCP | RTE_ETH_RSS_NONFRAG_IPV6_TCP)
#define TABLE_MAX 2048u

uint64_t ethdev_rss_fields(uint64_t offered)
{
        return offered & (ADDRESSES | UDP_PORTS | TCP_PORTS);
}

enum ethdev_rss ethdev_rss_judge(uint64_t fields, unsigned reached, unsigned queue_count)
{
        if ((fields & (ADDRESSES | UDP_PORTS)) == 0)
                return ETHDEV_RSS_NONE;
        if (reached < queue_count)
                return ETHDEV_RSS_SOME_QUEUES;
        return (fields & UDP_PORTS) == UDP_PORTS ? ETHDEV_RSS_PORTS : ETHDEV_RSS_ADDRESSES;
}

// A table that cannot be read is taken to be the drivers' default, which reaches all queues.
static unsigned queues_reached(const struct ethdev_port *p, uint16_t table_size)
{
        struct rte_eth_rss_reta_entry64 groups[TABLE_MAX / RTE_ETH_RETA_GROUP_SIZE];
        uint64_t reached = 0;

        for (size_t i = 0; i < ARRAY_LEN(groups); i++)
                groups[i] = (struct rte_eth_rss_reta_entry64){.mask = UINT64_MAX};
        if (table_size == 0 || table_size > TABLE_MAX ||
            rte_eth_dev_rss_reta_query(p->id, groups, table_size) < 0)
                return p->queue_count;
        for (unsigned i = 0; i < table_size; i++) {
                const uint16_t queue =
                    groups[i / RTE_ETH_RETA_GROUP_SIZE].reta[i % RTE_ETH_RETA_GROUP_SIZE];

                if (queue < p->queue_count)
                        reached |= UINT64_C(1) << queue;
        }
        return (unsigned)__builtin_popcountll(reached);
}

enum ethdev_rss ethdev_rss_check(const struct ethdev_port *port)
{
        struct rte_eth_rss_conf hash = {0};
        struct rte_eth_dev_info info;
        enum ethdev_rss asked;
        unsigned reached;

        if (port->queue_count == 1)
                return ETHDEV_RSS_ONE_QUEUE;
        if (rte_eth_dev_info_get(port->id, &info) < 0)
                return ETHDEV_RSS_UNCONFIRMED;
        if (port->backing.kind != BACKING_NONE || device_has_driver(port->device, "vhost") ||
            device_has_driver(port->device, "memif") ||
            (info.flow_type_rss_offloads == 0 && strstr(info.driver_name, "virtio") != NULL))
                return ETHDEV_RSS_PEER;
        reached = queues_reached(port, info.reta_size);
        if (rte_eth_dev_rss_hash_conf_get(port->id, &hash) == 0)
                return ethdev_rss_judge(hash.rss_hf, reached, port->queue_count);
        asked = ethdev_rss_judge(info.flow_type_rss_offloads, reached, port->queue_count);
        return asked == ETHDEV_RSS_PORTS ? ETHDEV_RSS_UNCONFIRMED : asked;
}
