// Reads that only Consul's RPC has in this form: the names of services, and dumps of nodes or
// services with all that belongs to them.

#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"

static void write_service_list(struct consul_read *read, struct byte_buffer *b)
{
        size_t at = consul_begin_list(b, "Services");
        struct store_iter names;
        const char *name;
        uint32_t count = 0;

        read->found.is_barred = !acl_allows_any(read->base.identity, ACL_SERVICE, ACL_READ);
        store_service_names(read->base.store, &names);
        while (selection_wants_more(&read->found) &&
               (name = store_next_service_name(&names)) != NULL) {
                if (!selection_may_list(&read->found, ACL_SERVICE, name))
                        continue;
                count++;
                pack_put_map(b, 1);
                wire_pair_text(b, "Name", name);
        }
        consul_end_list(b, at, count);
}

const struct consul_read_kind consul_service_list = {{.tables = READ_CATALOG},
                                                     .write = write_service_list};

static void put_node_info(struct consul_read *read, struct byte_buffer *b,
                          const struct node_record *node)
{
        read->found.is_filtered |=
            consul_put_node_info(b, read->base.store, node, read->base.identity);
}

static void write_node_info(struct consul_read *read, struct byte_buffer *b)
{
        const struct node_record *node = store_node_get(read->base.store, read->base.name);
        // No node is imported from a peer.
        const bool is_shown = node != NULL && *read->base.options.peer == '\0' &&
                              selection_sees(&read->found, &node->head);

        wire_put_name(b, "Dump");
        pack_put_array(b, is_shown);
        if (is_shown)
                put_node_info(read, b, node);
}

const struct consul_read_kind consul_node_info = {
    {.argument = READ_ARGUMENT(node), .key = &read_by_node}, .write = write_node_info};

static void write_node_dump(struct consul_read *read, struct byte_buffer *b)
{
        const struct node_record *node;
        size_t at = consul_begin_list(b, "Dump");
        struct store_iter it;
        uint32_t count = 0;

        read->found.is_barred = !acl_allows_any(read->base.identity, ACL_NODE, ACL_READ);
        store_nodes(read->base.store, &it);
        while (*read->base.options.peer == '\0' &&
               (node = selection_next(&read->found, &it)) != NULL) {
                if (!read_row_passes(&read->base, node))
                        continue;
                put_node_info(read, b, node);
                count++;
        }
        consul_end_list(b, at, count);
}

const struct consul_read_kind consul_node_dump = {{.rows = ROWS_NODE_DUMPS, .tables = READ_HEALTH},
                                                  .write = write_node_dump};

static void select_service_dump(const struct read *read, struct selection *out)
{
        const struct service_record *service;
        struct store_iter it;

        store_services(read->store, &it);
        while ((service = selection_next(out, &it)) != NULL) {
                if (!read->options.use_service_kind ||
                    strcmp(service->service.kind, read->options.service_kind) == 0)
                        selection_add(out, service);
        }
}

static void write_service_dump(struct consul_read *read, struct byte_buffer *b)
{
        consul_write_rows(read, b);
        wire_put_name(b, "Gateways");
        pack_put_nil(b);
}

const struct consul_read_kind consul_service_dump = {{.rows = ROWS_INSTANCES,
                                                      .select = select_service_dump,
                                                      .tables = READ_HEALTH,
                                                      .may_merge = true},
                                                     .write = write_service_dump,
                                                     .pair_count = 2};
