#include "control/state/records/records.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/state/records/address.h"
#include "control/state/records/mesh_key.h"
#include "control/state/records/record_key.h"
#include "control/state/records/record_tables.h"
#include "lictor/bytes.h"
#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

// A record is packed twice by the same code, the first time only to measure it. Arrays directly
// follow the struct, which keeps them aligned; then come keys and texts.
struct packer {
        uint8_t *arrays; // NULL while measuring
        uint8_t *bytes;
        size_t array_len;
        size_t byte_len;
};

static uint8_t *pack_bytes(struct packer *p, size_t len)
{
        uint8_t *at = p->bytes;

        p->byte_len += len;
        if (at != NULL)
                p->bytes += len;
        return at;
}

static void *pack_array(struct packer *p, size_t count, size_t item_len)
{
        uint8_t *at = p->arrays;

        p->array_len += count * item_len;
        if (at != NULL)
                p->arrays += count * item_len;
        return at;
}

static const char *pack_text(struct packer *p, const char *text)
{
        size_t len;
        uint8_t *at;

        if (*text == '\0')
                return "";
        len = strlen(text) + 1;
        at = pack_bytes(p, len);
        return at != NULL ? memcpy(at, text, len) : text;
}

// A name in lower case is stored only once, in the key, where a NUL ends each part.
static const char *pack_part(struct packer *p, const char *text, const uint8_t *key, size_t at)
{
        if (*text == '\0')
                return "";
        for (const char *c = text; *c; c++)
                if (text_lower_byte((uint8_t)*c) != (uint8_t)*c)
                        return pack_text(p, text);
        return key != NULL ? (const char *)key + at : text;
}

// The usual states point to constants and take no memory in records.
static const char *pack_status(struct packer *p, const char *text)
{
        static const char *const usual[] = {"passing", "warning", "critical"};

        for (size_t i = 0; i < ARRAY_LEN(usual); i++)
                if (strcmp(text, usual[i]) == 0)
                        return usual[i];
        return pack_text(p, text);
}

static struct locality pack_locality(struct packer *p, const struct locality *in)
{
        const char *region = pack_text(p, in->region);

        return (struct locality){region, pack_text(p, in->zone)};
}

static struct text_list pack_list(struct packer *p, const struct text_list *in)
{
        const char **items = pack_array(p, in->count, sizeof(*items));

        for (uint32_t i = 0; i < in->count; i++) {
                const char *item = pack_text(p, in->items[i]);

                if (items != NULL)
                        items[i] = item;
        }
        return (struct text_list){items, in->count};
}

static struct text_map pack_map(struct packer *p, const struct text_map *in)
{
        struct text_pair *pairs = pack_array(p, in->count, sizeof(*pairs));

        for (uint32_t i = 0; i < in->count; i++) {
                struct text_pair pair = {pack_text(p, in->pairs[i].key),
                                         pack_text(p, in->pairs[i].value)};

                assert(i == 0 || strcmp(in->pairs[i - 1].key, in->pairs[i].key) < 0);
                if (pairs != NULL)
                        pairs[i] = pair;
        }
        return (struct text_map){pairs, in->count};
}

static struct service_address_map pack_addresses(struct packer *p,
                                                 const struct service_address_map *in)
{
        struct service_address *items = pack_array(p, in->count, sizeof(*items));

        for (uint32_t i = 0; i < in->count; i++) {
                struct service_address item = {pack_text(p, in->items[i].key),
                                               pack_text(p, in->items[i].address),
                                               in->items[i].port};

                assert(i == 0 || strcmp(in->items[i - 1].key, in->items[i].key) < 0);
                if (items != NULL)
                        items[i] = item;
        }
        return (struct service_address_map){items, in->count};
}

