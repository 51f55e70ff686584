#ifndef LICTOR_PORT_GUARDS_H
#define LICTOR_PORT_GUARDS_H

/**
 * The packet guards of a port, or of its bond's members. They cover the untagged network: the
 * kernel itself drops the frames of VLANs that it has no interface for.
 */

#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/kernel/packet_guard.h"
#include "dataplane/runtime/networks/networks.h"

struct port_guards {
        struct device_backing backings[BOND_MEMBER_MAX];
        struct packet_guard *guards[BOND_MEMBER_MAX];
};

/** @guards  zeroed. */
void port_guards_init(struct port_guards *guards, const struct runtime_port_config *config);

/**
 * Open them anew, for an installed set and the interfaces that are there.
 * returns  0, or a negative errno with the error line written where the kernel would answer, too.
 */
int port_guards_open(struct port_guards *guards, const struct network_set *set,
                     const struct port_error *error);
void port_guards_close(struct port_guards *guards);

#endif
