// A NIC's internal switch gives an SR-IOV VF only the VLANs that the VF has asked for. Other
// devices are left to pass all, so that frames of unknown VLANs are counted.

#include <errno.h>
#include <rte_ethdev.h>
#include <string.h>

#include "dataplane/port/ethdev/ethdev_internal.h"

bool ethdev_must_join_vlans(const struct rte_eth_dev_info *info)
{
        // No flag marks a VF: net_iavf, net_ixgbe_vf, net_e1000_igb_vf.
        return strstr(info->driver_name, "vf") != NULL &&
               (info->rx_offload_capa & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) != 0;
}

int ethdev_port_join_vlans(struct ethdev_port *port, const struct trunk *trunk,
                           const struct port_error *error)
{
        int failure = 0;

        if (!port->joins_vlans || !ethdev_is_usable(port))
                return 0;
        for (uint16_t id = 1; id <= TRUNK_ID_MAX; id++) {
                const bool is_wanted = trunk->places[id] != 0;
                const int ret = is_wanted == port->has_joined[id]
                                    ? 0
                                    : rte_eth_dev_vlan_filter(port->id, id, is_wanted);

                if (ret == 0 || !is_wanted)
                        port->has_joined[id] = is_wanted;
                else
                        failure = port_fail(error, -EPERM,
                                            "dataplane: port %s: the VF may not join VLAN %u; on "
                                            "its host: ip link set PF vf N vlan 0 trust on",
                                            port->device, id);
        }
        return failure;
}
