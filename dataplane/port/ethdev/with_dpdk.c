// What the runtime asks of DPDK itself, so that it needs none of its headers. See without_dpdk.c.

#include <rte_eal.h>
#include <rte_ether.h>

#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/port_ethdev.h"

const char *eal_why_absent(void)
{
        return NULL;
}

const char *eal_iova_mode(void)
{
        return rte_eal_iova_mode() == RTE_IOVA_PA ? "pa" : "va";
}

void ethdev_random_mac(uint8_t mac[6])
{
        rte_eth_random_addr(mac);
}
