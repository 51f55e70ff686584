#ifndef LICTOR_CONFIG_ADVERTISE_ADDRESS_H
#define LICTOR_CONFIG_ADVERTISE_ADDRESS_H

/** Finds the address that an agent bound to all addresses gives to others. Pure. */

#include <netinet/in.h>

#include "control/config/sockaddr/sockaddr.h"

#define ADVERTISE_ADDRESS_ERROR_MAX 1024u

/**
 * Find it as Consul does: the only private IPv4 address, or the only public IPv6 address. Without a
 * public one the only IPv6 address that reaches further than the link is taken.
 * @v6      of which family.
 * @error   which flag to set to what, when there is none or a choice.
 * returns  0 or -ENOENT.
 */
int advertise_address_find(const struct sockaddr_entry entries[], size_t count, bool v6,
                           char out[static INET6_ADDRSTRLEN],
                           char error[static ADVERTISE_ADDRESS_ERROR_MAX]);

#endif
