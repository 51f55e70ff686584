#ifndef LICTOR_AGENT_DNS_DATACENTERS_H
#define LICTOR_AGENT_DNS_DATACENTERS_H

/**
 * Catalogs of other datacenters. After a few questions for one its catalog is followed, so that the
 * workers answer its names, until none has come for dataplane.datacenter_idle. A server follows the
 * servers there; a client follows a server of its own datacenter, which does so for all clients.
 *
 * context  the control thread.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "control/agent/agent.h"

struct relay_incoming;

/** Start without following any. returns  NULL when out of memory. */
struct datacenters *datacenters_start(struct agent *agent);

/** Stop following. Workers may still read the tables. NULL is allowed and does nothing. */
void datacenters_stop(struct datacenters *datacenters);
/** Free all, after the loop's last turn. NULL is allowed and does nothing. */
void datacenters_free(struct datacenters *take_datacenters);

/** Count a name that another datacenter's servers answered. */
void datacenters_note(struct datacenters *datacenters, const char *name);

/** Answer a client that wants to follow another datacenter. */
void datacenters_serve(struct datacenters *datacenters, const char *name,
                       struct relay_incoming *take_incoming, const uint8_t *bytes, size_t len);

/** Take over changed settings. */
void datacenters_configure(struct datacenters *datacenters);

struct datacenter_state {
        char name[64];
        bool answered; /* the workers answer its names */
        uint64_t age_ms;
        uint64_t entries;
};

/** List the followed datacenters. @out  the first @max. returns  how many there are. */
size_t datacenters_states(const struct datacenters *datacenters, struct datacenter_state out[],
                          size_t max);

#endif
