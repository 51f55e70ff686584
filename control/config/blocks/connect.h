#ifndef LICTOR_BLOCKS_CONNECT_H
#define LICTOR_BLOCKS_CONNECT_H

/** The block `connect`, and what implies it. */

#include "control/config/config.h"

/** Whether the endpoints of the service mesh answer. They do unless they are switched off. */
bool config_connect_enabled(const struct config *config);

/**
 * Whether the mesh was asked for, so that the leader makes the certificate authority at once.
 * Otherwise it is made at its first use: older versions cannot open a data folder that has one.
 */
bool config_connect_requested(const struct config *config);

/** auto_config's JWT from the environment or the settings; "" if it is in a file. */
const char *config_intro_token(const json_t *merged);

#endif
