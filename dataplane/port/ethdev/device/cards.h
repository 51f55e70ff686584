#ifndef LICTOR_CARDS_H
#define LICTOR_CARDS_H

/** What is known of network cards and DPDK's drivers for them, beyond what the drivers report. */

#include <stdbool.h>
#include <stdint.h>

struct card {
        const char *name;
        const char *driver;    /* as DPDK reports it, or the beginning of that before a '*' */
        const char *library;   /* "i40e" for librte_net_i40e.so */
        const char *trap;      /* what its users stumble over; NULL: nothing */
        const char *remedy;    /* a command for that */
        uint16_t vendor;       /* on the PCI bus; 0: it is on another */
        uint16_t ids[20][2];   /* ranges around the device IDs in its driver's table (24.11) */
        uint16_t fallback_mtu; /* to try if it refuses the MTU that its driver reports */
        bool needs_mtu_call;   /* its driver ignores the MTU of rte_eth_dev_configure() */
        bool is_bifurcated;    /* the kernel keeps its interface */
        bool resets_with_link; /* its PF's reset may show as nothing but a loss of the link */
        bool prefers_list;     /* its PF ignores the list of groups while all-multicast is on */
        bool stays_probed;     /* its bus can neither remove a device nor probe one later */
};

/** Both return NULL for a card that is not known. */
const struct card *card_of_driver(const char *driver);
const struct card *card_of_pci_id(uint16_t vendor, uint16_t device);

#endif
