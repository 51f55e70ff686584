// A configured MTU on DPDK's drivers. net_tap, net_af_packet and net_memif refuse one above 1500,
// but carry whatever their buffers hold: they are not told of it.

#include <errno.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "dataplane/port/ethdev/ethdev_internal.h"
#include "dataplane/port/kernel/kernel_interface.h"

// In a frame of a packet socket's ring: its header, the sender's address, and Ethernet's header.
#define PACKET_RING_OVERHEAD 128u
#define ETHERNET_OVERHEAD    64u // its header, VLAN tags and slack
#define XDP_HEADROOM         256u

uint16_t ethdev_mtu_of_driver(const struct ethdev_port *p)
{
        const bool is_capped = p->backing.kind == BACKING_TAP ||
                               device_has_driver(p->device, "af_packet") ||
                               device_has_driver(p->device, "memif");

        return is_capped && p->mtu > RTE_ETHER_MTU ? RTE_ETHER_MTU : p->mtu;
}

unsigned ethdev_mtu_buffer_bytes(const struct ethdev_port *p)
{
        unsigned bytes = p->mtu + ETHERNET_OVERHEAD;
        char ring_frame[16];

        if (device_has_driver(p->device, "af_xdp"))
                bytes += XDP_HEADROOM;
        if (device_argument(p->device, "framesz", ring_frame, sizeof(ring_frame)))
                bytes = (unsigned)strtoul(ring_frame, NULL, 10);
        return bytes > RTE_MBUF_DEFAULT_DATAROOM ? bytes : RTE_MBUF_DEFAULT_DATAROOM;
}

static int size_packet_ring(struct ethdev_port *p, const struct port_error *error)
{
        const unsigned needed = p->config.mtu + PACKET_RING_OVERHEAD;
        const unsigned page = (unsigned)getpagesize();
        // Frames fill a block of whole pages without a gap; one of 64 KiB would fit no mbuf.
        const unsigned size =
            needed < page ? rte_align32pow2(RTE_MAX(needed, 4096u)) : RTE_ALIGN_CEIL(needed, page);
        const size_t length = strlen(p->device);
        char given[16] = "2048";

        if (!device_argument(p->device, "framesz", given, sizeof(given)) &&
            !device_argument(p->device, "blocksz", NULL, 0))
                snprintf(p->device + length, sizeof(p->device) - length, ",framesz=%u,blocksz=%u",
                         size, RTE_MAX(size, page));
        else if (strtoul(given, NULL, 10) < needed)
                return port_fail(error, -EINVAL, "dataplane: port %s: \"mtu\" %u needs framesz=%u",
                                 p->device, p->config.mtu, size);
        return 0;
}

int ethdev_mtu_prepare(struct ethdev_port *p, const struct port_error *error)
{
        const int mtu = p->config.mtu;
        const int actual =
            p->backing.kind == BACKING_INTERFACE ? kernel_interface_mtu(p->backing.name) : mtu;

        if (actual >= 0 && actual < mtu)
                return port_fail(error, -EINVAL,
                                 "dataplane: port %s: its interface has the MTU %d; raise it: ip "
                                 "link set %s mtu %d",
                                 p->device, actual, p->backing.name, mtu);
        return mtu > RTE_ETHER_MTU && device_has_driver(p->device, "af_packet")
                   ? size_packet_ring(p, error)
                   : 0;
}

int ethdev_mtu_choose(struct ethdev_port *p, const struct rte_eth_dev_info *info,
                      const struct port_error *error)
{
        const uint32_t by_length = info->max_rx_pktlen - RTE_ETHER_HDR_LEN - RTE_ETHER_CRC_LEN;
        const uint32_t largest = info->max_mtu < by_length ? info->max_mtu : by_length;

        p->mtu = p->config.mtu;
        if (p->config.mtu == 0 && rte_eth_dev_get_mtu(p->id, &p->mtu) < 0)
                return port_fail(error, -ENODEV, "dataplane: port %s: cannot tell its MTU",
                                 p->device);
        if (p->config.mtu != 0 && ethdev_mtu_of_driver(p) > largest)
                return port_fail(error, -EINVAL,
                                 "dataplane: port %s: its driver allows an \"mtu\" of at most %u",
                                 p->device, largest);
        return 0;
}
