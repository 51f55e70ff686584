#ifndef LICTOR_KERNEL_INTERFACE_H
#define LICTOR_KERNEL_INTERFACE_H

/** Configure a kernel network interface by rtnetlink. context  CAP_NET_ADMIN. */

#include <stdbool.h>
#include <stdint.h>

#include "dataplane/port/net_address.h"

/** Set the MTU and bring it up. returns 0 or a negative errno. */
int kernel_interface_up(const char *name, uint16_t mtu);

/** returns  the MTU or a negative errno. Needs no rights. */
int kernel_interface_mtu(const char *name);

/**
 * Have it answer ARP for its own addresses only, where the kernel would answer for those of all
 * interfaces. returns 0 or a negative errno.
 */
int kernel_interface_answer_for_itself(const char *name);

/** Give it an address with its prefix. returns 0, also when it is there already. */
int kernel_interface_add_address(const char *name, const struct net_address *address);

/** Take an address from it, and none with it. returns 0 or a negative errno. */
int kernel_interface_remove_address(const char *name, const struct net_address *address);

/** Whether it has that address, whatever the prefix. */
bool kernel_interface_has_address(const char *name, const struct net_address *address);

/** Whether any interface has it. Needs no rights. */
bool kernel_has_address(const struct net_address *address);

/*
 * The least metric of our default routes: above those of network managers, so that the route by
 * which the host is managed comes first.
 */
#define KERNEL_INTERFACE_GATEWAY_METRIC 20000u

struct kernel_route {
        const struct net_address *gateway; /* of a default route; or else */
        const struct net_address *subnet;  /* any address in one that is on the link */
        uint32_t table;                    /* 0: the main one */
        uint32_t metric;
};

/** Add or remove a route by it. returns 0 or a negative errno: -EEXIST when its place is taken. */
int kernel_route_set(const char *name, struct kernel_route route, bool is_wanted);

/** Likewise the rule that packets from an address are routed by a table. */
int kernel_rule_set(const struct net_address *source, uint32_t table, bool is_wanted);

#endif
