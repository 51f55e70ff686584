#include "control/cluster/server/member_row.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONSUL_SERVICE "consul"
#define VERSION_MAX    64u

static const char *meta_value(const struct text_map *meta, const char *key)
{
        for (uint32_t i = 0; i < meta->count; i++) {
                if (strcmp(meta->pairs[i].key, key) == 0)
                        return meta->pairs[i].value;
        }
        return "";
}

static bool has_port(const struct service_record *service, const char *key, uint16_t port)
{
        return strtoul(meta_value(&service->service.meta, key), NULL, 10) == port;
}

static bool has_service(const struct store *store, const struct member_row *row)
{
        const struct service_record *service;
        char version[VERSION_MAX];

        if (row->info->role != MEMBER_SERVER)
                return true;
        service = store_service_get(store, row->name, CONSUL_SERVICE);
        member_build_version(row->info, version, sizeof(version));
        return service != NULL && service->service.port == row->info->port &&
               has_port(service, "grpc_port", row->info->grpc_port) &&
               has_port(service, "grpc_tls_port", row->info->grpc_tls_port) &&
               strcmp(meta_value(&service->service.meta, "version"), version) == 0;
}

// Whether the node itself is as gossip has it. That of a failed member is left as it is.
static bool has_node(const struct node_record *node, const struct member_row *row)
{
        return row->life != SERVER_ALIVE || (strcmp(node->node.address, row->address) == 0 &&
                                             strcmp(node->node.id, row->info->node_id) == 0);
}

bool member_row_exists(const struct store *store, const struct member_row *row)
{
        const struct node_record *node = store_node_get(store, row->name);

        return node != NULL && (strcmp(node->node.id, row->info->node_id) == 0 ||
                                store_check_get(store, row->name, MEMBER_ALIVE_CHECK) != NULL);
}

bool member_row_is_current(const struct store *store, const struct member_row *row)
{
        const struct node_record *node = store_node_get(store, row->name);
        const struct check_record *check = store_check_get(store, row->name, MEMBER_ALIVE_CHECK);

        return node != NULL && has_node(node, row) && check != NULL &&
               strcmp(check->check.status, row->life == SERVER_ALIVE ? "passing" : "critical") ==
                   0 &&
               has_service(store, row);
}

void member_row_check(bool is_alive, struct catalog_check *out)
{
        *out = (struct catalog_check)CATALOG_CHECK_INIT;
        out->id = MEMBER_ALIVE_CHECK;
        out->name = "Serf Health Status";
        out->status = is_alive ? "passing" : "critical";
        out->output = is_alive ? "Agent alive and reachable" : "Agent not live or unreachable";
}

static const char *number_text(struct arena *arena, unsigned number)
{
        char text[12];
        int len = snprintf(text, sizeof(text), "%u", number);

        return arena_text(arena, text, (size_t)len);
}

static void fill_service(const struct member_row *row, struct arena *arena,
                         struct catalog_service *out)
{
        const char *replica = row->info->nonvoter ? "true" : "false";
        const uint8_t *versions = row->member->versions;
        char version[VERSION_MAX];
        struct text_pair *pairs;
        uint32_t count = 0;

        member_build_version(row->info, version, sizeof(version));
        const struct text_pair meta[] = {
            {"non_voter", replica},
            {"raft_version", row->info->raft_version},
            {"read_replica", replica},
            {"serf_protocol_current", number_text(arena, versions[2])},
            {"serf_protocol_max", number_text(arena, versions[1])},
            {"serf_protocol_min", number_text(arena, versions[0])},
            {"version", arena_text(arena, version, strlen(version))},
        };
        pairs = arena_get(arena, sizeof(meta) + 2 * sizeof(*pairs));
        if (row->info->grpc_port > 0)
                pairs[count++] =
                    (struct text_pair){"grpc_port", number_text(arena, row->info->grpc_port)};
        if (row->info->grpc_tls_port > 0)
                pairs[count++] = (struct text_pair){"grpc_tls_port",
                                                    number_text(arena, row->info->grpc_tls_port)};
        memcpy(pairs + count, meta, sizeof(meta));
        *out = (struct catalog_service)CATALOG_SERVICE_INIT;
        out->id = out->name = CONSUL_SERVICE;
        out->port = row->info->port;
        out->weight_passing = out->weight_warning = 1;
        out->meta = (struct text_map){pairs, count + (uint32_t)(sizeof(meta) / sizeof(meta[0]))};
}

