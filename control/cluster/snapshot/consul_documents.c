#include "control/cluster/snapshot/consul_documents.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/cluster/ca/ca_state.h"
#include "control/cluster/snapshot/consul_ca.h"
#include "control/state/acl/methods/model.h"
#include "control/state/fsm/virtual_ip.h"
#include "control/wire/consul_codec/acl_json.h"
#include "control/wire/consul_codec/mesh_wire.h"
#include "control/wire/consul_codec/struct_codec.h"
#include "lictor/bytes.h"

// Consul keeps a virtual address as its offset in 240.0.0.0/4.
#define VIRTUAL_PREFIX 0xf0000000u

static const enum consul_type acl_types[ACL_KIND_COUNT] = {
    [ACL_TOKENS] = CONSUL_TOKEN,
    [ACL_POLICIES] = CONSUL_POLICY,
    [ACL_ROLES] = CONSUL_ROLE,
    [ACL_BINDING_RULES] = CONSUL_BINDING_RULE,
    [ACL_AUTH_METHODS] = CONSUL_AUTH_METHOD,
};

// --- Reading.

// A token from before Consul 1.4 has rules of its own, and would lose its denials with them.
static bool is_usable(enum acl_kind kind, const json_t *object)
{
        return kind != ACL_TOKENS ||
               (*json_text(object, "SecretID") != '\0' && *json_text(object, "Rules") == '\0');
}

static int load_acl(struct consul_rows *rows, enum acl_kind kind, struct pack_slice value)
{
        json_t *object = acl_json_get(value);
        char *text = json_is_object(object) && is_usable(kind, object)
                         ? acl_document_text(kind, object)
                         : NULL;
        const struct document document = {acl_kinds[kind].document,
                                          json_text(object, acl_kinds[kind].id), text};
        int ret =
            consul_rows_document(rows, &document, (uint64_t)json_schema_int(object, "CreateIndex"),
                                 (uint64_t)json_schema_int(object, "ModifyIndex"));

        free(text);
        json_decref(object);
        return ret;
}

static int load_entry(struct consul_rows *rows, struct pack_slice value)
{
        uint64_t create_index, modify_index;
        struct arena arena = ARENA_INIT;
        struct document document;
        int ret = -EINVAL;

        if (mesh_wire_entry_get(value, &arena, &document, &create_index, &modify_index) == 0)
                ret = consul_rows_document(rows, &document, create_index, modify_index);
        arena_fini(&arena);
        return ret;
}

// Reads an offset, and keeps the pool from giving it out again. returns  0 for none.
static uint32_t take_offset(struct consul_rows *rows, struct pack_slice value)
{
        struct msgpack_reader r = wire_reader_of(wire_member(value, "IP"));
        struct pack_slice ip;
        uint32_t offset;

        if (pack_get_raw(&r, &ip) < 0 || ip.length < sizeof(offset))
                return 0;
        offset = load_be32(ip.bytes + ip.length - sizeof(offset)) & ~VIRTUAL_PREFIX;
        if (offset > rows->virtual_ips_used)
                rows->virtual_ips_used = offset;
        return offset;
}

static int load_virtual_ip(struct consul_rows *rows, struct pack_slice value)
{
        uint32_t offset = take_offset(rows, value), ip = htonl(VIRTUAL_PREFIX | offset);
        struct msgpack_reader r = pack_reader_of(value);
        json_t *record, *service, *manual;
        char address[INET_ADDRSTRLEN];
        const char *name;
        int ret = -EINVAL;

        if (offset == 0 || wire_get_json(&r, &record) < 0)
                return ret;
        service = json_object_get(record, "Service");
        manual = json_object_get(record, "ManualIPs");
        name = json_text(json_object_get(service, "ServiceName"), "Name");
        // So before Consul 1.13.
        if (*name == '\0')
                name = json_text(service, "Name");
        inet_ntop(AF_INET, &ip, address, sizeof(address));
        if (*json_text(service, "Peer") == '\0')
                ret =
                    consul_rows_json(rows, VIRTUAL_IP_KIND, name,
                                     json_pack("{s:s, s:s, s:O*}", "Address", address, "Name", name,
                                               "Manual", json_is_array(manual) ? manual : NULL));
        json_decref(record);
        return ret;
}