// Replaces what a value borrows by copies. Callers first blank the texts that they keep in keys.
static void pack_members(struct packer *p, const struct record_table *table, void *value)
{
        for (const struct record_field *f = table->fields; f < table->fields + table->count; f++) {
                void *member = record_member_to_set(value, f);

                switch ((enum record_field_kind)f->kind) {
                case FIELD_TEXT:
                case FIELD_PROXY:
                case FIELD_CONNECT:
                case FIELD_DEFINITION:
                        *(const char **)member = pack_text(p, *(const char **)member);
                        break;
                case FIELD_TEXTS:
                        *(struct text_list *)member = pack_list(p, member);
                        break;
                case FIELD_TEXT_MAP:
                        *(struct text_map *)member = pack_map(p, member);
                        break;
                case FIELD_ADDRESSES:
                        *(struct service_address_map *)member = pack_addresses(p, member);
                        break;
                case FIELD_LOCALITY:
                        *(struct locality *)member = pack_locality(p, member);
                        break;
                case FIELD_BOOL:
                case FIELD_I32:
                case FIELD_I64:
                case FIELD_WEIGHTS:
                        break;
                }
        }
}

static uint8_t *pack_key(struct packer *p, const char *const parts[], size_t part_count,
                         uint32_t *len)
{
        size_t key_len = record_key_len(parts, part_count);
        uint8_t *at = pack_bytes(p, key_len + 1);

        if (at != NULL) {
                record_key_write(at, parts, part_count);
                at[key_len] = 0;
        }
        *len = (uint32_t)key_len;
        return at;
}

// The key of an IP address, which the name's key follows. returns  its length, 0 for other texts.
static uint32_t pack_address(struct packer *p, const char *text, const uint8_t **out)
{
        struct lictor_address address;
        uint8_t key[ADDRESS_KEY_MAX];
        size_t len = address_parse(text, &address) ? address_key_make(&address, key) : 0;
        uint8_t *at = pack_bytes(p, len);

        if (at != NULL)
                memcpy(at, key, len);
        *out = at;
        return (uint32_t)len;
}

static void pack_node(struct packer *p, const struct catalog_node *in, struct node_record *out)
{
        const char *const parts[] = {in->name};
        uint32_t prefix_len;

        out->node = *in;
        out->node.name = "";
        pack_members(p, &node_table, &out->node);
        prefix_len = pack_address(p, in->address, &out->address_key);
        out->name_key = pack_key(p, parts, ARRAY_LEN(parts), &out->name_key_len);
        out->address_key_len = prefix_len > 0 ? prefix_len + out->name_key_len : 0;
        out->node.name = pack_part(p, in->name, out->name_key, 0);
}

static void pack_service(struct packer *p, const struct catalog_service *in,
                         struct service_record *out)
{
        const char *const parts[] = {in->name, in->node, in->id};
        struct catalog_service *s = &out->service;
        char destination[MESH_KEY_SIZE];
        uint32_t prefix_len;

        *s = *in;
        s->name = s->node = s->id = "";
        pack_members(p, &service_table, s);
        prefix_len = pack_address(p, in->address, &out->address_key);
        out->name_key = pack_key(p, parts, ARRAY_LEN(parts), &out->name_key_len);
        out->address_key_len = prefix_len > 0 ? prefix_len + out->name_key_len : 0;
        out->mesh_key_len = 0;
        if (mesh_key_of_instance(in, destination))
                pack_key(p, (const char *const[]){destination, in->node, in->id}, 3,
                         &out->mesh_key_len);
        out->instance_key_len = out->name_key_len - (uint32_t)strlen(in->name) - 1;
        if (out->name_key != NULL)
                out->instance_key = out->name_key + out->name_key_len - out->instance_key_len;
        s->name = pack_part(p, in->name, out->name_key, 0);
        s->node = pack_part(p, in->node, out->instance_key, 0);
        s->id = pack_part(p, in->id, out->instance_key, strlen(in->node) + 1);
}

