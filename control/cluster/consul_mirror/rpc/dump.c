#include "control/cluster/consul_mirror/rpc/dump.h"

#include <errno.h>
#include <string.h>

#include "control/cluster/consul_mirror/rows.h"

// --- Nodes with all that is on them.

// Grow a list by its items, as the count that an answer announces may be hostile.
static void *grow(struct arena *arena, void *items, size_t count, size_t size)
{
        void *larger;

        if (count > 0 && (count & (count - 1)) != 0)
                return items;
        larger = arena_get(arena, 2 * (count > 0 ? count : 1) * size);
        if (count > 0)
                memcpy(larger, items, count * size);
        return larger;
}

static int get_services(struct pack_slice list, const char *node, struct arena *arena,
                        struct consul_node *out)
{
        struct msgpack_reader r = pack_reader_of(list);
        uint64_t index;
        uint32_t count;

        if (list.length == 0)
                return 0;
        if (pack_get_array(&r, &count) < 0)
                return -EBADMSG;
        for (; count > 0; count--) {
                struct catalog_service *service;

                out->services =
                    grow(arena, out->services, out->service_count, sizeof(*out->services));
                service = &out->services[out->service_count++];
                if (consul_get_service(&r, arena, service, &index) < 0)
                        return -EBADMSG;
                service->node = node;
                if (service->id[0] == '\0')
                        service->id = service->name;
                if (service->name[0] == '\0')
                        return -EBADMSG;
                if (service->weight_passing == 0 && service->weight_warning == 0)
                        service->weight_passing = service->weight_warning = 1;
        }
        return 0;
}

static int get_checks(struct pack_slice list, const char *node, struct arena *arena,
                      struct consul_node *out)
{
        struct msgpack_reader r = pack_reader_of(list);
        uint64_t index;
        uint32_t count;

        if (list.length == 0)
                return 0;
        if (pack_get_array(&r, &count) < 0)
                return -EBADMSG;
        for (; count > 0; count--) {
                struct catalog_check *check;

                out->checks = grow(arena, out->checks, out->check_count, sizeof(*out->checks));
                check = &out->checks[out->check_count++];
                if (consul_get_check(&r, arena, check, &index) < 0 || check->id[0] == '\0')
                        return -EBADMSG;
                check->node = node;
        }
        return 0;
}

struct packed_lists {
        struct pack_slice services, checks;
};

static int get_node(struct msgpack_reader *r, const char *datacenter, struct arena *arena,
                    struct consul_node *out)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct packed_lists, services, "Services", WIRE_VALUE),
            WIRE_FIELD(struct packed_lists, checks, "Checks", WIRE_VALUE),
        };
        struct packed_lists lists = {{NULL, 0}, {NULL, 0}};
        struct msgpack_reader again = *r;
        uint64_t index;

        *out = (struct consul_node){.services = NULL};
        if (pack_peek(r) != PACK_IS_MAP || consul_get_node(r, arena, &out->node, &index) < 0 ||
            wire_get(&again, fields, 2, arena, &lists) < 0 || out->node.name[0] == '\0')
                return -EBADMSG;
        out->node.datacenter = datacenter;
        if (get_services(lists.services, out->node.name, arena, out) < 0)
                return -EBADMSG;
        return get_checks(lists.checks, out->node.name, arena, out);
}

int consul_dump_get(struct pack_slice body, const char *datacenter, struct arena *arena,
                    struct consul_dump *out)
{
        static const struct wire_field fields[] = {{"Dump", WIRE_VALUE, 0}};
        struct pack_slice list = {NULL, 0};
        struct msgpack_reader r = pack_reader_of(body);
        uint32_t count = 0;

        *out = (struct consul_dump){.nodes = NULL};
        if (consul_meta_get(body, &out->meta) < 0 || wire_get(&r, fields, 1, arena, &list) < 0)
                return -EBADMSG;
        r = pack_reader_of(list);
        if (list.length > 0 && pack_get_array(&r, &count) < 0)
                return -EBADMSG;
        for (; count > 0; count--) {
                out->nodes = grow(arena, out->nodes, out->node_count, sizeof(*out->nodes));
                if (get_node(&r, datacenter, arena, &out->nodes[out->node_count++]) < 0)
                        return -EBADMSG;
        }
        return 0;
}

