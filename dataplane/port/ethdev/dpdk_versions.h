#ifndef LICTOR_DPDK_VERSIONS_H
#define LICTOR_DPDK_VERSIONS_H

/* What differs between DPDK 22.11 and 25.11. No other file asks for DPDK's version. */

#include <errno.h>
#include <rte_bus.h>
#include <rte_dev.h>
#include <rte_devargs.h>
#include <rte_eth_bond.h>
#include <rte_eth_bond_8023ad.h>
#include <rte_version.h>
#include <stdlib.h>

#define DPDK_SINCE(year, month) (RTE_VERSION >= RTE_VERSION_NUM(year, month, 0, 0))

/** In the file names of DPDK's libraries. Each November release begins next year's ABI. */
#define DPDK_ABI (RTE_VER_YEAR + RTE_VER_MONTH / 11)

/* The bonding driver's names. The last is both a function and the struct that it fills. */
#if DPDK_SINCE(23, 11)
#define DPDK_BOND_MEMBER_ADD    rte_eth_bond_member_add
#define DPDK_BOND_MEMBER_REMOVE rte_eth_bond_member_remove
#define DPDK_BOND_LACP_INFO     rte_eth_bond_8023ad_member_info
#else
#define DPDK_BOND_MEMBER_ADD    rte_eth_bond_slave_add
#define DPDK_BOND_MEMBER_REMOVE rte_eth_bond_slave_remove
#define DPDK_BOND_LACP_INFO     rte_eth_bond_8023ad_slave_info
#endif

/* Compilers warn of what is experimental: these names in 23.11, two functions below in 22.11. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
typedef typeof(DPDK_BOND_MEMBER_ADD) dpdk_bond_member_change;
typedef typeof(DPDK_BOND_LACP_INFO) dpdk_bond_lacp_info;

/**
 * As rte_dev_probe(), for devargs of any length. Stable releases since mid-2026 (24.11.8 is one)
 * refuse 128 bytes and more, the size of their message to secondary processes. Lictor has none, so
 * such a device is probed as at EAL's start: from the list of devargs.
 * returns  0 or a negative errno. A bus does not tell which device failed: look for the port.
 */
static inline int dpdk_probe(const char *device)
{
        struct rte_devargs *arguments;
        int ret = rte_dev_probe(device);

        if (ret != -E2BIG)
                return ret;
        arguments = calloc(1, sizeof(*arguments));
        if (arguments == NULL)
                return -ENOMEM;
        ret = rte_devargs_parse(arguments, device);
        if (ret == 0)
                ret = rte_devargs_insert(&arguments);
        if (ret != 0) {
                rte_devargs_reset(arguments);
                free(arguments);
                return -EINVAL;
        }
        (void)rte_bus_scan();
        (void)rte_bus_probe();
        return 0;
}

/** Hear of the removal of any device. returns  0 or a negative errno. */
static inline int dpdk_watch_devices(rte_dev_event_cb_fn callback)
{
        return rte_dev_event_callback_register(NULL, callback, NULL);
}
#pragma GCC diagnostic pop

#endif
