#ifndef LICTOR_BLOCKS_REFLECT_H
#define LICTOR_BLOCKS_REFLECT_H

// Questions about the addresses of dataplane.reflect.

#include "control/config/config.h"
#include "dataplane/port/net_address.h"

/** Whether an address is bound to a service. */
bool config_reflect_binds(const struct config *config, const struct net_address *address);

/** Check the bindings against the driver and the ports. returns  0, or -EINVAL with the error. */
int config_reflect_check(const struct config *config, char *error, size_t error_size);

#endif
