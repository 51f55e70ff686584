#ifndef LICTOR_KERNEL_NETWORK_H
#define LICTOR_KERNEL_NETWORK_H

/**
 * A network's addresses and routes on its kernel interface. A VLAN also gets a routing table,
 * chosen by source address, so that a reply leaves by the VLAN that the request came from. context
 * CAP_NET_ADMIN; waits for the kernel.
 */

#include "dataplane/port/network.h"
#include "dataplane/port/port_error.h"

/**
 * Bring the interface up, and add what it lacks.
 * @port_index  with the VLAN it makes the number of the table, and the metric of default routes.
 * returns      0, or a negative errno with the error line written.
 */
int kernel_network_add(const struct network *network, size_t port_index,
                       const struct port_error *error);

/** Remove what was added for @network, but for what @kept, of the same VLAN, has; or all with NULL.
 */
void kernel_network_remove(const struct network *network, size_t port_index,
                           const struct network *kept);

#endif
