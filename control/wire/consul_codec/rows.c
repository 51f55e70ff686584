#include "control/wire/consul_codec/rows.h"
#include "control/base/catalog_fields/catalog_fields.h"
#include "control/state/acl/visible.h"

#include <errno.h>

#define COUNT(table) (sizeof(table) / sizeof((table)[0]))

#define NODE(member, name, kind)    WIRE_FIELD(struct catalog_node, member, name, kind)
#define SERVICE(member, name, kind) WIRE_FIELD(struct catalog_service, member, name, kind)
#define CHECK(member, name, kind)   WIRE_FIELD(struct catalog_check, member, name, kind)

#define NODE_ROW(member, key, kind, ...)    NODE(member, key, WIRE_##kind),
#define SERVICE_ROW(member, key, kind, ...) SERVICE(member, key, WIRE_##kind),
#define CHECK_ROW(member, key, kind, ...)   CHECK(member, key, WIRE_##kind),

static const struct wire_field service_fields[] = {SERVICE_FIELDS(SERVICE_ROW, "Service")};
static const struct wire_field check_fields[] = {CHECK_FIELDS(CHECK_ROW)};
static const struct wire_field node_fields[] = {NODE_FIELDS(NODE_ROW)};
#define DATACENTER_AT 3 // in node_fields

// A node's members in one flat map with those of a service, which names the node.
static const struct wire_field flat_node_fields[] = {
    NODE(id, "ID", WIRE_TEXT),
    NODE(address, "Address", WIRE_TEXT),
    NODE(datacenter, "Datacenter", WIRE_TEXT),
    NODE(tagged_addresses, "TaggedAddresses", WIRE_TEXT_MAP),
    NODE(meta, "NodeMeta", WIRE_TEXT_MAP),
};

// There a service's members have a prefix and follow its Node, and the weights move before Meta.
#define POSITION(member, ...) AT_##member,
enum { AT_node, SERVICE_FIELDS(POSITION, "") };
#define FLAT_AT(i)                                                                                 \
        ((i) == AT_weight_passing ? AT_meta : (i) + ((i) >= AT_meta && (i) < AT_weight_passing))
