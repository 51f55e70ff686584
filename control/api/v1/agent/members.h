#ifndef LICTOR_API_V1_AGENT_MEMBERS_H
#define LICTOR_API_V1_AGENT_MEMBERS_H

// A copy of the members of gossip pools, which a thread may read.

#include <netinet/in.h>

#include "control/base/bytes/arena.h"
#include "control/gossip/member/members.h"

struct api_members {
        struct serf_member *items;
        size_t count;
        struct arena arena;
};

// The members of one pool and then of another; either may be NULL. Never NULL.
struct api_members *api_members_copy(const struct serf *first, const struct serf *second);
void api_members_release(void *take_members);

// returns  @out
const char *api_member_address(const struct serf_member *member, char out[INET6_ADDRSTRLEN]);

#endif
