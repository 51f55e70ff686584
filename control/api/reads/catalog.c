// Reads of nodes, services and coordinates.

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/reads/selection.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/state/records/address.h"

static void select_nodes(const struct read *read, struct selection *out)
{
        const struct node_record *record;
        struct store_iter it;

        store_nodes(read->store, &it);
        while ((record = selection_next(out, &it)) != NULL) {
                if (read_node_matches(read, record->node.name))
                        selection_add(out, record);
        }
}

// --- Names of services and their tags.

// The tags of a service's instances, with duplicates. The texts are the store's.
struct tag_set {
        const char **tags;
        size_t count, capacity;
};

static void add_tags(struct tag_set *set, const struct text_list *tags)
{
        for (uint32_t i = 0; i < tags->count; i++) {
                ARRAY_RESERVE(set->tags, set->count, set->capacity);
                set->tags[set->count++] = tags->items[i];
        }
}

static void append_service(struct selection *out, const char *name, struct tag_set *set)
{
        struct service_tags *row = arena_get(&out->arena, sizeof(*row));
        uint32_t kept = 0;

        if (set->count > 1)
                qsort(set->tags, set->count, sizeof(*set->tags), text_order);
        for (size_t i = 0; i < set->count; i++) {
                if (kept == 0 || strcmp(set->tags[kept - 1], set->tags[i]) != 0)
                        set->tags[kept++] = set->tags[i];
        }
        *row = (struct service_tags){name, {NULL, kept}};
        if (kept > 0)
                row->tags.items = memcpy(arena_get(&out->arena, kept * sizeof(*set->tags)),
                                         set->tags, kept * sizeof(*set->tags));
        selection_append(out, row);
}

// A name key begins with the name in lower case and a NUL.
static bool is_same_service(const struct service_record *a, const struct service_record *b)
{
        return strcmp((const char *)a->name_key, (const char *)b->name_key) == 0;
}

static bool is_selected(struct selection *out, const struct service_record *record, bool needs_node)
{
        // Spellings of a name share an entry, but not their rules.
        return (needs_node ? selection_sees(out, &record->head)
                           : selection_may_list(out, ACL_SERVICE, record->service.name)) &&
               read_node_matches(out->read, record->service.node) &&
               read_row_passes(out->read, record);
}

// One pass over all instances, which the store orders by their services' names.
static void select_services(const struct read *read, struct selection *out)
{
        // A filter that tests these needs the right to read the node, though no node is shown.
        static const char *const node_fields[] = {
            "ID", "Node", "Address", "Datacenter", "TaggedAddresses", "NodeMeta", NULL};
        const bool needs_node = filter_tests_any(read->filter, node_fields);
        const struct service_record *record;
        struct tag_set set = {0};
        struct store_iter it;

        if (needs_node && !acl_allows_any(read->identity, ACL_NODE, ACL_READ))
                out->is_barred = true;
        store_services(read->store, &it);
        record = store_next_service(&it);
        while (selection_wants_more(out) && record != NULL) {
                const struct service_record *first = record;
                const char *name = NULL;

                set.count = 0;
                do {
                        if (is_selected(out, record, needs_node)) {
                                name = name != NULL ? name : record->service.name;
                                add_tags(&set, &record->service.tags);
                        }
                        record = store_next_service(&it);
                } while (record != NULL && is_same_service(first, record) &&
                         selection_wants_more(out));
                if (name != NULL)
                        append_service(out, name, &set);
        }
        free(set.tags);
}

// Filters may name fields of the node, too.
static void scope_services(const struct read *read, struct read_scope *scope)
{
        if (read->options.node_meta.count > 0 || *read->options.filter != '\0' || read->by_rpc)
                scope->tables = READ_CATALOG;
}

static const char *needs_no_peer(const struct read *read)
{
        return *read->options.peer != '\0'
                   ? "listing service names imported from a peer is not supported"
                   : NULL;
}

// --- Instances of one service, or at one address.

static void select_instances(const struct read *read, struct selection *out)
{
        uint8_t key[ADDRESS_KEY_MAX];
        struct lictor_address address;
        struct store_iter it;

        // Proxies tell where their destination is.
        if (read->options.connect && !acl_allows(read->identity, ACL_SERVICE, ACL_READ, read->name))
                return;
        if (*read->options.service_address == '\0')
                read_walk_service(read, &it);
        else if (address_parse(read->options.service_address, &address))
                store_services_by_address(read->store, key, address_key_make(&address, key), &it);
        else
                return;
        selection_add_instances(out, &it, false);
}

// Any service may be at an address, or be a proxy of the one asked for.
static void scope_instances(const struct read *read, struct read_scope *scope)
{
        const bool by_address = *read->options.service_address != '\0';

        if (!by_address && !read->options.connect)
                return;
        scope->key = NULL;
        scope->tables = read->by_rpc && !by_address ? READ_HEALTH : READ_CATALOG;
}

static const char *needs_service(const struct read *read)
{
        return *read->name == '\0' && *read->options.service_address == '\0'
                   ? "Must provide service name"
                   : NULL;
}

// --- Services of one node, which a path may also name by the beginning of its ID.

#define NODE_ID_MIN 2

// Reads the beginning of a node's ID, with hyphens anywhere, into the form IDs are kept in.
// returns  false when it is none.
static bool make_id_prefix(const char *text, char out[37])
{
        size_t len = strlen(text), digits = 0, n = 0;

        // As in Consul, an odd last character is ignored.
        len -= len % 2;
        for (size_t i = 0; i < len; i++) {
                if (text[i] == '-')
                        continue;
                if (!isxdigit((unsigned char)text[i]) || digits == 32)
                        return false;
                if (digits == 8 || digits == 12 || digits == 16 || digits == 20)
                        out[n++] = '-';
                out[n++] = (char)tolower((unsigned char)text[i]);
                digits++;
        }
        out[n] = '\0';
        return len >= NODE_ID_MIN && digits > 0 && digits % 2 == 0;
}