static void pack_check(struct packer *p, const struct catalog_check *in, struct check_record *out)
{
        const char *const by_service[] = {in->service_name, in->node, in->id};
        const char *const by_instance[] = {in->node, in->service_id, in->id};
        struct catalog_check *c = &out->check;

        *c = *in;
        out->since_ms = 0;
        c->service_name = c->node = c->id = c->service_id = c->status = "";
        pack_members(p, &check_table, c);
        c->status = pack_status(p, in->status);
        out->service_key = pack_key(p, by_service, ARRAY_LEN(by_service), &out->service_key_len);
        out->check_key_len = out->service_key_len - (uint32_t)strlen(in->service_name) - 1;
        if (out->service_key != NULL)
                out->check_key = out->service_key + out->service_key_len - out->check_key_len;
        if (*in->service_id == '\0')
                out->service_key_len = 0;
        out->instance_key =
            pack_key(p, by_instance, ARRAY_LEN(by_instance), &out->instance_key_len);
        c->service_name = pack_part(p, in->service_name, out->service_key, 0);
        c->node = pack_part(p, in->node, out->check_key, 0);
        c->id = pack_part(p, in->id, out->check_key, strlen(in->node) + 1);
        c->service_id = pack_part(p, in->service_id, out->instance_key, strlen(in->node) + 1);
}

static void pack_query(struct packer *p, const struct catalog_query *in, struct query_record *out)
{
        const char *const by_service[] = {in->service, in->id};
        const char *const by_name[] = {in->name};

        out->query = *in;
        pack_members(p, &query_table, &out->query);
        out->service_key = pack_key(p, by_service, ARRAY_LEN(by_service), &out->service_key_len);
        out->id_key_len = (uint32_t)strlen(in->id);
        if (out->service_key != NULL)
                out->id_key = out->service_key + out->service_key_len - out->id_key_len;
        out->name_key = pack_key(p, by_name, ARRAY_LEN(by_name), &out->name_key_len);
        out->session_key = NULL;
        out->session_key_len = 0;
        if (*in->session != '\0')
                out->session_key = pack_key(p, (const char *const[]){in->session, in->id}, 2,
                                            &out->session_key_len);
}

static void pack_session(struct packer *p, const struct catalog_session *in,
                         struct session_record *out)
{
        const char *const by_node[] = {in->node, in->id};

        out->session = *in;
        pack_members(p, &session_table, &out->session);
        out->node_key = pack_key(p, by_node, ARRAY_LEN(by_node), &out->node_key_len);
        out->id_key_len = (uint32_t)strlen(in->id);
        if (out->node_key != NULL)
                out->id_key = out->node_key + out->node_key_len - out->id_key_len;
}

static void *record_get(const struct packer *measured, size_t struct_len, enum record_kind kind,
                        uint64_t create_index, uint64_t modify_index, struct packer *out)
{
        struct record *r = memory_get(struct_len + measured->array_len + measured->byte_len);

        *r = (struct record){1, kind, create_index, modify_index};
        out->arrays = (uint8_t *)r + struct_len;
        out->bytes = out->arrays + measured->array_len;
        return r;
}

// Defines TYPE_record_create: pack once to measure, allocate, pack again to fill.
#define DEFINE_CREATE(type, KIND)                                                                  \
        struct type##_record *type##_record_create(const struct catalog_##type *in,                \
                                                   uint64_t create_index, uint64_t modify_index)   \
        {                                                                                          \
                struct type##_record scratch = {0};                                                \
                struct packer measured = {0}, p = {0};                                             \
                struct type##_record *r;                                                           \
                                                                                                   \
                pack_##type(&measured, in, &scratch);                                              \
                r = record_get(&measured, sizeof(*r), KIND, create_index, modify_index, &p);       \
                pack_##type(&p, in, r);                                                            \
                assert(p.byte_len == measured.byte_len);                                           \
                return r;                                                                          \
        }

DEFINE_CREATE(node, RECORD_NODE)
DEFINE_CREATE(service, RECORD_SERVICE)
DEFINE_CREATE(check, RECORD_CHECK)
DEFINE_CREATE(query, RECORD_QUERY)
DEFINE_CREATE(session, RECORD_SESSION)

static _Atomic uint32_t *count_of(const struct record *r)
{
        return (_Atomic uint32_t *)(uintptr_t)&r->ref_count;
}

void record_take(const struct record *r)
{
        if (r != NULL)
                atomic_fetch_add_explicit(count_of(r), 1, memory_order_relaxed);
}

void record_release(const struct record *r)
{
        uint32_t before;

        if (r == NULL)
                return;
        before = atomic_fetch_sub_explicit(count_of(r), 1, memory_order_acq_rel);
        assert(before > 0);
        if (before == 1)
                free((void *)r);
}
