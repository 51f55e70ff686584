#include "control/cluster/server/bootstrap/versions.h"

#include <string.h>

#include "control/state/fsm/command.h"

// A server that was replaced by one with the same ID may be known twice: the older one counts.
static uint32_t version_of(const char *node_id, const struct server_sighting sightings[],
                           size_t count)
{
        uint32_t lowest = UINT32_MAX;

        for (size_t i = 0; i < count; i++)
                if (strcmp(sightings[i].node_id, node_id) == 0 &&
                    sightings[i].command_version < lowest)
                        lowest = sightings[i].command_version;
        return lowest == UINT32_MAX || lowest == 0 ? 1 : lowest;
}

uint8_t versions_readable(const struct raft_configuration *configuration, const char *own_id,
                          const struct server_sighting sightings[], size_t count)
{
        uint32_t readable = COMMAND_VERSION;

        for (unsigned i = 0; i < configuration->server_count; i++) {
                const char *node_id = configuration->servers[i].node_id;
                uint32_t version = strcmp(node_id, own_id) == 0
                                       ? COMMAND_VERSION
                                       : version_of(node_id, sightings, count);

                if (version < readable)
                        readable = version;
        }
        return (uint8_t)readable;
}
