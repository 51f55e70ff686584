#include <stdlib.h>
#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/request/request_log.h"
#include "control/api/request/service_counts.h"
#include "control/api/v1/tag_set.h"
#include "control/state/query/query.h"
#include "control/state/records/address.h"

#define NAMES (CONSUL_TABLE(STORE_NODES) | CONSUL_TABLE(STORE_SERVICES))

// With connect any service may be a proxy of the one asked for, so all of the catalog counts.
uint64_t consul_service_index(const struct consul_read *read)
{
        return read->query.options.connect
                   ? consul_tables_index(read, CONSUL_CATALOG)
                   : store_service_index(read->store, read->query.service_name);
}

void consul_watch_service(const struct consul_read *read)
{
        if (read->query.options.connect)
                consul_watch_tables(read, CONSUL_CATALOG);
        else
                store_watch_name(read->store, consul_next_watch(read), STORE_WATCH_SERVICE,
                                 read->query.service_name);
}

void consul_walk_service(const struct consul_read *read, struct store_iter *it)
{
        if (read->query.options.connect)
                store_mesh_instances(read->store, read->query.service_name, it);
        else
                store_instances(read->store, read->query.service_name, it);
}

uint64_t consul_node_index(const struct consul_read *read)
{
        return store_node_index(read->store, read->query.node);
}

void consul_watch_node(const struct consul_read *read)
{
        store_watch_name(read->store, consul_next_watch(read), STORE_WATCH_NODE, read->query.node);
}

const char *consul_needs_node(const struct consul_query *query)
{
        return query->node[0] == '\0' ? "Must provide node" : NULL;
}

// --- Nodes.

static void put_node(const struct consul_items *items, const void *record)
{
        consul_put_node(items->b, record);
}

static void write_nodes(const struct consul_read *read, struct byte_buffer *b)
{
        const struct node_record *node;
        struct consul_items items;
        struct store_iter it;

        consul_items_begin(&items, read, b, "Nodes", api_write_node, put_node);
        store_nodes(read->store, &it);
        while (consul_items_want_more(&items) && (node = store_next_node(&it)) != NULL) {
                if (consul_sees(read, &node->head) && consul_node_matches(read, node->node.name))
                        consul_items_add(&items, node->node.name, node);
        }
        consul_items_end(&items);
}

const struct consul_read_kind consul_list_nodes = {
    .tables = CONSUL_TABLE(STORE_NODES), .write = write_nodes, .selectors = api_node_selectors};

// --- Names of services and their tags.

static void put_tags(struct byte_buffer *b, const char *service, struct tag_set *set)
{
        size_t at = consul_begin_list(b, service);

        tag_set_order(set);
        for (size_t i = 0; i < set->count; i++)
                pack_put_text(b, set->tags[i]);
        consul_end_list(b, at, (uint32_t)set->count);
}

// The tags of a service's instances that match, as do their nodes. returns  whether there are any.
static bool collect_tags(const struct consul_read *read, const char *name, bool needs_node,
                         struct tag_set *set)
{
        const struct service_record *service;
        struct store_iter it;
        bool any = false;

        set->count = 0;
        store_instances(read->store, name, &it);
        while ((service = store_next_service(&it)) != NULL) {
                if (!(needs_node ? consul_sees(read, &service->head)
                                 : consul_may_list(read, ACL_SERVICE, service->service.name)) ||
                    !consul_node_matches(read, service->service.node) ||
                    !api_filter_keeps(read->service->agent->api, read->filter,
                                      api_write_service_node, service))
                        continue;
                any = true;
                tag_set_add(set, &service->service.tags);
        }
        return any;
}

