#ifndef LICTOR_AUTOPILOT_MEMBERSHIP_H
#define LICTOR_AUTOPILOT_MEMBERSHIP_H

/** Decides how the leader brings the Raft configuration in line with the servers known. Pure. */

#include "control/cluster/server/discovery.h"
#include "raft/core/raft.h"

#define MEMBERSHIP_CHANGE_MAX SERVER_KNOWN_MAX

enum membership_kind {
        MEMBERSHIP_ADD,     /* a new server, without a vote */
        MEMBERSHIP_MOVE,    /* a server has a new address */
        MEMBERSHIP_DROP,    /* a server left */
        MEMBERSHIP_REPLACE, /* remove the server whose address a new one has */
};

/* One change of the configuration. Pointers are borrowed from membership_plan's arguments. */
struct membership_change {
        enum membership_kind kind;
        const struct server_info *server; /* as discovery knows it; REPLACE: the new one */
        const struct raft_server *peer;   /* as the configuration has it; ADD: NULL */
};

/**
 * List the changes that are due, the most urgent first.
 * A server that came back with an empty disk has a new ID: the one that had its name or its address
 * is removed before it is added, so that nobody waits for the votes of a server that is no more.
 * @members  as discovery lists them, this server first.
 * returns   how many.
 */
size_t membership_plan(const struct raft_configuration *configuration,
                       const struct server_member members[], size_t count,
                       struct membership_change out[MEMBERSHIP_CHANGE_MAX]);

#endif
