#ifndef LICTOR_NETWORK_CONFIG_H
#define LICTOR_NETWORK_CONFIG_H

/** The networks of a port's configuration: first its own, then those of "vlans". Opens nothing. */

#include "dataplane/port/network.h"
#include "dataplane/port/port_error.h"
#include "dataplane/runtime/runtime.h"

/** Check those of all ports. returns  0, or a negative errno with the error line written. */
int network_config_check(const struct runtime_config *config, const struct port_error *error);

/** Read one, as far as it is valid. returns  false from the number of networks on. */
bool network_config_get(const struct runtime_port_config *port, size_t index, struct network *out);

/**
 * Find what becomes of a running port in another configuration.
 * returns  the port that differs only in what a reload changes, or NULL.
 */
const struct runtime_port_config *network_config_match(const struct runtime_port_config *running,
                                                       const struct runtime_config *fresh);

/** The addresses of all its networks, as configured. returns  NULL from their number on. */
const char *network_config_address(const struct runtime_port_config *port, size_t index);

/** Whether two ports have the same networks. */
bool network_config_is_same(const struct runtime_port_config *a,
                            const struct runtime_port_config *b);

#endif