// --- Parts of the catalog.

static int get_name_item(struct msgpack_reader *r, struct arena *arena, void *item)
{
        return wire_get_text(r, arena, item) < 0 ? -EBADMSG : pack_skip(r);
}

static int get_node_item(struct msgpack_reader *r, struct arena *arena, void *item)
{
        struct catalog_node *node = item;

        return consul_get_node(r, arena, node, NULL) < 0 || *node->name == '\0' ? -EBADMSG : 0;
}

static int get_check_item(struct msgpack_reader *r, struct arena *arena, void *item)
{
        struct catalog_check *check = item;

        return consul_get_check(r, arena, check, NULL) < 0 || *check->id == '\0' ? -EBADMSG : 0;
}

struct packed_instance {
        struct pack_slice node, service, checks;
};

static int get_instance_item(struct msgpack_reader *r, struct arena *arena, void *item)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct packed_instance, node, "Node", WIRE_VALUE),
            WIRE_FIELD(struct packed_instance, service, "Service", WIRE_VALUE),
            WIRE_FIELD(struct packed_instance, checks, "Checks", WIRE_VALUE),
        };
        struct packed_instance packed = {.node = {NULL, 0}};
        struct consul_node lists = {.checks = NULL};
        struct mirror_instance *out = item;
        struct msgpack_reader node, service;

        if (wire_get(r, fields, 3, arena, &packed) < 0)
                return -EBADMSG;
        node = wire_reader_of(packed.node);
        service = wire_reader_of(packed.service);
        if (consul_get_node(&node, arena, &out->node, NULL) < 0 ||
            consul_get_service(&service, arena, &out->service, NULL) < 0 ||
            get_checks(packed.checks, out->node.name, arena, &lists) < 0)
                return -EBADMSG;
        out->checks = lists.checks;
        out->check_count = lists.check_count;
        return mirror_instance_complete(out);
}

static const struct {
        const char *member;
        size_t item_size;
        int (*get)(struct msgpack_reader *r, struct arena *arena, void *item);
} part_forms[] = {
    [MIRROR_NAMES] = {"Services", sizeof(const char *), get_name_item},
    [MIRROR_NODES] = {"Nodes", sizeof(struct catalog_node), get_node_item},
    [MIRROR_CRITICAL] = {"HealthChecks", sizeof(struct catalog_check), get_check_item},
    [MIRROR_WARNING] = {"HealthChecks", sizeof(struct catalog_check), get_check_item},
    [MIRROR_QUERIES] = {"Queries", 0, NULL},
    [MIRROR_SERVICE] = {"Nodes", sizeof(struct mirror_instance), get_instance_item},
};

int consul_part_get(enum mirror_kind kind, struct pack_slice body, struct arena *arena,
                    struct mirror_answer *out)
{
        const struct wire_field field = {part_forms[kind].member, WIRE_VALUE, 0};
        const size_t size = part_forms[kind].item_size;
        struct pack_slice list = {NULL, 0};
        struct msgpack_reader r;
        struct consul_meta meta;
        uint32_t count;

        *out = (struct mirror_answer){.queries = NULL};
        if (consul_meta_get(body, &meta) < 0 || wire_get_value(body, &field, 1, arena, &list) < 0)
                return -EBADMSG;
        out->index = meta.index;
        out->last_contact_ms = meta.last_contact_ms;
        out->known_leader = meta.known_leader;
        if (!wire_is_there(list))
                return 0;
        r = pack_reader_of(list);
        if (kind == MIRROR_QUERIES)
                return wire_get_json(&r, &out->queries) == 0 && json_is_array(out->queries)
                           ? 0
                           : -EBADMSG;
        if ((kind == MIRROR_NAMES ? pack_get_map(&r, &count) : pack_get_array(&r, &count)) < 0)
                return -EBADMSG;
        for (; out->count < count; out->count++) {
                out->items = grow(arena, out->items, out->count, size);
                if (part_forms[kind].get(&r, arena, (char *)out->items + out->count * size) < 0)
                        return -EBADMSG;
        }
        return 0;
}