static void write_services(const struct consul_read *read, struct byte_buffer *b)
{
        const bool needs_node = api_filter_reads_node(read->filter);
        const bool is_barred =
            consul_is_barred(read, ACL_SERVICE) || (needs_node && consul_is_barred(read, ACL_NODE));
        struct byte_buffer pairs = BYTE_BUFFER_INIT;
        struct tag_set set = {NULL, 0, 0};
        struct store_iter names;
        const char *name;
        uint32_t count = 0;

        store_service_names(read->store, &names);
        while (!consul_list_is_settled(read, is_barred) &&
               (name = store_next_service_name(&names)) != NULL) {
                if (!consul_may_list(read, ACL_SERVICE, name) ||
                    !collect_tags(read, name, needs_node, &set))
                        continue;
                put_tags(&pairs, name, &set);
                count++;
        }
        wire_put_name(b, "Services");
        pack_put_map(b, count);
        if (pairs.len > 0)
                byte_buffer_append(b, pairs.bytes, pairs.len);
        byte_buffer_fini(&pairs);
        free(set.tags);
}

static const char *needs_no_peer(const struct consul_query *query)
{
        return query->options.peer[0] != '\0'
                   ? "listing service names imported from a peer is not supported"
                   : NULL;
}

const struct consul_read_kind consul_list_services = {.check = needs_no_peer,
                                                      .tables = NAMES,
                                                      .write = write_services,
                                                      .selectors = api_service_node_selectors,
                                                      .pair = "Services",
                                                      .empty = CONSUL_NIL};

static void write_service_list(const struct consul_read *read, struct byte_buffer *b)
{
        const bool is_barred = consul_is_barred(read, ACL_SERVICE);
        struct store_iter names;
        const char *name;
        uint32_t count = 0;
        size_t at = consul_begin_list(b, "Services");
        store_service_names(read->store, &names);
        while (!consul_list_is_settled(read, is_barred) &&
               (name = store_next_service_name(&names)) != NULL) {
                if (!consul_may_list(read, ACL_SERVICE, name))
                        continue;
                count++;
                pack_put_map(b, 1);
                wire_pair_text(b, "Name", name);
        }
        consul_end_list(b, at, count);
}

const struct consul_read_kind consul_service_list = {.tables = NAMES, .write = write_service_list};

// --- Instances of one service, or at one address.

static void put_service_node(const struct consul_items *items, const void *record)
{
        const struct service_record *service = record;

        consul_put_service_node(items->b, store_node_get(items->read->store, service->service.node),
                                service);
}

static bool has_tags(const struct consul_query *query, const struct catalog_service *service)
{
        for (uint32_t i = 0; query->options.tag_filter && i < query->options.tags.count; i++) {
                if (!text_list_has(&service->tags, query->options.tags.items[i]))
                        return false;
        }
        return true;
}

bool consul_is_wanted(const struct consul_read *read, const struct service_record *service)
{
        const struct consul_query *query = &read->query;

        return (!query->options.connect || query_is_mesh_of(service, query->service_name)) &&
               consul_sees(read, &service->head) && has_tags(query, &service->service) &&
               consul_node_matches(read, service->service.node);
}

static void walk_instances(const struct consul_read *read, struct store_iter *it)
{
        uint8_t key[ADDRESS_KEY_MAX];
        struct lictor_address address;

        if (read->query.options.service_address[0] == '\0')
                consul_walk_service(read, it);
        else if (address_parse(read->query.options.service_address, &address))
                store_services_by_address(read->store, key, address_key_make(&address, key), it);
        else
                store_instances(read->store, "", it);
}

static void write_service_nodes(const struct consul_read *read, struct byte_buffer *b)
{
        // Proxies tell where their destination is.
        const bool is_permitted =
            !read->query.options.connect ||
            acl_allows(read->identity, ACL_SERVICE, ACL_READ, read->query.service_name);
        const struct service_record *service;
        struct consul_items items;
        struct store_iter it;

        consul_items_begin_instances(&items, read, b, "ServiceNodes", api_write_service_node,
                                     put_service_node);
        walk_instances(read, &it);
        while (is_permitted && consul_items_want_more(&items) &&
               (service = store_next_service(&it)) != NULL) {
                if (consul_is_wanted(read, service))
                        consul_items_add(&items, service->service.node, service);
        }
        consul_items_end(&items);
        if (read->query.service_name[0] != '\0')
                service_counts_add_rpc(api_query_counts(read->service->agent->api)->services,
                                       &read->query,
                                       read->query.options.connect ? ENDPOINT_CATALOG_CONNECT
                                                                   : ENDPOINT_CATALOG_SERVICE,
                                       items.count == 0);
}

