#ifndef LICTOR_PORT_NETLINK_H
#define LICTOR_PORT_NETLINK_H

/** Messages and sockets of rtnetlink: the little that Lictor needs, without a library. */

#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <stddef.h>
#include <stdint.h>

/* One request: a header, its body, and the few attributes ours have. */
struct netlink_request {
        struct nlmsghdr header;
        union {
                struct ifinfomsg link;
                struct ifaddrmsg address;
                struct rtmsg route;
                struct fib_rule_hdr rule;
                struct ndmsg neighbour;
        } body;
        uint8_t attributes[128];
};

/** Begin a request with a zeroed body. @flags  beside NLM_F_REQUEST. */
void netlink_begin(struct netlink_request *r, uint16_t type, uint16_t flags, size_t body_size);

/** Append an attribute, which must fit. returns  it, for netlink_end_nest(). */
struct rtattr *netlink_add(struct netlink_request *r, uint16_t type, const void *value,
                           size_t length);

/** Make an attribute contain all that were appended after it. */
void netlink_end_nest(struct netlink_request *r, struct rtattr *outer);

/** Send a request and wait for its acknowledgement. returns  0 or a negative errno. */
int netlink_exchange(struct netlink_request *r);

/** Open a non-blocking socket that gets the RTMGRP_* @groups. returns  it, or a negative errno. */
int netlink_subscribe(uint32_t groups);

/**
 * Find an attribute behind the body of a message whose nlmsg_len bytes have been received.
 * returns  its value; NULL if there is none of exactly @length bytes.
 */
const void *netlink_find(const struct nlmsghdr *message, size_t body_size, uint16_t type,
                         size_t length);

#endif
