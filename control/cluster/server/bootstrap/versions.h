#ifndef LICTOR_BOOTSTRAP_VERSIONS_H
#define LICTOR_BOOTSTRAP_VERSIONS_H

/** Which commands all servers of a cluster can read, while an upgrade is under way. */

#include "control/cluster/server/bootstrap/hello.h"
#include "raft/core/raft.h"

/**
 * Find the newest command version that every server of the configuration reads, by what gossip says
 * of them. A server that gossip does not know, or that says nothing of it, reads version 1.
 * @own_id  the asking server, which reads COMMAND_VERSION.
 */
uint8_t versions_readable(const struct raft_configuration *configuration, const char *own_id,
                          const struct server_sighting sightings[], size_t count);

#endif
