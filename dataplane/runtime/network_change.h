#ifndef LICTOR_NETWORK_CHANGE_H
#define LICTOR_NETWORK_CHANGE_H

/** A reload of the ports' addresses, gateways and VLANs: prepared, then applied or discarded. */

#include "dataplane/runtime/networks/network_config.h"

struct network_change;

/**
 * Prepare the ports that network_config_match finds in @fresh, which has been checked.
 * @out     NULL when none of them changes.
 * returns  0, or a negative errno with the error line written.
 * context  waits for the kernel: not the control thread.
 */
int network_change_prepare(const struct runtime_config *running, const struct runtime_config *fresh,
                           struct network_change **out, const struct port_error *error);

/**
 * Have the recovery thread apply or discard a change, at once and in order. NULL is allowed.
 * @rt  NULL while none runs: the change is discarded here.
 */
void network_change_finish(struct runtime *rt, struct network_change *take_change, bool must_apply);

/** Carry out the changes that wait. context  the recovery thread. */
void network_changes_run(struct runtime *rt);

#endif