#define FLAT_ROW(member, key, kind, ...)                                                           \
        [FLAT_AT(AT_##member)] = SERVICE(member, "Service" key, WIRE_##kind),

static const struct wire_field flat_service_fields[] = {
    [AT_node] = SERVICE(node, "Node", WIRE_TEXT), SERVICE_FIELDS(FLAT_ROW, "Name")};

static void put_indexes(struct byte_buffer *b, const struct record *head)
{
        wire_pair_uint(b, "CreateIndex", head->create_index);
        wire_pair_uint(b, "ModifyIndex", head->modify_index);
}

static void put_row(struct byte_buffer *b, const struct wire_field fields[], size_t count,
                    const void *value, const struct record *head)
{
        pack_put_map(b, (uint32_t)count + 2);
        wire_put(b, fields, count, value);
        put_indexes(b, head);
}

void consul_put_node(struct byte_buffer *b, const struct node_record *record)
{
        if (record != NULL)
                put_row(b, node_fields, COUNT(node_fields), &record->node, &record->head);
        else
                pack_put_nil(b);
}

void consul_put_node_registration(struct byte_buffer *b, const struct node_record *record)
{
        static const struct wire_field more[] = {NODE(name, "Node", WIRE_TEXT),
                                                 NODE(locality, "Locality", WIRE_LOCALITY)};

        pack_put_map(b, COUNT(flat_node_fields) + COUNT(more) + 2);
        wire_put(b, flat_node_fields, COUNT(flat_node_fields), &record->node);
        wire_put(b, more, COUNT(more), &record->node);
        put_indexes(b, &record->head);
}

void consul_put_service(struct byte_buffer *b, const struct service_record *record)
{
        put_row(b, service_fields, COUNT(service_fields), &record->service, &record->head);
}

void consul_put_check(struct byte_buffer *b, const struct check_record *record)
{
        put_row(b, check_fields, COUNT(check_fields), &record->check, &record->head);
}

void consul_put_service_node(struct byte_buffer *b, const struct node_record *node,
                             const struct service_record *record)
{
        size_t node_count = node != NULL ? COUNT(flat_node_fields) : 0;

        pack_put_map(b, (uint32_t)(node_count + COUNT(flat_service_fields)) + 2);
        if (node != NULL)
                wire_put(b, flat_node_fields, node_count, &node->node);
        wire_put(b, flat_service_fields, COUNT(flat_service_fields), &record->service);
        put_indexes(b, &record->head);
}

static void put_new(struct byte_buffer *b, const struct wire_field fields[], size_t count,
                    const void *value, uint64_t index)
{
        wire_put_set(b, fields, count, value, index > 0);
        if (index > 0)
                wire_pair_uint(b, "ModifyIndex", index);
}

void consul_put_new_node(struct byte_buffer *b, const struct catalog_node *node, uint64_t index)
{
        put_new(b, node_fields, COUNT(node_fields), node, index);
}

void consul_put_new_service(struct byte_buffer *b, const struct catalog_service *service,
                            uint64_t index)
{
        put_new(b, service_fields, COUNT(service_fields), service, index);
}

void consul_put_new_check(struct byte_buffer *b, const struct catalog_check *check, uint64_t index)
{
        put_new(b, check_fields, COUNT(check_fields), check, index);
}

void consul_put_kv(struct byte_buffer *b, const struct kv_record *record, bool with_value)
{
        const struct pack_slice value = {kv_record_value(record), record->value_len};

        pack_put_map(b, 7);
        wire_pair_uint(b, "LockIndex", record->lock_index);
        wire_put_name(b, "Key");
        pack_put_raw(b,
                     (struct pack_slice){(const uint8_t *)kv_record_key(record), record->key_len});
        wire_pair_uint(b, "Flags", record->flags);
        wire_put_name(b, "Value");
        if (with_value && value.length > 0)
                pack_put_raw(b, value);
        else
                pack_put_nil(b);
        wire_pair_text(b, "Session", kv_record_session(record));
        put_indexes(b, &record->head);
}

static void put_service_checks(struct byte_buffer *b, const struct catalog_session *session)
{
        if (session->service_checks.count == 0) {
                pack_put_nil(b);
                return;
        }
        pack_put_array(b, session->service_checks.count);
        for (uint32_t i = 0; i < session->service_checks.count; i++) {
                pack_put_map(b, 2);
                wire_pair_text(b, "ID", session->service_checks.items[i]);
                wire_pair_text(b, "Namespace", session->service_check_namespaces.items[i]);
        }
}

#define SESSION(member, name, kind) WIRE_FIELD(struct catalog_session, member, name, kind)

static const struct wire_field session_fields[] = {
    SESSION(id, "ID", WIRE_TEXT),
    SESSION(name, "Name", WIRE_TEXT),
    SESSION(node, "Node", WIRE_TEXT),
    SESSION(lock_delay_ns, "LockDelay", WIRE_I64),
    SESSION(behavior, "Behavior", WIRE_TEXT),
    SESSION(ttl, "TTL", WIRE_TEXT),
    SESSION(checks, "Checks", WIRE_TEXTS),
};

// The HTTP API shows an empty list and null differently, so both are kept.
static void put_node_checks(struct byte_buffer *b, const struct catalog_session *session)
{
        if (session->node_checks.count == 0 && !session->node_checks_null)
                pack_put_array(b, 0);
        else
                wire_put_texts(b, &session->node_checks);
}

#define SESSION_PAIRS (COUNT(session_fields) + 2)

static void put_session_pairs(struct byte_buffer *b, const struct catalog_session *session)
{
        wire_put(b, session_fields, COUNT(session_fields), session);
        wire_put_name(b, "NodeChecks");
        put_node_checks(b, session);
        wire_put_name(b, "ServiceChecks");
        put_service_checks(b, session);
}

void consul_put_session(struct byte_buffer *b, const struct session_record *record)
{
        pack_put_map(b, SESSION_PAIRS + 2);
        put_session_pairs(b, &record->session);
        put_indexes(b, &record->head);
}

void consul_put_new_session(struct byte_buffer *b, const struct catalog_session *session)
{
        pack_put_map(b, SESSION_PAIRS);
        put_session_pairs(b, session);
}

#define COORDINATE(member, name) WIRE_FIELD(struct coordinate, member, name, WIRE_FLOAT)

static const struct wire_field coordinate_fields[] = {
    COORDINATE(error, "Error"), COORDINATE(adjustment, "Adjustment"), COORDINATE(height, "Height")};

void consul_put_coordinate(struct byte_buffer *b, const struct catalog_coordinate *coordinate)
{
        pack_put_map(b, CONSUL_COORDINATE_PAIRS);
        consul_put_coordinate_pairs(b, coordinate);
}

void consul_put_coordinate_pairs(struct byte_buffer *b, const struct catalog_coordinate *coordinate)
{
        wire_pair_text(b, "Node", coordinate->node);
        wire_pair_text(b, "Segment", coordinate->segment);
        wire_put_name(b, "Coord");
        pack_put_map(b, COUNT(coordinate_fields) + 1);
        wire_put_name(b, "Vec");
        pack_put_array(b, COORDINATE_DIMENSIONS);
        for (size_t i = 0; i < COORDINATE_DIMENSIONS; i++)
                pack_put_float(b, coordinate->at.vec[i]);
        wire_put(b, coordinate_fields, COUNT(coordinate_fields), &coordinate->at);
}

// Counts a record as shown or as hidden. returns  whether it is shown.
static bool tally(const struct acl_identity *identity, const struct record *record, uint32_t *shown,
                  uint32_t *hidden)
{
        bool is_shown = acl_sees(identity, record);

        ++*(is_shown ? shown : hidden);
        return is_shown;
}

bool consul_put_node_info(struct byte_buffer *b, const struct store *store,
                          const struct node_record *record, const struct acl_identity *identity)
{
        const struct check_record *check;
        uint32_t hidden = 0;
        const struct service_record *service;
        struct store_iter it;
        uint32_t count = 0;
        size_t at;

        pack_put_map(b, COUNT(node_fields) + 1);
        // All of a node but its datacenter.
        wire_put(b, node_fields, DATACENTER_AT, &record->node);
        wire_put(b, node_fields + DATACENTER_AT + 1, COUNT(node_fields) - DATACENTER_AT - 1,
                 &record->node);
        at = consul_begin_list(b, "Services");
        store_services_of_node(store, record->node.name, &it);
        while ((service = store_next_service(&it)) != NULL) {
                if (tally(identity, &service->head, &count, &hidden))
                        consul_put_service(b, service);
        }
        consul_end_list(b, at, count);
        count = 0;
        at = consul_begin_list(b, "Checks");
        store_checks_of_node(store, record->node.name, &it);
        while ((check = store_next_check(&it)) != NULL) {
                if (tally(identity, &check->head, &count, &hidden))
                        consul_put_check(b, check);
        }
        consul_end_list(b, at, count);
        return hidden > 0;
}

// --- Reading.

// Reads a row and, unless that is NULL, its index.
static int get_row(struct msgpack_reader *r, const struct wire_field fields[], size_t count,
                   struct arena *arena, void *out, uint64_t *modify_index)
{
        static const struct wire_field index_field[] = {{"ModifyIndex", WIRE_U64, 0}};
        struct msgpack_reader again = *r;

        if (modify_index != NULL)
                *modify_index = 0;
        if (modify_index != NULL && wire_get(&again, index_field, 1, arena, modify_index) < 0)
                return -EBADMSG;
        return wire_get(r, fields, count, arena, out);
}

int consul_get_node(struct msgpack_reader *r, struct arena *arena, struct catalog_node *out,
                    uint64_t *modify_index)
{
        *out = (struct catalog_node)CATALOG_NODE_INIT;
        return get_row(r, node_fields, COUNT(node_fields), arena, out, modify_index);
}

int consul_get_service(struct msgpack_reader *r, struct arena *arena, struct catalog_service *out,
                       uint64_t *modify_index)
{
        *out = (struct catalog_service)CATALOG_SERVICE_INIT;
        return get_row(r, service_fields, COUNT(service_fields), arena, out, modify_index);
}

int consul_get_check(struct msgpack_reader *r, struct arena *arena, struct catalog_check *out,
                     uint64_t *modify_index)
{
        *out = (struct catalog_check)CATALOG_CHECK_INIT;
        return get_row(r, check_fields, COUNT(check_fields), arena, out, modify_index);
}

int consul_get_service_node(struct msgpack_reader *r, struct arena *arena,
                            struct catalog_node *node, struct catalog_service *service)
{
        struct msgpack_reader again = *r;

        *node = (struct catalog_node)CATALOG_NODE_INIT;
        *service = (struct catalog_service)CATALOG_SERVICE_INIT;
        if (wire_get(&again, flat_node_fields, COUNT(flat_node_fields), arena, node) < 0 ||
            wire_get(r, flat_service_fields, COUNT(flat_service_fields), arena, service) < 0)
                return -EBADMSG;
        node->name = service->node;
        return 0;
}

// A key's entry on the wire.
struct packed_kv {
        struct pack_slice value;
        const char *key, *session;
        uint64_t flags, modify_index;
};

#define KV(member, name, kind) WIRE_FIELD(struct packed_kv, member, name, kind)

static const struct wire_field kv_fields[] = {
    KV(key, "Key", WIRE_TEXT),
    KV(value, "Value", WIRE_BYTES),
    KV(session, "Session", WIRE_TEXT),
    KV(flags, "Flags", WIRE_U64),
    KV(modify_index, "ModifyIndex", WIRE_U64),
};

void consul_put_new_kv(struct byte_buffer *b, const struct kv_entry *entry, uint64_t index)
{
        const struct packed_kv packed = {.key = entry->key,
                                         .value = {entry->value, entry->value_len},
                                         .session = entry->session,
                                         .flags = entry->flags,
                                         .modify_index = index};

        wire_put_set(b, kv_fields, COUNT(kv_fields), &packed, 0);
}

int consul_get_kv(struct msgpack_reader *r, struct arena *arena, struct kv_entry *out,
                  uint64_t *modify_index)
{
        struct packed_kv packed = {.key = "", .session = ""};

        if (wire_get(r, kv_fields, COUNT(kv_fields), arena, &packed) < 0)
                return -EBADMSG;
        *out = (struct kv_entry)KV_ENTRY_INIT;
        out->key = packed.key;
        out->session = packed.session;
        out->flags = packed.flags;
        out->value = packed.value.bytes;
        out->value_len = packed.value.length;
        *modify_index = packed.modify_index;
        return 0;
}

// Lists of a session for which nil and an empty list differ.
struct packed_checks {
        struct pack_slice node_checks, service_checks;
};

struct packed_service_check {
        const char *id, *name_space;
};

static int get_service_checks(struct pack_slice value, struct arena *arena,
                              struct catalog_session *out)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct packed_service_check, id, "ID", WIRE_TEXT),
            WIRE_FIELD(struct packed_service_check, name_space, "Namespace", WIRE_TEXT),
        };
        struct msgpack_reader r = wire_reader_of(value);
        const char **ids, **namespaces;
        uint32_t count;

        if (!wire_is_there(value))
                return 0;
        if (pack_get_array(&r, &count) < 0)
                return -EBADMSG;
        ids = arena_get(arena, (count + 1) * sizeof(*ids));
        namespaces = arena_get(arena, (count + 1) * sizeof(*namespaces));
        for (uint32_t i = 0; i < count; i++) {
                struct packed_service_check check = {"", ""};

                if (wire_get(&r, fields, COUNT(fields), arena, &check) < 0)
                        return -EBADMSG;
                ids[i] = check.id;
                namespaces[i] = check.name_space;
        }
        out->service_checks_given = true;
        out->service_checks = (struct text_list){ids, count};
        out->service_check_namespaces = (struct text_list){namespaces, count};
        return 0;
}

