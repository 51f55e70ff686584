#include "control/wire/consul_codec/records.h"

#include "control/base/msgpack/wire_struct.h"

struct indexes {
        uint64_t create, modify, lock;
};

// The indexes of the row that comes next, which is read afterwards.
static bool peek_indexes(const struct msgpack_reader *r, struct indexes *out)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct indexes, create, "CreateIndex", WIRE_U64),
            WIRE_FIELD(struct indexes, modify, "ModifyIndex", WIRE_U64),
            WIRE_FIELD(struct indexes, lock, "LockIndex", WIRE_U64),
        };
        struct msgpack_reader again = *r;

        *out = (struct indexes){0, 0, 0};
        return wire_get(&again, fields, sizeof(fields) / sizeof(fields[0]), NULL, out) == 0;
}

struct node_record *consul_get_node_record(struct msgpack_reader *r, struct arena *arena)
{
        struct catalog_node node;
        struct indexes at;

        return peek_indexes(r, &at) && consul_get_node(r, arena, &node, NULL) == 0 &&
                       node.name[0] != '\0'
                   ? node_record_create(&node, at.create, at.modify)
                   : NULL;
}

struct service_record *consul_get_service_record(struct msgpack_reader *r, const char *node,
                                                 struct arena *arena)
{
        struct catalog_service service;
        struct indexes at;

        if (!peek_indexes(r, &at) || consul_get_service(r, arena, &service, NULL) < 0 ||
            service.name[0] == '\0' || service.id[0] == '\0')
                return NULL;
        service.node = node;
        return service_record_create(&service, at.create, at.modify);
}

struct check_record *consul_get_check_record(struct msgpack_reader *r, struct arena *arena)
{
        struct catalog_check check;
        struct indexes at;

        return peek_indexes(r, &at) && consul_get_check(r, arena, &check, NULL) == 0 &&
                       check.node[0] != '\0' && check.id[0] != '\0'
                   ? check_record_create(&check, at.create, at.modify)
                   : NULL;
}

struct kv_record *consul_get_kv_record(struct msgpack_reader *r, struct arena *arena)
{
        struct kv_entry entry;
        struct indexes at;
        uint64_t index;

        if (!peek_indexes(r, &at) || consul_get_kv(r, arena, &entry, &index) < 0 ||
            entry.key[0] == '\0')
                return NULL;
        entry.lock_index = at.lock;
        return kv_record_create(&entry, at.create, at.modify);
}

struct session_record *consul_get_session_record(struct msgpack_reader *r, struct arena *arena)
{
        struct catalog_session session;
        struct indexes at;

        return peek_indexes(r, &at) && consul_get_session(r, arena, &session) == 0 &&
                       session.id[0] != '\0'
                   ? session_record_create(&session, at.create, at.modify)
                   : NULL;
}

void consul_get_service_node_records(struct msgpack_reader *r, struct arena *arena,
                                     struct node_record **node, struct service_record **service)
{
        struct catalog_service flat_service;
        struct catalog_node flat_node;
        struct indexes at;

        *node = NULL;
        *service = NULL;
        if (!peek_indexes(r, &at) ||
            consul_get_service_node(r, arena, &flat_node, &flat_service) < 0 ||
            flat_node.name[0] == '\0' || flat_service.name[0] == '\0' || flat_service.id[0] == '\0')
                return;
        *node = node_record_create(&flat_node, at.create, at.modify);
        *service = service_record_create(&flat_service, at.create, at.modify);
}
