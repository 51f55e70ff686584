#ifndef LICTOR_CONSUL_MIRROR_RPC_DUMP_H
#define LICTOR_CONSUL_MIRROR_RPC_DUMP_H

/**
 * Reads nodes with their services and checks, as Consul's servers answer Internal.NodeDump (all
 * nodes) and Internal.NodeInfo (one), and the parts that a mirror asks for. Pure; bytes may be
 * hostile.
 */

#include "control/cluster/consul_mirror/source.h"
#include "control/wire/consul_codec/args.h"

struct consul_node {
        struct catalog_node node;
        struct catalog_service *services;
        struct catalog_check *checks;
        size_t service_count, check_count;
};

struct consul_dump {
        struct consul_node *nodes;
        size_t node_count;
        struct consul_meta meta;
};

/**
 * Read an answer.
 * @datacenter  of the nodes, which the answer does not contain; borrowed as long as @out.
 * @arena       gets the texts and arrays.
 * returns      0 or -EBADMSG.
 */
int consul_dump_get(struct pack_slice body, const char *datacenter, struct arena *arena,
                    struct consul_dump *out);

/**
 * Read the answer to the call for a part of the catalog.
 * @out     its queries are to be released in any case.
 * returns  0 or -EBADMSG.
 */
int consul_part_get(enum mirror_kind kind, struct pack_slice body, struct arena *arena,
                    struct mirror_answer *out);

#endif
