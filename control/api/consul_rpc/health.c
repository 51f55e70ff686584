#include <string.h>
#include <strings.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/request/request_log.h"
#include "control/api/request/service_counts.h"
#include "control/api/v1/internal_ui.h"

// --- Checks.

static void put_check(const struct consul_items *items, const void *record)
{
        consul_put_check(items->b, record);
}

static void write_checks(const struct consul_read *read, struct byte_buffer *b,
                         struct store_iter *it, const char *status)
{
        const struct check_record *check;
        struct consul_items items;

        consul_items_begin(&items, read, b, "HealthChecks", api_write_check, put_check);
        while (consul_items_want_more(&items) && (check = store_next_check(it)) != NULL) {
                if (!consul_sees(read, &check->head) ||
                    (status != NULL && strcasecmp(check->check.status, status) != 0))
                        continue;
                if (consul_node_matches(read, check->check.node))
                        consul_items_add(&items, check->check.node, check);
        }
        consul_items_end(&items);
}

static void write_state(const struct consul_read *read, struct byte_buffer *b)
{
        const char *state = read->query.state;
        struct store_iter it;

        store_checks(read->store, &it);
        write_checks(read, b, &it, strcasecmp(state, "any") == 0 ? NULL : state);
}

const struct consul_read_kind consul_checks_in_state = {
    .tables = CONSUL_TABLE(STORE_CHECKS), .write = write_state, .selectors = api_check_selectors};

static void write_node_checks(const struct consul_read *read, struct byte_buffer *b)
{
        struct store_iter it;

        store_checks_of_node(read->store, read->query.node, &it);
        write_checks(read, b, &it, NULL);
}

const struct consul_read_kind consul_node_checks = {.index = consul_node_index,
                                                    .watch = consul_watch_node,
                                                    .write = write_node_checks,
                                                    .selectors = api_check_selectors};

static void write_service_checks(const struct consul_read *read, struct byte_buffer *b)
{
        struct store_iter it;

        store_checks_of_service(read->store, read->query.service_name, &it);
        write_checks(read, b, &it, NULL);
}

static const char *takes_no_tags(const struct consul_query *query)
{
        return query->options.tag_filter ? "Tag filtering is not supported" : NULL;
}

const struct consul_read_kind consul_service_checks = {.check = takes_no_tags,
                                                       .index = consul_service_index,
                                                       .watch = consul_watch_service,
                                                       .write = write_service_checks,
                                                       .selectors = api_check_selectors};

// --- Instances with their nodes and checks.

static void put_instance(const struct consul_items *items, const void *record)
{
        consul_put_instance(items->b, items->read->store, record);
}

static void write_instances(const struct consul_read *read, struct byte_buffer *b)
{
        const struct service_record *service;
        struct consul_items items;
        struct store_iter it;

        consul_items_begin_instances(&items, read, b, "Nodes", api_write_instance, put_instance);
        consul_walk_service(read, &it);
        // There are no ingress gateways.
        while (consul_items_want_more(&items) && !read->query.options.ingress &&
               (service = store_next_service(&it)) != NULL) {
                if (consul_is_wanted(read, service))
                        consul_items_add(&items, service->service.node, service);
        }
        consul_items_end(&items);
        if (!read->query.options.ingress)
                service_counts_add_rpc(
                    api_query_counts(read->service->agent->api)->services, &read->query,
                    read->query.options.connect ? ENDPOINT_HEALTH_CONNECT : ENDPOINT_HEALTH_SERVICE,
                    items.count == 0);
}

static const char *needs_service(const struct consul_query *query)
{
        return query->service_name[0] == '\0' ? "Must provide service name" : NULL;
}

// Proxies and gateways tell where their destination is.
static void refuse_destination(const struct consul_read *read, struct error *error)
{
        if ((read->query.options.connect || read->query.options.ingress) &&
            !acl_allows(read->identity, ACL_SERVICE, ACL_READ, read->query.service_name))
                error_format(error, ACL_DENIED_TEXT);
}

const struct consul_read_kind consul_health_nodes = {.refuse = refuse_destination,
                                                     .check = needs_service,
                                                     .index = consul_service_index,
                                                     .watch = consul_watch_service,
                                                     .write = write_instances,
                                                     .selectors = api_health_selectors};

// --- Dumps: nodes, or services, with all that belongs to them.

static void write_node_info(const struct consul_read *read, struct byte_buffer *b)
{
        const struct node_record *node = consul_readable_node(read);

        wire_put_name(b, "Dump");
        pack_put_array(b, node != NULL ? 1 : 0);
        if (node != NULL)
                *read->is_filtered |= consul_put_node_info(b, read->store, node, read->identity);
}

const struct consul_read_kind consul_node_info = {
    .index = consul_node_index, .watch = consul_watch_node, .write = write_node_info};

static void write_node_dump(const struct consul_read *read, struct byte_buffer *b)
{
        const bool is_barred = consul_is_barred(read, ACL_NODE);
        struct ui_node node = {.identity = read->identity};
        size_t at = consul_begin_list(b, "Dump");
        struct store_iter it;
        uint32_t count = 0;

        store_nodes(read->store, &it);
        while (!consul_list_is_settled(read, is_barred) && *read->query.options.peer == '\0' &&
               (node.record = store_next_node(&it)) != NULL) {
                if (!consul_sees(read, &node.record->head) ||
                    !api_filter_keeps(read->service->agent->api, read->filter, ui_write_node,
                                      &node))
                        continue;
                *read->is_filtered |=
                    consul_put_node_info(b, read->store, node.record, read->identity);
                count++;
        }
        consul_end_list(b, at, count);
}

const struct consul_read_kind consul_node_dump = {
    .tables = CONSUL_CATALOG, .write = write_node_dump, .selectors = ui_node_selectors};

static void write_service_dump(const struct consul_read *read, struct byte_buffer *b)
{
        const struct consul_query *query = &read->query;
        const struct service_record *service;
        struct consul_items items;
        struct store_iter it;

        consul_items_begin_instances(&items, read, b, "Nodes", api_write_instance, put_instance);
        store_services(read->store, &it);
        while (consul_items_want_more(&items) && (service = store_next_service(&it)) != NULL) {
                if (consul_sees(read, &service->head) &&
                    (!query->options.use_service_kind ||
                     strcmp(service->service.kind, query->options.service_kind) == 0))
                        consul_items_add(&items, service->service.node, service);
        }
        consul_items_end(&items);
        wire_put_name(b, "Gateways");
        pack_put_nil(b);
}

const struct consul_read_kind consul_service_dump = {.tables = CONSUL_CATALOG,
                                                     .write = write_service_dump,
                                                     .pair_count = 2,
                                                     .selectors = api_health_selectors};
