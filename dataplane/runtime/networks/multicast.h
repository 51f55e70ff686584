#ifndef LICTOR_MULTICAST_H
#define LICTOR_MULTICAST_H

/** MLD on DPDK ports: lcores notice queries, and the recovery thread writes the reports. */

#include "dataplane/packet/mld.h"
#include "dataplane/packet/trunk.h"
#include "dataplane/port/ethdev/port_ethdev.h"
#include "dataplane/runtime/runtime.h"
#include "dataplane/worker/handler.h"
#include "dataplane/worker/spsc_ring.h"

#define MULTICAST_QUERY_MAX TRUNK_HOST_MAX /* a switch may ask in all VLANs at once */

struct multicast_query {
        struct mld_query query;
        uint16_t vlan;
        uint8_t port_index;
};

/* An lcore's handler. It takes no frame, since a kernel interface has groups of its own. */
struct multicast_listener {
        struct handler handler;
        const struct worker *worker;
        uint64_t solicited[RUNTIME_PORT_MAX]; /* other frames for solicited-node groups, by port */
        unsigned pushed;
        struct spsc_ring ring;
        void *slots[MULTICAST_QUERY_MAX];
        /* More than the ring holds, so that none is overwritten while it is being taken. */
        struct multicast_query queries[2 * MULTICAST_QUERY_MAX];
};

/** Give a worker one. returns  it, to be freed once the worker has stopped; NULL without memory. */
struct multicast_listener *multicast_listener_create(struct worker *w);

/** returns  false when no query waits. context  one thread beside the worker. */
bool multicast_listener_take(struct multicast_listener *listener, struct multicast_query *out);

/* The reports of a port. All zero at first. */
struct multicast_reporter {
        const struct trunk *trunk;                  /* borrowed until the next multicast_join */
        const struct ethdev_destination *addresses; /* likewise */
        size_t address_count;
        struct mld_timer timers[TRUNK_HOST_MAX];
        enum mld_report kind; /* being written, for this host and from this address on */
        unsigned host;
        size_t next;
};

/** Begin to report these addresses' groups, and no others. */
void multicast_join(struct multicast_reporter *r, const struct trunk *trunk,
                    const struct ethdev_destination addresses[], size_t count);

/** Have a query answered, if it concerns one of the groups. */
void multicast_ask(struct multicast_reporter *r, const struct multicast_query *query,
                   uint64_t now_ms, uint32_t random);

/** Write the next reports that are due. returns  how many; 0: none is. */
unsigned multicast_write_reports(struct multicast_reporter *r, uint64_t now_ms,
                                 struct frame_announcement out[FRAME_ANNOUNCEMENT_MAX]);

#endif