static const char *needs_service(const struct consul_query *query)
{
        return query->service_name[0] == '\0' && query->options.service_address[0] == '\0'
                   ? "Must provide service name"
                   : NULL;
}

static uint64_t instances_index(const struct consul_read *read)
{
        return read->query.options.service_address[0] == '\0' ? consul_service_index(read)
                                                              : consul_tables_index(read, NAMES);
}

static void watch_instances(const struct consul_read *read)
{
        if (read->query.options.service_address[0] == '\0')
                consul_watch_service(read);
        else
                consul_watch_tables(read, NAMES);
}

const struct consul_read_kind consul_service_nodes = {.check = needs_service,
                                                      .index = instances_index,
                                                      .watch = watch_instances,
                                                      .write = write_service_nodes,
                                                      .selectors = api_service_node_selectors};

// --- Services of one node.

const struct node_record *consul_readable_node(const struct consul_read *read)
{
        const struct node_record *node = store_node_get(read->store, read->query.node);

        // No node is imported from a peer.
        return node != NULL && *read->query.options.peer == '\0' && consul_sees(read, &node->head)
                   ? node
                   : NULL;
}

static void write_node_services(const struct consul_read *read, struct byte_buffer *b)
{
        const struct node_record *node = consul_readable_node(read);
        const struct service_record *service;
        struct byte_buffer pairs = BYTE_BUFFER_INIT;
        struct store_iter it;
        uint32_t count = 0;

        wire_put_name(b, "NodeServices");
        if (node == NULL) {
                pack_put_nil(b);
                return;
        }
        store_services_of_node(read->store, read->query.node, &it);
        while ((service = store_next_service(&it)) != NULL) {
                if (!consul_sees(read, &service->head) ||
                    !api_filter_keeps(read->service->agent->api, read->filter, api_write_service,
                                      service))
                        continue;
                pack_put_text(&pairs, service->service.id);
                consul_put_service(&pairs, service);
                count++;
        }
        pack_put_map(b, 2);
        wire_put_name(b, "Node");
        consul_put_node(b, node);
        wire_put_name(b, "Services");
        pack_put_map(b, count);
        if (pairs.len > 0)
                byte_buffer_append(b, pairs.bytes, pairs.len);
        byte_buffer_fini(&pairs);
}

const struct consul_read_kind consul_node_services = {.check = consul_needs_node,
                                                      .index = consul_node_index,
                                                      .watch = consul_watch_node,
                                                      .write = write_node_services,
                                                      .selectors = api_service_selectors};

static void put_service(const struct consul_items *items, const void *record)
{
        consul_put_service(items->b, record);
}

static void write_node_service_list(const struct consul_read *read, struct byte_buffer *b)
{
        const struct service_record *service;
        struct consul_items items;
        struct store_iter it;

        wire_put_name(b, "NodeServices");
        pack_put_map(b, 2);
        wire_put_name(b, "Node");
        consul_put_node(b, consul_readable_node(read));
        consul_items_begin_instances(&items, read, b, "Services", api_write_service, put_service);
        store_services_of_node(read->store, read->query.node, &it);
        while (consul_items_want_more(&items) && (service = store_next_service(&it)) != NULL) {
                if (consul_sees(read, &service->head))
                        consul_items_add(&items, read->query.node, service);
        }
        consul_items_end(&items);
}

const struct consul_read_kind consul_node_service_list = {.check = consul_needs_node,
                                                          .index = consul_node_index,
                                                          .watch = consul_watch_node,
                                                          .write = write_node_service_list,
                                                          .selectors = api_service_selectors};