// The node's tagged addresses, which its agent registers, with the old address replaced: they are
// what DNS answers.
static struct text_map move_addresses(const struct catalog_node *node, const char *address,
                                      struct arena *arena)
{
        const struct text_map *tagged = &node->tagged_addresses;
        struct text_pair *pairs = arena_get(arena, tagged->count * sizeof(*pairs));

        for (uint32_t i = 0; i < tagged->count; i++) {
                pairs[i] = tagged->pairs[i];
                if (strcmp(pairs[i].value, node->address) == 0)
                        pairs[i].value = address;
        }
        return (struct text_map){pairs, tagged->count};
}

// The node's own agent registers more of it, perhaps at this moment: the node is replaced only if
// nobody else has done so meanwhile. The check of the machine that had the name goes first, as it
// would keep the name for that one.
static void replace_node(const struct store *store, const struct node_record *node,
                         const struct member_row *row, struct arena *arena, struct command *out)
{
        const struct node_record *former = store_node_get_by_id(store, row->info->node_id);
        struct txn_op *ops = arena_get(arena, 4 * sizeof(*ops));
        struct txn_op *op = ops;

        if (strcmp(node->node.id, row->info->node_id) != 0) {
                *op = (struct txn_op){.kind = TXN_CHECK, .verb = TXN_DELETE};
                member_row_check(false, &op->check);
                op++->check.node = row->name;
        }
        *op = (struct txn_op){.kind = TXN_NODE, .verb = TXN_CAS, .node = node->node};
        op->index = (former != NULL ? former : node)->head.modify_index;
        op->node.id = row->info->node_id;
        op->node.address = row->address;
        op++->node.tagged_addresses = move_addresses(&node->node, row->address, arena);
        if (row->info->role == MEMBER_SERVER) {
                *op = (struct txn_op){.kind = TXN_SERVICE, .verb = TXN_SET};
                fill_service(row, arena, &op->service);
                op++->service.node = row->name;
        }
        *op = (struct txn_op){.kind = TXN_CHECK, .verb = TXN_SET};
        member_row_check(true, &op->check);
        op++->check.node = row->name;
        *out = (struct command){.type = COMMAND_TXN};
        out->txn = (struct command_txn){ops, (uint32_t)(op - ops)};
}

// The metadata of a node until its agent registers its own.
static struct text_map version_meta(const struct member_row *row, struct arena *arena)
{
        struct text_pair *pair = arena_get(arena, sizeof(*pair));
        char *version = arena_get(arena, VERSION_MAX);

        member_build_version(row->info, version, VERSION_MAX);
        *pair = (struct text_pair){"consul-version", version};
        return (struct text_map){pair, *version != '\0'};
}

void member_row_write(const struct store *store, const struct member_row *row, struct arena *arena,
                      struct command *out)
{
        const struct node_record *node = store_node_get(store, row->name);
        struct command_register *reg = &out->reg;

        if (node != NULL && !has_node(node, row)) {
                replace_node(store, node, row, arena, out);
                return;
        }
        *out = (struct command){.type = COMMAND_REGISTER};
        reg->node = (struct catalog_node)CATALOG_NODE_INIT;
        reg->node.name = row->name;
        reg->node.id = row->info->node_id;
        reg->node.address = row->address;
        reg->node.datacenter = row->info->datacenter;
        reg->node.meta = version_meta(row, arena);
        reg->skip_node_update = true;
        reg->has_service = row->info->role == MEMBER_SERVER;
        reg->service = (struct catalog_service)CATALOG_SERVICE_INIT;
        if (reg->has_service)
                fill_service(row, arena, &reg->service);
        reg->checks = arena_get(arena, sizeof(*reg->checks));
        reg->check_count = 1;
        member_row_check(row->life == SERVER_ALIVE, reg->checks);
}
