// What the runtime asks of DPDK itself, so that it needs none of its headers. See without_dpdk.c.

#include <glob.h>
#include <rte_eal.h>
#include <rte_ether.h>
#include <rte_version.h>
#include <stdio.h>
#include <unistd.h>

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

const char *eal_version(void)
{
        return rte_version();
}

bool eal_has_driver(const char *name)
{
        char pattern[sizeof(RTE_EAL_PMD_PATH) + 64];
        glob_t found;
        int ret;

        // Without that folder the drivers are linked in, or named by "-d".
        if (access(RTE_EAL_PMD_PATH, F_OK) < 0)
                return true;
        snprintf(pattern, sizeof(pattern), "%s/librte_net_%s.so*", RTE_EAL_PMD_PATH, name);
        ret = glob(pattern, GLOB_NOSORT, NULL, &found);
        globfree(&found);
        return ret != GLOB_NOMATCH;
}

void ethdev_random_mac(uint8_t mac[6])
{
        rte_eth_random_addr(mac);
}
