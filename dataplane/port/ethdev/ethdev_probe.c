// Has EAL open and remove devices.

#include <errno.h>
#include <net/if.h>
#include <rte_dev.h>
#include <rte_ethdev.h>
#include <stdio.h>

#include "dataplane/port/ethdev/dpdk_versions.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/ethdev_internal.h"
#include "dataplane/port/shm/socket_path.h"

// "net_tap0,iface=x" and "vdev:net_tap0" both name the device "net_tap0".
static void device_name(const char *device, char *name, size_t size)
{
        snprintf(name, size, "%.*s", (int)strcspn(device, ","), device);
}

static int find_port(const char *device, uint16_t *id)
{
        char name[RTE_ETH_NAME_MAX_LEN];
        struct rte_dev_iterator iterator;
        uint16_t candidate;

        device_name(device, name, sizeof(name));
        if (rte_eth_dev_get_port_by_name(name, id) == 0)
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
        int ret;

        if (find_port(device, id) == 0)
                return 0;
        eal_forget_error();
        ret = dpdk_probe(device);
        if (ret == 0)
                ret = find_port(device, id);
        if (ret < 0)
                return port_fail(
                    error, ret,
                    "dataplane: port %s: no such device or no right to it (%s); a virtual one is "
                    "named after its driver, as net_tap0,iface=tap0, and may need CAP_NET_ADMIN; a "
                    "PCI one must be bound to vfio-pci (dpdk-devbind.py --status) and --no-pci not "
                    "be given",
                    device, eal_first_error(strerror(-ret)));
        return 0;
}

void ethdev_remove(uint16_t id)
{
        struct rte_eth_dev_info info;
        struct rte_device *device = rte_eth_dev_info_get(id, &info) == 0 ? info.device : NULL;

        (void)rte_eth_dev_close(id);
        if (device != NULL)
                (void)rte_dev_remove(device);
}

bool ethdev_backing_is_back(const struct device_backing *backing)
{
        if (backing->kind == BACKING_INTERFACE)
                return if_nametoindex(backing->name) != 0;
        // An abstract address has no file to look at.
        return backing->kind != BACKING_PEER || backing->name[0] == '@' ||
               socket_path_is_open(backing->name) == 1;
}
