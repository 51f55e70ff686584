#ifndef CONTROL_GOSSIP_MEMBER_ADMISSION_H
#define CONTROL_GOSSIP_MEMBER_ADMISSION_H

/** Decides who may be a member of this agent's pools, by the rules of Consul's agents. Pure. */

#include "control/gossip/member/member_tags.h"
#include "control/gossip/swim/message.h"

#define ADMISSION_TEXT_MAX 600u

/* This agent's own values, with which members are compared. Texts are borrowed. */
struct admission {
        bool wan; /* the WAN pool */
        const char *name;
        const char *node_id;
        const char *datacenter;
        const char *segment;
};

/**
 * Whether a member that announces itself is admitted.
 * @why  why not, for the operator.
 */
bool admission_of_member(const struct admission *admission, struct pack_slice name,
                         const struct member_info *info, char why[ADMISSION_TEXT_MAX]);

/**
 * Whether a group may be joined, by the rows of its push/pull: each member must be admitted, and no
 * two living ones may have the same node ID.
 */
bool admission_of_group(const struct admission *admission, const struct gossip_node_state rows[],
                        uint32_t count, char why[ADMISSION_TEXT_MAX]);

/** Write the complaint about two members with the same node ID. */
void admission_put_twins(struct pack_slice name, const char *node_id, struct pack_slice other,
                         char why[ADMISSION_TEXT_MAX]);

#endif
