#ifndef LICTOR_NETWORKS_H
#define LICTOR_NETWORKS_H

/**
 * The networks of a running port: what its workers answer for, and its kernel interfaces. They are
 * replaced as a set. All that a configuration can make fail happens while a set is prepared, which
 * does not touch the port.
 */

#include <pthread.h>

#include "dataplane/packet/trunk.h"
#include "dataplane/port/ethdev/taps.h"
#include "dataplane/port/handover/devices.h"
#include "dataplane/runtime/networks/network_config.h"

struct network_state {
        struct network network;
        bool wants_tap; /* it has an interface, and not one of net_tap's */
        int tap;        /* -1: none yet */
        bool is_attached;
        bool is_complete; /* the kernel has its addresses and routes */
};

struct network_set {
        unsigned count;
        struct network_state states[TRUNK_HOST_MAX];
        struct trunk trunk; /* filled when the set is installed */
};

/* Set up by the control thread, then the recovery thread's. */
struct networks {
        const struct frame_host *_Atomic published; /* the first host; workers read it under RCU */
        const struct frame_host *port;              /* MAC, MTU and DNS port of all */
        size_t port_index;
        struct taps *taps;
        struct network_set *set;
        pthread_mutex_t lock; /* of the set and its descriptors, against an upgrade */
        struct handover_device handover;
        struct inherited_network *inherited; /* what a predecessor gave the kernel */
        unsigned inherited_count;
};

/** Whether the port's own kernel interface is an ethdev (exception.h), which its caller opens. */
bool networks_use_net_tap(const struct runtime_port_config *config);

/**
 * Read a checked configuration, and make the interfaces that are new. Waits for the kernel.
 * @running  the port's configuration so far, or NULL.
 * returns   0, or a negative errno with the error line written.
 */
int network_set_prepare(const struct runtime_port_config *config,
                        const struct runtime_port_config *running, struct network_set **out,
                        const struct port_error *error);

/** returns  the network that has this interface, or NULL. */
struct network_state *network_set_find(struct network_set *set, const char *interface);

/** For one that was not installed. NULL is allowed. */
void network_set_destroy(struct network_set *take_set);

/** Give the workers another set, and remove what only the last one had. Waits for a grace period.
 */
void networks_install(struct networks *networks, struct network_set *take_set);

/**
 * Give the kernel what it lacks: after networks_install, or as an interface was deleted.
 * returns  how many interfaces were made anew, or a negative errno with the error line written.
 */
int networks_complete(struct networks *networks, const struct port_error *error);

/** No worker uses them any more. Fine for zeroed ones. */
void networks_fini(struct networks *networks);

/** Take part in upgrades, once the first set is installed. */
void networks_enlist(struct networks *networks, const char *port_name);

/** returns  the descriptor of a predecessor's interface, or -1. */
int networks_inherit_tap(const char *interface);

/** Remove the addresses and routes that only the predecessor had, once it has yielded. */
void networks_prune_inherited(struct networks *networks);

#endif
