// The buffers of a port: a pool for each queue.

#include <rte_errno.h>
#include <rte_mbuf.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/port/ethdev/ethdev_internal.h"

#define POOL_CACHE 256u
#define KERNEL_BUFFERS                                                                             \
        (2u * ETHDEV_RING_DEFAULT) // the exception interface's queue: net_tap fills it
#define AF_XDP_BUFFERS 4096u       // its fill and completion rings, whatever we ask

static unsigned pool_size(const struct ethdev_port *p)
{
        const unsigned devices = p->bond != NULL ? (unsigned)p->config.bond.member_count : 1;

        return devices * (p->status.rx_ring + p->status.tx_ring) + KERNEL_BUFFERS + 2 * POOL_CACHE +
               PORT_BURST_MAX + p->config.spare_buffers +
               (strcmp(p->status.driver, "net_af_xdp") == 0 ? AF_XDP_BUFFERS : 0);
}

static void pool_name(const struct ethdev_port *p, uint16_t queue, uint16_t generation,
                      char name[RTE_MEMPOOL_NAMESIZE])
{
        snprintf(name, RTE_MEMPOOL_NAMESIZE, "lictor_%u_%u_%u", p->pool_id, queue, generation);
}

// @node  becomes SOCKET_ID_ANY when it has no memory left: remote buffers are better than none.
static struct rte_mempool *make_pool(struct ethdev_port *p, const char *name, uint16_t room,
                                     int *node)
{
        struct rte_mempool *pool =
            rte_pktmbuf_pool_create(name, pool_size(p), POOL_CACHE, 0, room, *node);

        if (pool != NULL || *node == SOCKET_ID_ANY)
                return pool;
        if (p->openings == 0)
                p->starved_node = *node;
        *node = SOCKET_ID_ANY;
        return rte_pktmbuf_pool_create(name, pool_size(p), POOL_CACHE, 0, room, *node);
}

// All queues get one, or none does: the port keeps what it had until then.
static int make_pools(struct ethdev_port *p)
{
        struct rte_mempool *pools[ETHDEV_QUEUE_MAX];
        const unsigned room = ethdev_mtu_buffer_bytes(p);

        if (p->pool_generations == 0)
                p->pool_id = p->id;
        for (uint16_t i = 0; i < p->queue_count; i++) {
                char name[RTE_MEMPOOL_NAMESIZE];

                pool_name(p, i, p->pool_generations, name);
                pools[i] =
                    make_pool(p, name, (uint16_t)(room + RTE_PKTMBUF_HEADROOM), &p->nodes[i]);
                if (pools[i] == NULL) {
                        const int ret = -rte_errno;

                        while (i > 0)
                                rte_mempool_free(pools[--i]);
                        return ret;
                }
        }
        memcpy(p->pools, pools, p->queue_count * sizeof(pools[0]));
        p->pool_generations++;
        return 0;
}

// net_af_xdp keeps the buffers of a device that went away: when they are missed there are new ones.
// The old stay until the port is closed, as the slow path and the kernel interface may hold some.
int ethdev_pools_provide(struct ethdev_port *p)
{
        if (p->config.pools != NULL) {
                memcpy(p->pools, p->config.pools->pools, sizeof(p->pools));
                return 0;
        }
        if (p->pools[0] != NULL && rte_mempool_avail_count(p->pools[0]) >= pool_size(p) / 2)
                return 0;
        return make_pools(p);
}

void ethdev_pools_free(struct ethdev_port *p)
{
        for (uint16_t g = 0; g < p->pool_generations; g++)
                for (uint16_t i = 0; i < p->queue_count; i++) {
                        char name[RTE_MEMPOOL_NAMESIZE];

                        pool_name(p, i, g, name);
                        rte_mempool_free(rte_mempool_lookup(name));
                }
}
