// Has EAL open and remove devices.

#include <errno.h>
#include <net/if.h>
#include <rte_dev.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <unistd.h>

#include "dataplane/port/ethdev/dpdk_versions.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/ethdev_internal.h"
#include "dataplane/port/shm/socket_path.h"

// By port ID. A driver whose reset has failed may tell nothing any more, as iavf's, and a device
// that is closed but not removed cannot be probed again.
static struct rte_device *probed[RTE_MAX_ETHPORTS];

static struct rte_device *device_of(uint16_t id, struct rte_device *fallback)
{
        struct rte_eth_dev_info info;

        return rte_eth_dev_info_get(id, &info) == 0 ? info.device : fallback;
}

static int find_port(const char *device, uint16_t *id)
{
        char name[DEVICE_NAME_MAX];
        struct rte_dev_iterator iterator;
        uint16_t candidate;

        if (rte_eth_dev_get_port_by_name(device_bus_name(device, name), id) == 0)
                return 0;
        RTE_ETH_FOREACH_MATCHING_DEV(candidate, name, &iterator)
        {
                *id = candidate;
                rte_eth_iterator_cleanup(&iterator);
                return 0;
        }
        return -ENODEV;
}

int ethdev_probe(const char *device, uint16_t *id, const struct port_error *error)
{
        int ret = find_port(device, id);

        if (ret < 0) {
                eal_forget_error();
                ret = dpdk_probe(device);
                if (ret == 0)
                        ret = find_port(device, id);
        }
        if (ret < 0)
                return port_fail(
                    error, ret,
                    "dataplane: port %s: no such device or no right to it (%s); a virtual one is "
                    "named after its driver, as net_tap0,iface=tap0, and may need CAP_NET_ADMIN; a "
                    "PCI one must be bound to vfio-pci (dpdk-devbind.py --status) and --no-pci not "
                    "be given: lictor doctor tells what it needs",
                    device, eal_first_error(strerror(-ret)));
        probed[*id] = device_of(*id, NULL);
        return 0;
}

void ethdev_remove(uint16_t id)
{
        struct rte_device *device = device_of(id, probed[id]);

        probed[id] = NULL;
        (void)rte_eth_dev_close(id);
        if (device != NULL)
                (void)rte_dev_remove(device);
}

bool ethdev_backing_is_back(const char *device, const struct device_backing *backing)
{
        char name[DEVICE_NAME_MAX], path[DEVICE_NAME_MAX + 32];

        if (device_bus(device) == DEVICE_BUS_PCI) {
                snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/driver",
                         device_bus_name(device, name));
                return access(path, F_OK) == 0;
        }
        if (backing->kind == BACKING_INTERFACE)
                return if_nametoindex(backing->name) != 0;
        // An abstract address has no file to look at.
        return backing->kind != BACKING_PEER || backing->name[0] == '@' ||
               socket_path_is_open(backing->name) == 1;
}
