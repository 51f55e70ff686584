#include "control/api/reads/row_filter.h"

#include <string.h>

#include "control/base/json/json_read.h"
#include "control/state/acl/visible.h"

// Whose field a test names.
enum owner { OF_NODE, OF_SERVICE, OF_CHECK, OF_ANY_SERVICE, OF_ANY_CHECK };

enum field_type { NONE, TEXT, NUMBER, FLAG, LIST, MAP, ADDRESSES, WEIGHTS, DOCUMENT };

struct field {
        const char *name;
        enum field_type type;
        size_t offset;
};

#define NODE(member)    offsetof(struct catalog_node, member)
#define SERVICE(member) offsetof(struct catalog_service, member)
#define CHECK(member)   offsetof(struct catalog_check, member)

// A selector that is in none of them, such as PeerName, is always empty.
static const struct field node_fields[] = {
    {"ID", TEXT, NODE(id)},
    {"Node", TEXT, NODE(name)},
    {"Address", TEXT, NODE(address)},
    {"Datacenter", TEXT, NODE(datacenter)},
    {"TaggedAddresses", MAP, NODE(tagged_addresses)},
    {"Meta", MAP, NODE(meta)},
    {"NodeMeta", MAP, NODE(meta)},
    {NULL, NONE, 0},
};

static const struct field service_fields[] = {
    {"Kind", TEXT, SERVICE(kind)},
    {"ID", TEXT, SERVICE(id)},
    {"Service", TEXT, SERVICE(name)},
    {"Name", TEXT, SERVICE(name)},
    {"Address", TEXT, SERVICE(address)},
    {"Tags", LIST, SERVICE(tags)},
    {"Meta", MAP, SERVICE(meta)},
    {"SocketPath", TEXT, SERVICE(socket_path)},
    {"TaggedAddresses", ADDRESSES, SERVICE(tagged_addresses)},
    {"Port", NUMBER, SERVICE(port)},
    {"EnableTagOverride", FLAG, SERVICE(enable_tag_override)},
    {"Weights", WEIGHTS, 0},
    {"Connect", DOCUMENT, SERVICE(connect_json)},
    {"Proxy", DOCUMENT, SERVICE(proxy_json)},
    {NULL, NONE, 0},
};

static const struct field check_fields[] = {
    {"Node", TEXT, CHECK(node)},
    {"CheckID", TEXT, CHECK(id)},
    {"Name", TEXT, CHECK(name)},
    {"Status", TEXT, CHECK(status)},
    {"Notes", TEXT, CHECK(notes)},
    {"Output", TEXT, CHECK(output)},
    {"ServiceID", TEXT, CHECK(service_id)},
    {"ServiceName", TEXT, CHECK(service_name)},
    {"ServiceTags", LIST, CHECK(service_tags)},
    {"Type", TEXT, CHECK(type)},
    {"Interval", TEXT, CHECK(interval)},
    {"Timeout", TEXT, CHECK(timeout)},
    {"ExposedPort", NUMBER, CHECK(exposed_port)},
    {NULL, NONE, 0},
};

// --- Binding.

// @name  the selector's first part; becomes the field's name, NULL for a list of rows as a whole.
static enum owner owner_of(enum read_rows rows, const struct filter_test *test, const char **name,
                           unsigned *depth)
{
        static const char flat[] = "Service";
        const char *first = *name;
        const bool is_nested = rows == ROWS_INSTANCES || strcmp(first, "Checks") == 0 ||
                               strcmp(first, "Services") == 0;

        *depth = 1 + is_nested;
        if (is_nested) {
                *name = filter_test_part(test, 1);
                return strcmp(first, "Node") == 0      ? OF_NODE
                       : strcmp(first, "Service") == 0 ? OF_SERVICE
                       : strcmp(first, "Checks") == 0  ? OF_ANY_CHECK
                                                       : OF_ANY_SERVICE;
        }
        if (rows == ROWS_CHECKS)
                return OF_CHECK;
        if (rows == ROWS_NODE_SERVICE_MAP || rows == ROWS_NODE_SERVICE_LIST)
                return OF_SERVICE;
        if (strncmp(first, flat, strlen(flat)) != 0)
                return OF_NODE;
        *name += strlen(flat);
        return OF_SERVICE;
}

static struct filter_binding bind(const void *rows, const struct filter_test *test)
{
        const char *name = filter_test_part(test, 0);
        unsigned depth;
        const enum owner owner = owner_of(*(const enum read_rows *)rows, test, &name, &depth);
        const struct field *field = owner == OF_NODE                             ? node_fields
                                    : owner == OF_CHECK || owner == OF_ANY_CHECK ? check_fields
                                                                                 : service_fields;

        while (name != NULL && field->name != NULL && strcmp(field->name, name) != 0)
                field++;
        return (struct filter_binding){name != NULL ? field : NULL, owner, depth};
}

void row_filter_bind(struct filter *filter, enum read_rows rows)
{
        filter_bind(filter, bind, &rows);
}

// --- Testing.

static bool test_list(const struct filter_test *test, const struct text_list *list)
{
        const char *wanted = filter_test_wanted(test);
        bool has = false;

        for (uint32_t i = 0; !has && wanted != NULL && i < list->count; i++)
                has = strcmp(list->items[i], wanted) == 0;
        return filter_test_set(test, has, list->count == 0);
}

