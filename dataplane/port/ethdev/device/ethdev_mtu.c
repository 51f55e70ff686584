// A configured MTU on DPDK's drivers. net_tap, net_af_packet and net_memif refuse one above 1500,
// but carry whatever their buffers hold: they are not told of it.

#include <errno.h>
#include <net/if.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/ethdev_internal.h"
#include "dataplane/port/kernel/kernel_interface.h"

// In a frame of a packet socket's ring: its header, the sender's address, and Ethernet's header.
#define PACKET_RING_OVERHEAD 128u
#define ETHERNET_OVERHEAD    64u // its header, VLAN tags and slack
#define XDP_HEADROOM         256u
// Cards round a buffer down, ixgbe and igb to this, and would split a frame that then does not fit.
#define CARD_BUFFER_UNIT 1024u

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
        else
                bytes = RTE_ALIGN_CEIL(bytes, CARD_BUFFER_UNIT);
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

static int refuse_interface(const struct ethdev_port *p, const char *name, int actual,
                            const struct port_error *error)
{
        return port_fail(error, -EINVAL,
                         "dataplane: port %s: its interface has the MTU %d; raise it: ip link set "
                         "%s mtu %u",
                         p->device, actual, name, p->config.mtu);
}

int ethdev_mtu_prepare(struct ethdev_port *p, const struct port_error *error)
{
        const int mtu = p->config.mtu;
        const int actual =
            p->backing.kind == BACKING_INTERFACE ? kernel_interface_mtu(p->backing.name) : mtu;

        if (actual >= 0 && actual < mtu)
                return refuse_interface(p, p->backing.name, actual, error);
        return mtu > RTE_ETHER_MTU && device_has_driver(p->device, "af_packet")
                   ? size_packet_ring(p, error)
                   : 0;
}

// As DPDK reckons it. A driver that sets no max_mtu is limited by its longest frame.
static uint32_t largest_mtu(const struct rte_eth_dev_info *info)
{
        if (info->max_mtu != UINT16_MAX && info->max_rx_pktlen > info->max_mtu)
                return info->max_mtu;
        return RTE_MIN((uint32_t)info->max_mtu,
                       info->max_rx_pktlen - RTE_ETHER_HDR_LEN - RTE_ETHER_CRC_LEN);
}

int ethdev_mtu_choose(struct ethdev_port *p, const struct rte_eth_dev_info *info,
                      const struct port_error *error)
{
        const uint32_t largest = largest_mtu(info);
        char name[IF_NAMESIZE];
        const int kernels = p->status.is_isolated && if_indextoname(info->if_index, name) != NULL
                                ? kernel_interface_mtu(name)
                                : -1;

        p->mtu = p->config.mtu;
        if (p->config.mtu == 0) {
                if (rte_eth_dev_get_mtu(p->id, &p->mtu) < 0)
                        return port_fail(error, -ENODEV, "dataplane: port %s: cannot tell its MTU",
                                         p->device);
                // That is DPDK's 1500 unless the driver has changed it, whatever the card allows.
                p->mtu = (uint16_t)RTE_MIN((uint32_t)p->mtu, largest);
                if (kernels >= 0 && kernels < p->mtu)
                        p->mtu = (uint16_t)kernels;
        }
        if (ethdev_mtu_of_driver(p) > largest)
                return port_fail(error, -EINVAL,
                                 "dataplane: port %s: its driver allows an \"mtu\" of at most %u",
                                 p->device, largest);
        if (kernels >= 0 && kernels < p->mtu)
                return refuse_interface(p, name, kernels, error);
        return 0;
}

int ethdev_mtu_apply(struct ethdev_port *p, const struct port_error *error)
{
        const bool is_needed = p->card != NULL && p->card->needs_mtu_call;
        int ret;

        // On a card that the kernel shares, the call would change the kernel's MTU.
        if (!p->status.is_card || p->status.is_isolated || (!is_needed && p->mtu == RTE_ETHER_MTU))
                return 0;
        ret = rte_eth_dev_set_mtu(p->id, p->mtu);
        if (ret == -EINVAL && is_needed && p->card->fallback_mtu != 0 && p->config.mtu == 0 &&
            p->openings == 0) {
                p->mtu = p->card->fallback_mtu;
                ret = rte_eth_dev_set_mtu(p->id, p->mtu);
        }
        if (ret == 0 || ret == -ENOTSUP)
                return 0;
        return port_fail(error, ret, "dataplane: port %s: the card refuses the \"mtu\" %u: %s",
                         p->device, p->mtu, eal_first_error(strerror(-ret)));
}
