#ifndef LICTOR_DPDK_VERSIONS_H
#define LICTOR_DPDK_VERSIONS_H

/* What differs between DPDK 22.11 and 25.11. No other file asks for DPDK's version. */

#include <rte_version.h>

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

#endif