static bool test_map(const struct filter_test *test, const struct text_map *map, unsigned depth)
{
        const char *part = filter_test_part(test, depth), *value = NULL;
        const char *key = part != NULL ? part : filter_test_wanted(test);

        for (uint32_t i = 0; value == NULL && key != NULL && i < map->count; i++) {
                if (strcmp(map->pairs[i].key, key) == 0)
                        value = map->pairs[i].value;
        }
        return part != NULL ? filter_test_text(test, value)
                            : filter_test_set(test, value != NULL, map->count == 0);
}

static bool test_addresses(const struct filter_test *test, const struct service_address_map *map,
                           unsigned depth)
{
        const char *part = filter_test_part(test, depth);
        const char *key = part != NULL ? part : filter_test_wanted(test);
        const struct service_address *found = NULL;

        for (uint32_t i = 0; found == NULL && key != NULL && i < map->count; i++) {
                if (strcmp(map->items[i].key, key) == 0)
                        found = &map->items[i];
        }
        if (part == NULL)
                return filter_test_set(test, found != NULL, map->count == 0);
        if (found != NULL && strcmp(filter_test_part(test, depth + 1), "Port") == 0)
                return filter_test_number(test, found->port);
        return filter_test_text(test, found != NULL ? found->address : NULL);
}

static bool test_document(const struct filter_test *test, const char *text, unsigned depth)
{
        json_t *document = *text != '\0' ? json_read_text(text) : NULL;
        const bool passes = filter_test_json(test, document, depth);

        json_decref(document);
        return passes;
}

// @owner  a node, service or check, as the test's field has it; NULL if there is none.
static bool test_field(const struct filter_test *test, const struct filter_binding *binding,
                       const void *owner)
{
        const struct field *field = binding->field;
        const struct catalog_service *service = owner;
        const void *at;

        if (field == NULL)
                return true;
        if (owner == NULL)
                return filter_test_json(test, NULL, binding->depth);
        at = (const char *)owner + field->offset;
        switch (field->type) {
        case TEXT:
                return filter_test_text(test, *(const char *const *)at);
        case NUMBER:
                return filter_test_number(test, *(const int32_t *)at);
        case FLAG:
                return filter_test_number(test, *(const bool *)at);
        case LIST:
                return test_list(test, at);
        case MAP:
                return test_map(test, at, binding->depth);
        case ADDRESSES:
                return test_addresses(test, at, binding->depth);
        case WEIGHTS:
                return filter_test_number(
                    test, strcmp(filter_test_part(test, binding->depth), "Passing") == 0
                              ? service->weight_passing
                              : service->weight_warning);
        case DOCUMENT:
                return test_document(test, *(const char *const *)at, binding->depth);
        case NONE:
                break;
        }
        return filter_test_text(test, "");
}

struct tested {
        const struct read *read;
        struct filter_row row;
};

// Whether a row of a walk passes, among those that the caller may read.
static bool test_walk(const struct tested *tested, const struct filter_test *test,
                      const struct filter_binding *binding, struct store_iter *it)
{
        union store_row row;

        while ((row.record = btree_cursor_next(&it->cursor, NULL, NULL)) != NULL) {
                // An instance is shown with all its checks.
                if ((tested->row.service != NULL || acl_sees(tested->read->identity, row.record)) &&
                    test_field(test, binding,
                               binding->owner == OF_ANY_CHECK
                                   ? (const void *)&row.check->check
                                   : (const void *)&row.service->service))
                        return true;
        }
        return false;
}

static bool test_members(const struct tested *tested, const struct filter_test *test,
                         const struct filter_binding *binding)
{
        const struct catalog_service *service = tested->row.service;
        const struct store *store = tested->read->store;
        struct store_iter it;

        if (service == NULL) {
                (binding->owner == OF_ANY_CHECK ? store_checks_of_node : store_services_of_node)(
                    store, tested->row.node->name, &it);
                return test_walk(tested, test, binding, &it);
        }
        store_checks_of_instance(store, service->node, service->id, &it);
        if (test_walk(tested, test, binding, &it))
                return true;
        store_checks_of_instance(store, service->node, "", &it);
        return test_walk(tested, test, binding, &it);
}

static bool run_test(void *arg, const struct filter_test *test,
                     const struct filter_binding *binding)
{
        struct tested *tested = arg;
        struct filter_row *row = &tested->row;
        bool has_any;

        if (binding->owner == OF_NODE && row->node == NULL) {
                const struct node_record *node =
                    store_node_get(tested->read->store, row->service->node);

                row->node = node != NULL ? &node->node : NULL;
        }
        if (binding->owner == OF_NODE)
                return test_field(test, binding, row->node);
        if (binding->owner == OF_SERVICE)
                return test_field(test, binding, row->service);
        if (binding->owner == OF_CHECK)
                return test_field(test, binding, row->check);
        has_any = test_members(tested, test, binding);
        return binding->field != NULL ? has_any : filter_test_set(test, false, !has_any);
}

bool row_filter_passes(const struct read *read, struct filter_row row)
{
        return read->filter == NULL ||
               filter_matches_by(read->filter, run_test, &(struct tested){read, row});
}

bool row_filter_passes_record(const struct read *read, const struct record *record)
{
        const union store_row row = {record};

        if (record->kind == RECORD_NODE)
                return row_filter_passes(read, (struct filter_row){.node = &row.node->node});
        if (record->kind == RECORD_CHECK)
                return row_filter_passes(read, (struct filter_row){.check = &row.check->check});
        return row_filter_passes(read, (struct filter_row){.service = &row.service->service});
}
