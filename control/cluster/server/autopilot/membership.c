#include "control/cluster/server/autopilot/membership.h"

#include <string.h>

static const struct raft_server *find_peer(const struct raft_configuration *configuration,
                                           const char *node_id)
{
        for (unsigned i = 0; i < configuration->server_count; i++) {
                if (strcmp(configuration->servers[i].node_id, node_id) == 0)
                        return &configuration->servers[i];
        }
        return NULL;
}

static bool is_known(const struct server_member members[], size_t count, const char *node_id)
{
        for (size_t i = 0; i < count; i++) {
                if (strcmp(members[i].info.node_id, node_id) == 0)
                        return true;
        }
        return false;
}

// Find the server that a new one with the same address has replaced. One that is known by its ID
// has moved away and keeps its place.
static const struct raft_server *find_predecessor(const struct raft_configuration *configuration,
                                                  const struct server_member members[],
                                                  size_t count, const char *address)
{
        for (unsigned i = 0; i < configuration->server_count; i++) {
                const struct raft_server *peer = &configuration->servers[i];

                if (strcmp(peer->address, address) == 0 && !is_known(members, count, peer->node_id))
                        return peer;
        }
        return NULL;
}

size_t membership_plan(const struct raft_configuration *configuration,
                       const struct server_member members[], size_t count,
                       struct membership_change out[MEMBERSHIP_CHANGE_MAX])
{
        const struct raft_server *peer;
        size_t planned = 0;

        for (size_t i = 0; i < count; i++) {
                const struct server_info *server = &members[i].info;

                peer = find_peer(configuration, server->node_id);
                if (peer != NULL && members[i].life == SERVER_LEFT)
                        out[planned++] = (struct membership_change){MEMBERSHIP_DROP, server, peer};
                else if (peer != NULL && members[i].life == SERVER_ALIVE &&
                         strcmp(peer->address, server->address) != 0)
                        out[planned++] = (struct membership_change){MEMBERSHIP_MOVE, server, peer};
        }
        // The first member is this server, which another one has to add.
        for (size_t i = 1; i < count; i++) {
                const struct server_info *server = &members[i].info;

                if (members[i].life != SERVER_ALIVE ||
                    find_peer(configuration, server->node_id) != NULL)
                        continue;
                peer = find_predecessor(configuration, members, count, server->address);
                out[planned++] = (struct membership_change){
                    peer != NULL ? MEMBERSHIP_REPLACE : MEMBERSHIP_ADD, server, peer};
        }
        return planned;
}
