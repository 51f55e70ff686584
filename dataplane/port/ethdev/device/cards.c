#include "dataplane/port/ethdev/device/cards.h"

#include <stddef.h>
#include <string.h>

#include "lictor/bytes.h"

#define INTEL    0x8086
#define MELLANOX 0x15b3

#define TRUST_VF "sudo ip link set PF vf N trust on  # on the VF's host"

// The first match counts, so VFs stand before the ranges that include them.
static const struct card cards[] = {
    {.name = "NVIDIA ConnectX-4 or later",
     .driver = "mlx5_*",
     .library = "mlx5",
     .trap = "The kernel keeps its interface and answers ARP, so it must have the port's addresses "
             "too.",
     .remedy = "sudo ip address add ADDRESS/PREFIX dev INTERFACE",
     .vendor = MELLANOX,
     .ids = {{0x1013, 0x1025}, {0xa2d2, 0xa2df}},
     .is_bifurcated = true},
    {.name = "Intel X710 or E810 VF",
     .driver = "net_iavf",
     .library = "iavf",
     .trap = "An untrusted VF may not change its MAC, and gets only about 16 multicast groups.",
     .remedy = TRUST_VF,
     .vendor = INTEL,
     .ids = {{0x154c, 0x154c}, {0x1571, 0x1571}, {0x1889, 0x1889}, {0x37cd, 0x37cd}}},
    {.name = "Intel 82599 or X500 VF",
     .driver = "net_ixgbe_vf",
     .library = "ixgbe",
     .trap = "It does not count what it drops, and its MTU cannot exceed its PF's.",
     .remedy = "ethtool -S PF  # on the VF's host",
     .vendor = INTEL,
     .ids = {{0x10ed, 0x10ed},
             {0x1515, 0x1515},
             {0x1564, 0x1565},
             {0x15a8, 0x15a9},
             {0x15c5, 0x15c5}}},
    {.name = "Intel 82576 or I350 VF",
     .driver = "net_e1000_igb_vf",
     .library = "e1000",
     .trap = "It does not count what it drops.",
     .remedy = "ethtool -S PF  # on the VF's host",
     .vendor = INTEL,
     .ids = {{0x10ca, 0x10ca}, {0x1520, 0x1520}},
     .resets_with_link = true,
     .prefers_list = true},
    {.name = "Intel X710",
     .driver = "net_i40e",
     .library = "i40e",
     .trap = "Its firmware must suit DPDK's release.",
     .remedy = "ethtool -i INTERFACE  # before binding; compare with DPDK's i40e guide",
     .vendor = INTEL,
     .ids = {{0x1572, 0x1574},
             {0x1580, 0x158b},
             {0x15ff, 0x15ff},
             {0x104e, 0x104f},
             {0x37ce, 0x37d3}}},
    {.name = "Intel E810",
     .driver = "net_ice",
     .library = "ice",
     .trap = "It needs its DDP package, uncompressed, in /lib/firmware/intel/ice/ddp/ice.pkg.",
     .remedy = "sudo apt-get install firmware-misc-nonfree  # Debian 13: firmware-intel-misc",
     .vendor = INTEL,
     .ids = {{0x1591, 0x159b}, {0x188a, 0x189a}, {0x124c, 0x124f}, {0x579c, 0x579f}}},
    {.name = "Intel 82599 or X500",
     .driver = "net_ixgbe",
     .library = "ixgbe",
     .trap = "It refuses SFP+ modules that Intel does not list.",
     .remedy = "sudo ethtool -m INTERFACE  # before binding",
     .vendor = INTEL,
     .ids = {{0x10f7, 0x10fc},
             {0x1528, 0x152a},
             {0x154d, 0x154d},
             {0x1557, 0x1558},
             {0x1560, 0x1563},
             {0x15aa, 0x15ae},
             {0x15c2, 0x15ce},
             {0x15e4, 0x15e5}}},
    {.name = "Intel 82576, I350 or I210",
     .driver = "net_e1000_igb",
     .library = "e1000",
     .vendor = INTEL,
     .ids = {{0x10c9, 0x10c9}, {0x1521, 0x1524}, {0x1533, 0x1539}}},
    {.name = "Intel 82574 or 82540",
     .driver = "net_e1000_em",
     .library = "e1000",
     .vendor = INTEL,
     .ids = {{0x100e, 0x100f}, {0x10d3, 0x10d3}}},
    {.name = "Broadcom NetXtreme-E",
     .driver = "net_bnxt",
     .library = "bnxt",
     .trap = "Its ports may share an IOMMU group, of which all must be bound to vfio-pci.",
     .remedy = "ls /sys/bus/pci/devices/PCI_ADDRESS/iommu_group/devices",
     .vendor = 0x14e4,
     .ids = {{0x1604, 0x1614},
             {0x16c0, 0x16f1},
             {0x1750, 0x1760},
             {0x1800, 0x1819},
             {0xd800, 0xd804}}},
    {.name = "Amazon ENA",
     .driver = "net_ena",
     .library = "ena",
     .trap = "It is slow without write combining, which the kernel's vfio-pci does not offer.",
     .remedy = "sudo modprobe igb_uio wc_activate=1  # or Amazon's patch for vfio-pci",
     .vendor = 0x1d0f,
     .ids = {{0xec20, 0xec21}},
     .needs_mtu_call = true},
    {.name = "Google gVNIC",
     .driver = "net_gve",
     .library = "gve",
     .trap = "Its MTU is at most the VPC network's, 1460 by default.",
     .remedy = "gcloud compute networks describe NETWORK --format='value(mtu)'",
     .vendor = 0x1ae0,
     .ids = {{0x42, 0x42}},
     .fallback_mtu = 1460,
     .needs_mtu_call = true},
    {.name = "Hyper-V or Azure",
     .driver = "net_netvsc",
     .library = "netvsc",
     .trap =
         "It cannot be passed to another process, so restart the agent instead of upgrading it.",
     .remedy = "sudo systemctl restart lictor",
     .stays_probed = true},
    {.name = "VMware vmxnet3",
     .driver = "net_vmxnet3",
     .library = "vmxnet3",
     .trap = "Before version 6 of the device its number of queues must be a power of two.",
     .remedy = "lictor doctor -port",
     .vendor = 0x15ad,
     .ids = {{0x7b0, 0x7b0}}},
    {.name = "virtio-net",
     .driver = "net_virtio",
     .library = "virtio",
     .trap = "The hypervisor sets its queues and rings, and counts what it drops.",
     .remedy = "virsh edit GUEST  # <driver queues='4' rx_queue_size='1024'/>",
     .vendor = 0x1af4,
     .ids = {{0x1000, 0x1000}, {0x1041, 0x1041}}},
};

const struct card *card_of_driver(const char *driver)
{
        for (size_t i = 0; i < ARRAY_LEN(cards); i++) {
                const size_t length = strcspn(cards[i].driver, "*");

                if (strncmp(driver, cards[i].driver, length) == 0 &&
                    (driver[length] == '\0' || cards[i].driver[length] == '*'))
                        return &cards[i];
        }
        return NULL;
}

const struct card *card_of_pci_id(uint16_t vendor, uint16_t device)
{
        for (const struct card *c = cards; c < cards + ARRAY_LEN(cards); c++)
                for (size_t i = 0; i < ARRAY_LEN(c->ids) && c->ids[i][0] != 0; i++)
                        if (c->vendor == vendor && c->ids[i][0] <= device && device <= c->ids[i][1])
                                return c;
        return NULL;
}
