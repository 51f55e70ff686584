#ifndef CONTROL_START_PRIVILEGES_H
#define CONTROL_START_PRIVILEGES_H

/** What the agent's process may do, and what it leaves behind when it crashes. */

#include "control/config/config.h"

/**
 * Keep only the capabilities that the configured ports need, which they do again whenever a device
 * is reopened, and pass none on to scripts. Root stays root. Unless enable_debug is set, core dumps
 * are switched off, since memory holds keys and tokens.
 * context  before any thread starts: capabilities belong to threads.
 * returns  0 or a negative errno.
 */
int privileges_drop(const struct config *config);

/** The part about core dumps, for a reload. Only a restart allows them again. */
void privileges_limit_dumps(const struct config *config);

#endif