int consul_document_load(struct consul_rows *rows, enum consul_type type, struct pack_slice value)
{
        for (enum acl_kind kind = 0; kind < ACL_KIND_COUNT; kind++) {
                if (acl_types[kind] == type)
                        return load_acl(rows, kind, value);
        }
        if (type == CONSUL_CONFIG_ENTRY)
                return load_entry(rows, value);
        if (type == CONSUL_VIRTUAL_IP)
                return load_virtual_ip(rows, value);
        return type == CONSUL_FREE_VIRTUAL_IP && take_offset(rows, value) > 0 ? 0 : -EINVAL;
}

// --- Writing.

void consul_put_metadata_record(struct byte_buffer *b, const char *key, const char *value)
{
        consul_begin_record(b, CONSUL_SYSTEM_METADATA);
        pack_put_map(b, 2);
        wire_pair_text(b, "Key", key);
        wire_pair_text(b, "Value", value);
}

static int put_acl(struct byte_buffer *b, enum acl_kind kind, const struct document_record *record)
{
        json_t *object = acl_parse(record);

        if (object == NULL)
                return -EINVAL;
        consul_add_indexes(object, &record->head);
        consul_begin_record(b, acl_types[kind]);
        acl_json_put(b, object);
        json_decref(object);
        return 0;
}

// Go's form of an IPv4 address is the mapped one.
static json_t *offset_of(uint32_t address)
{
        uint8_t ip[16] = {[10] = 0xff, [11] = 0xff};

        store_be32(ip + 12, address & ~VIRTUAL_PREFIX);
        return json_stringn_nocheck((const char *)ip, sizeof(ip));
}

static void put_virtual_ip(struct byte_buffer *b, const struct document_record *record)
{
        json_t *stored = json_read_text(record->document.json);
        uint32_t ip;

        if (inet_pton(AF_INET, json_text(stored, "Address"), &ip) == 1)
                consul_put_json_record(b, CONSUL_VIRTUAL_IP,
                                       json_pack("{s:{s:{s:s}}, s:o, s:O*}", "Service",
                                                 "ServiceName", "Name", json_text(stored, "Name"),
                                                 "IP", offset_of(ntohl(ip)), "ManualIPs",
                                                 json_object_get(stored, "Manual")),
                                       &record->head);
        json_decref(stored);
}

static void put_pool(struct byte_buffer *b, const struct document_record *record)
{
        uint32_t used = (uint32_t)strtoul(record->document.json, NULL, 10);

        if (used > 0)
                consul_put_json_record(
                    b, CONSUL_FREE_VIRTUAL_IP,
                    json_pack("{s:o, s:b}", "IP", offset_of(used), "IsCounter", true),
                    &record->head);
}

static void put_if_entry(struct byte_buffer *b, const struct document_record *record)
{
        size_t before = b->len;

        consul_begin_record(b, CONSUL_CONFIG_ENTRY);
        if (!mesh_wire_entry_put(b, record))
                b->len = before;
}

int consul_document_put(struct byte_buffer *b, const struct document_record *record)
{
        const char *kind = record->document.kind;

        for (enum acl_kind acl = 0; acl < ACL_KIND_COUNT; acl++) {
                if (strcmp(kind, acl_kinds[acl].document) == 0)
                        return put_acl(b, acl, record);
        }
        if (strcmp(kind, CA_DOCUMENT_KIND) == 0 &&
            strcmp(record->document.name, CA_DOCUMENT_NAME) == 0)
                return consul_ca_put(b, record);
        if (strcmp(kind, ACL_BOOTSTRAP_MARK) == 0)
                consul_put_index_record(b, CONSUL_BOOTSTRAP_INDEX, record->head.modify_index);
        else if (strcmp(kind, VIRTUAL_IP_KIND) == 0)
                put_virtual_ip(b, record);
        else if (strcmp(kind, VIRTUAL_IP_POOL_KIND) == 0)
                put_pool(b, record);
        else
                put_if_entry(b, record);
        return 0;
}
