#ifndef LICTOR_NETWORK_H
#define LICTOR_NETWORK_H

#include "dataplane/packet/frame.h"
#include "dataplane/port/kernel/interface_watch.h"
#include "dataplane/port/net_address.h"

/* A port's part in one VLAN, or in the untagged network. Unused bytes are zero; no padding. */
struct network {
        uint16_t vlan; /* 0: untagged */
        uint16_t mtu;  /* 0: the port's */
        uint16_t address_count;
        struct net_address addresses[2 * FRAME_ADDRESS_MAX];
        struct net_address gateways[2];      /* IPv4, IPv6; family 0: none */
        char interface[INTERFACE_NAME_SIZE]; /* the kernel's; "": none */
};

#endif
