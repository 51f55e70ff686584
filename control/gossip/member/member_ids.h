#ifndef CONTROL_GOSSIP_MEMBER_MEMBER_IDS_H
#define CONTROL_GOSSIP_MEMBER_MEMBER_IDS_H

/**
 * Finds members by their node ID. It is not told when members change or leave, so what it finds has
 * to be compared with the member itself. Pure.
 */

#include "control/base/bytes/id_table.h"
#include "control/base/msgpack/pack.h"

struct member_ids {
        struct id_table table;
};

/** Begin with none; free them all. */
void member_ids_init(struct member_ids *ids);
void member_ids_fini(struct member_ids *ids);

/**
 * Note a member's ID; another member with the same ID is forgotten. Without memory nothing changes.
 */
void member_ids_put(struct member_ids *ids, const char *node_id, struct pack_slice name);

/** returns  the name of the latest member with this ID, or NULL. Borrowed until the next put. */
const char *member_ids_find(const struct member_ids *ids, const char *node_id);

/** returns  how many IDs are held. */
size_t member_ids_count(const struct member_ids *ids);

/** Forget all members. */
void member_ids_clear(struct member_ids *ids);

#endif