int consul_get_session(struct msgpack_reader *r, struct arena *arena, struct catalog_session *out)
{
        static const struct wire_field lists[] = {
            WIRE_FIELD(struct packed_checks, node_checks, "NodeChecks", WIRE_VALUE),
            WIRE_FIELD(struct packed_checks, service_checks, "ServiceChecks", WIRE_VALUE),
        };
        struct packed_checks packed = {{NULL, 0}, {NULL, 0}};
        struct msgpack_reader again = *r, value;

        *out = (struct catalog_session)CATALOG_SESSION_INIT;
        if (wire_get(r, session_fields, COUNT(session_fields), arena, out) < 0 ||
            wire_get(&again, lists, COUNT(lists), arena, &packed) < 0)
                return -EBADMSG;
        out->node_checks_null = !wire_is_there(packed.node_checks);
        value = wire_reader_of(packed.node_checks);
        if (wire_get_texts(&value, arena, &out->node_checks) < 0)
                return -EBADMSG;
        return get_service_checks(packed.service_checks, arena, out);
}

int consul_get_coordinate(struct msgpack_reader *r, struct coordinate *out, bool *has)
{
        static const struct wire_field vec_field[] = {{"Vec", WIRE_VALUE, 0}};
        struct msgpack_reader again = *r;
        struct pack_slice list = {NULL, 0};
        uint32_t dimensions;

        *out = (struct coordinate){.error = 0};
        *has = pack_peek(r) != PACK_IS_NIL;
        if (wire_get(r, coordinate_fields, COUNT(coordinate_fields), NULL, out) < 0 ||
            wire_get(&again, vec_field, 1, NULL, &list) < 0)
                return -EBADMSG;
        again = wire_reader_of(list);
        if (pack_get_array(&again, &dimensions) < 0)
                return -EBADMSG;
        for (uint32_t i = 0; i < dimensions; i++) {
                double value;

                if (pack_get_float(&again, &value) < 0)
                        return -EBADMSG;
                if (i < COORDINATE_DIMENSIONS)
                        out->vec[i] = value;
        }
        return *has && dimensions != COORDINATE_DIMENSIONS ? -EINVAL : 0;
}