static const struct node_record *find_node(const struct store *store, const char *name)
{
        const struct node_record *node = store_node_get(store, name);
        char prefix[37];

        if (node != NULL || !make_id_prefix(name, prefix))
                return node;
        return store_node_get_by_id_prefix(store, prefix);
}

// The index of a node that never existed is 1, so that a blocking query waits until it is
// registered.
static uint64_t index_of_node(const struct store *store, const char *name)
{
        const struct node_record *node = find_node(store, name);

        if (node != NULL)
                return store_node_index(store, node->node.name);
        return store_node_was_known(store, name) ? store_node_index(store, name) : 1;
}

static void watch_found_node(const struct store *store, struct watch *watch, const char *name)
{
        const struct node_record *node = find_node(store, name);

        store_watch_name(store, watch, STORE_WATCH_NODE, node != NULL ? node->node.name : name);
}

static void scope_node(const struct read *read, struct read_scope *scope)
{
        static const struct read_key by_name_or_id = {index_of_node, watch_found_node};

        scope->key = read->by_rpc ? &read_by_node : &by_name_or_id;
}

static void select_node_services(const struct read *read, struct selection *out)
{
        const struct node_record *node =
            (read->by_rpc ? store_node_get : find_node)(read->store, read->name);
        struct store_iter it;

        if (node == NULL || !selection_sees(out, &node->head))
                return;
        out->node = node;
        store_services_of_node(read->store, node->node.name, &it);
        selection_add_all(out, &it);
}

static const char *needs_node(const struct read *read)
{
        return *read->name == '\0' ? "Must provide node" : NULL;
}

// --- Coordinates.

static void add_coordinates(struct selection *out, struct store_iter *it)
{
        const char *segment = out->read->options.segment;
        const struct coordinate_record *record;

        while ((record = selection_next(out, it)) != NULL) {
                if (segment == NULL || strcmp(segment, record->coordinate.segment) == 0)
                        selection_add(out, record);
        }
}

static void select_coordinates(const struct read *read, struct selection *out)
{
        struct store_iter it;

        store_coordinates(read->store, &it);
        add_coordinates(out, &it);
}

static void select_node_coordinates(const struct read *read, struct selection *out)
{
        struct store_iter it, first;

        store_coordinates_of_node(read->store, read->name, &it);
        first = it;
        out->is_missing = store_next_coordinate(&first) == NULL;
        add_coordinates(out, &it);
}

static void watch_coordinates(const struct store *store, struct watch *watch, const char *name)
{
        store_watch_name(store, watch, STORE_WATCH_COORDINATE, name);
}

static const struct read_key by_coordinates = {NULL, watch_coordinates};

static bool permits_node(const struct read *read, struct error *error)
{
        return acl_require(read->identity, ACL_NODE, ACL_READ, read->name, error);
}

// clang-format off
const struct read_kind catalog_reads[] = {
    {"/v1/catalog/nodes", .method = "Catalog.ListNodes",
     .rows = ROWS_NODES, .select = select_nodes, .tables = READ_TABLE(STORE_NODES),
     .shows_consistency = true},
    {"/v1/catalog/services", .method = "Catalog.ListServices",
     .rows = ROWS_SERVICE_TAGS, .select = select_services, .tables = READ_TABLE(STORE_SERVICES),
     .adjust_scope = scope_services, .check_call = needs_no_peer, .shows_consistency = true},
    {"/v1/catalog/service/", .method = "Catalog.ServiceNodes", READ_ARGUMENT(service_name),
     .rows = ROWS_SERVICE_NODES, .select = select_instances, .key = &read_by_service,
     .adjust_scope = scope_instances, .missing = "Missing service name",
     .check_call = needs_service, .may_merge = true, .is_counted = true, .shows_consistency = true},
    {"/v1/catalog/connect/", .method = "Catalog.ServiceNodes", READ_ARGUMENT(service_name),
     .rows = ROWS_SERVICE_NODES, .select = select_instances, .tables = READ_CATALOG,
     .missing = "Missing service name", .connect = true, .may_merge = true, .is_counted = true,
     .shows_consistency = true},
    {"/v1/catalog/node/", .method = "Catalog.NodeServices", READ_ARGUMENT(node),
     .rows = ROWS_NODE_SERVICE_MAP, .select = select_node_services, .adjust_scope = scope_node,
     .missing = "Missing node name", .check_call = needs_node, .shows_consistency = true},
    {"/v1/catalog/node-services/", .method = "Catalog.NodeServiceList", READ_ARGUMENT(node),
     .rows = ROWS_NODE_SERVICE_LIST, .select = select_node_services, .adjust_scope = scope_node,
     .missing = "Missing node name", .check_call = needs_node, .may_merge = true,
     .shows_consistency = true},

    {"/v1/coordinate/nodes", .method = "Coordinate.ListNodes",
     .rows = ROWS_COORDINATES, .select = select_coordinates,
     .tables = READ_TABLE(STORE_COORDINATES)},
    {"/v1/coordinate/node/", .method = "Coordinate.Node", READ_ARGUMENT(node),
     .rows = ROWS_COORDINATES, .select = select_node_coordinates,
     .tables = READ_TABLE(STORE_COORDINATES), .key = &by_coordinates,
     .missing = "Missing node name", .check_call = needs_node, .permits = permits_node},
    {0},
};
// clang-format on
