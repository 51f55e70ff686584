#ifndef CONTROL_STATE_FSM_VIRTUAL_IP_H
#define CONTROL_STATE_FSM_VIRTUAL_IP_H

/**
 * Virtual addresses, from 240.0.0.0/4. A service gets one with its first proxy, native instance or
 * config entry, and keeps it until these and its instances are gone. The state machine assigns
 * them, from the moment that the cluster has a certificate authority or such an entry; until then
 * its data stays readable for older versions. Pure.
 */

#include "control/state/store/store_write.h"

/* Documents by service: Name, Address, and the list Manual of further addresses. */
#define VIRTUAL_IP_KIND "virtual-ip"
/* The document with the number of addresses given out so far. */
#define VIRTUAL_IP_POOL_KIND "virtual-ip-pool"
#define VIRTUAL_IP_POOL_NAME "used"
/* The tagged address of proxies and native instances. */
#define VIRTUAL_IP_TAG "consul-virtual"

/** store_set_service(), with the tagged address where it is due. */
int virtual_ip_set_service(struct store *s, const struct catalog_service *service,
                           struct error *error);
/** Assign and release addresses for the changes of the open command, before its commit. */
void virtual_ip_settle(struct store *s);
/** catalog_service_equal(), but for a virtual address that servers have added to @known. */
bool virtual_ip_same_service(const struct catalog_service *own,
                             const struct catalog_service *known);

#endif
