#include "control/cluster/subscribe/subscribe_codec.h"

#include <errno.h>
#include <string.h>

#include "control/base/catalog_fields/catalog_fields.h"
#include "control/base/protobuf/protobuf.h"
#include "control/cluster/subscribe/settings_codec.h"
#include "control/state/records/record_tables.h"
#include "lictor/bytes.h"

// Field numbers are those of Consul's proto/pbsubscribe and proto/pbservice, up to 1.16.

// --- Requests.

static int get_text(const struct pb_field *field, char *out, size_t size)
{
        if (field->wire != PB_BYTES || memchr(field->bytes, '\0', field->len) != NULL)
                return -EBADMSG;
        if (field->len >= size)
                return -EMSGSIZE;
        memcpy(out, field->bytes, field->len);
        out[field->len] = '\0';
        return 0;
}

static int get_number(const struct pb_field *field, uint64_t *out)
{
        *out = field->value;
        return field->wire == PB_VARINT ? 0 : -EBADMSG;
}

#define REQUEST_KEY           2
#define REQUEST_PEER          8
#define REQUEST_NAMED_SUBJECT 10
#define SUBJECT_KEY           1
#define SUBJECT_PEER          4

static int get_subject(const struct pb_field *message, struct subscribe_request *out)
{
        struct pb_reader reader = {message->bytes, message->bytes + message->len};
        struct pb_field field;
        int ret;

        if (message->wire != PB_BYTES)
                return -EBADMSG;
        out->key[0] = '\0';
        out->is_imported = false;
        while ((ret = pb_next(&reader, &field)) > 0) {
                if (field.number == SUBJECT_KEY)
                        ret = get_text(&field, out->key, sizeof(out->key));
                else if (field.number == SUBJECT_PEER)
                        out->is_imported = field.len > 0;
                if (ret < 0)
                        return ret;
        }
        return ret;
}

int subscribe_request_decode(const uint8_t *bytes, size_t len, struct subscribe_request *out)
{
        struct pb_reader reader = {bytes, bytes + len};
        struct pb_field field, subject = {.number = 0};
        int ret;

        *out = (struct subscribe_request){.topic = 0};
        while ((ret = pb_next(&reader, &field)) > 0) {
                switch (field.number) {
                case 1:
                        ret = get_number(&field, &out->topic);
                        break;
                case REQUEST_KEY:
                        ret = get_text(&field, out->key, sizeof(out->key));
                        break;
                case 3:
                        ret = get_text(&field, out->token, sizeof(out->token));
                        break;
                case 4:
                        ret = get_number(&field, &out->index);
                        break;
                case 5:
                        ret = get_text(&field, out->datacenter, sizeof(out->datacenter));
                        break;
                case REQUEST_PEER:
                        out->is_imported = field.len > 0;
                        break;
                case REQUEST_NAMED_SUBJECT:
                        subject = field;
                        break;
                default: // the namespace has no meaning here
                        ret = 0;
                        break;
                }
                if (ret < 0)
                        return ret;
        }
        // The subject counts, not the fields that older agents use.
        return ret == 0 && subject.number != 0 ? get_subject(&subject, out) : ret;
}

// --- Parts of an instance.

static void put_texts(struct byte_buffer *b, uint32_t number, const struct text_list *list)
{
        for (uint32_t i = 0; i < list->count; i++)
                pb_put_bytes(b, number, list->items[i], strlen(list->items[i]));
}

static void put_map(struct byte_buffer *b, uint32_t number, const struct text_map *map)
{
        for (uint32_t i = 0; i < map->count; i++) {
                size_t entry = pb_begin(b, number);

                pb_put_text(b, 1, map->pairs[i].key);
                pb_put_text(b, 2, map->pairs[i].value);
                pb_end(b, entry);
        }
}

static void put_addresses(struct byte_buffer *b, uint32_t number,
                          const struct service_address_map *map)
{
        for (uint32_t i = 0; i < map->count; i++) {
                size_t entry = pb_begin(b, number), value;

                pb_put_text(b, 1, map->items[i].key);
                value = pb_begin(b, 2);
                pb_put_text(b, 1, map->items[i].address);
                pb_put_int(b, 2, map->items[i].port);
                pb_end(b, value);
                pb_end(b, entry);
        }
}

static void put_indexes(struct byte_buffer *b, uint32_t number, const struct record *head)
{
        size_t begun = pb_begin(b, number);

        pb_put_uint(b, 1, head->create_index);
        pb_put_uint(b, 2, head->modify_index);
        pb_end(b, begun);
}

static void put_locality(struct byte_buffer *b, uint32_t number, const struct locality *locality)
{
        size_t begun;

        if (*locality->region == '\0' && *locality->zone == '\0')
                return;
        begun = pb_begin(b, number);
        pb_put_text(b, 1, locality->region);
        pb_put_text(b, 2, locality->zone);
        pb_end(b, begun);
}

static void put_weights(struct byte_buffer *b, uint32_t number, const int32_t weights[2])
{
        bool is_weighted = weights[0] != 0 || weights[1] != 0;
        size_t begun = pb_begin(b, number);

        pb_put_int(b, 1, is_weighted ? weights[0] : 1);
        pb_put_int(b, 2, is_weighted ? weights[1] : 1);
        pb_end(b, begun);
}

static void put_settings(struct byte_buffer *b, uint32_t number, const struct schema_field *schema,
                         const char *json)
{
        size_t begun = pb_begin(b, number);

        settings_put(b, schema, json);
        pb_end(b, begun);
}

static void put_member(struct byte_buffer *b, uint32_t number, enum record_field_kind kind,
                       const void *member)
{
        switch (kind) {
        case FIELD_TEXT:
                pb_put_text(b, number, *(const char *const *)member);
                break;
        case FIELD_TEXTS:
                put_texts(b, number, member);
                break;
        case FIELD_TEXT_MAP:
                put_map(b, number, member);
                break;
        case FIELD_ADDRESSES:
                put_addresses(b, number, member);
                break;
        case FIELD_BOOL:
                pb_put_uint(b, number, *(const bool *)member);
                break;
        case FIELD_I32:
                pb_put_int(b, number, *(const int32_t *)member);
                break;
        case FIELD_I64:
                pb_put_int(b, number, *(const int64_t *)member);
                break;
        case FIELD_WEIGHTS:
                put_weights(b, number, member);
                break;
        case FIELD_LOCALITY:
                put_locality(b, number, member);
                break;
        case FIELD_PROXY:
                put_settings(b, number, proxy_schema, *(const char *const *)member);
                break;
        case FIELD_CONNECT:
                put_settings(b, number, connect_schema, *(const char *const *)member);
                break;
        case FIELD_DEFINITION:
                put_settings(b, number, probe_schema, *(const char *const *)member);
                break;
        }
}

// A record's fields at their numbers, with gaps. Offsets count from the record's head.
struct message {
        const struct record_field *fields;
        uint32_t count;
        uint32_t indexes_number;
};

#define NUMBERED(type, member, name, of_kind, number)                                              \
        [number] = {.key = (name),                                                                 \
                    .kind = FIELD_##of_kind,                                                       \
                    .offset = offsetof(struct type##_record, type) +                               \
                              offsetof(struct catalog_##type, member)},
#define NODE(member, key, kind, stored, number, flags) NUMBERED(node, member, key, kind, number)
#define SERVICE(member, key, kind, stored, number, flags)                                          \
        NUMBERED(service, member, key, kind, number)
#define CHECK(member, key, kind, stored, number, flags) NUMBERED(check, member, key, kind, number)

static const struct record_field node_fields[] = {NODE_FIELDS(NODE)};
static const struct record_field service_fields[] = {SERVICE_FIELDS(SERVICE, "Service")};
static const struct record_field check_fields[] = {CHECK_FIELDS(CHECK)};

static const struct message messages[] = {
    [RECORD_NODE] = {node_fields, ARRAY_LEN(node_fields), 7},
    [RECORD_SERVICE] = {service_fields, ARRAY_LEN(service_fields), 14},
    [RECORD_CHECK] = {check_fields, ARRAY_LEN(check_fields), 11},
};

static void put_record(struct byte_buffer *b, const struct record *head)
{
        const struct message *message = &messages[head->kind];

        for (uint32_t number = 1; number < message->count; number++) {
                const struct record_field *field = &message->fields[number];

                if (number == message->indexes_number)
                        put_indexes(b, number, head);
                else if (field->key != NULL)
                        put_member(b, number, field->kind, record_member(head, field));
        }
}

// --- Events.

#define EVENT_INDEX               1
#define EVENT_END_OF_SNAPSHOT     2
#define EVENT_NEW_SNAPSHOT        3
#define EVENT_BATCH               4
#define EVENT_SERVICE_HEALTH      10
#define BATCH_EVENTS              1
#define UPDATE_OP                 1
#define UPDATE_CHECK_SERVICE_NODE 2

static void put_checks(struct byte_buffer *b, const struct store *store,
                       const struct catalog_service *service)
{
        const char *const owners[] = {"", service->id};
        const struct check_record *check;
        struct store_iter it;

        for (size_t i = 0; i < sizeof(owners) / sizeof(owners[0]); i++) {
                store_checks_of_instance(store, service->node, owners[i], &it);
                while ((check = store_next_check(&it)) != NULL) {
                        size_t begun = pb_begin(b, 3);

                        put_record(b, &check->head);
                        pb_end(b, begun);
                }
        }
}

// An instance that is gone is known by its node's name alone.
static void put_instance(struct byte_buffer *b, const struct store *store,
                         const struct subscribe_change *change)
{
        const struct catalog_service *service = &change->record->service;
        const struct node_record *node =
            change->op == SUBSCRIBE_REGISTER ? store_node_get(store, service->node) : NULL;
        size_t begun = pb_begin(b, 1);

        if (node != NULL)
                put_record(b, &node->head);
        else
                pb_put_text(b, 2, service->node);
        pb_end(b, begun);
        begun = pb_begin(b, 2);
        put_record(b, &change->record->head);
        pb_end(b, begun);
        if (change->op == SUBSCRIBE_REGISTER)
                put_checks(b, store, service);
}

static void put_update(struct byte_buffer *b, const struct store *store, uint64_t index,
                       const struct subscribe_change *change)
{
        size_t update, instance;

        pb_put_uint(b, EVENT_INDEX, index);
        update = pb_begin(b, EVENT_SERVICE_HEALTH);
        pb_put_uint(b, UPDATE_OP, change->op);
        instance = pb_begin(b, UPDATE_CHECK_SERVICE_NODE);
        put_instance(b, store, change);
        pb_end(b, instance);
        pb_end(b, update);
}

void subscribe_event_encode(const struct store *store, uint64_t index,
                            const struct subscribe_change changes[], size_t count,
                            struct byte_buffer *out)
{
        size_t batch;

        if (count == 1) {
                put_update(out, store, index, &changes[0]);
                return;
        }
        pb_put_uint(out, EVENT_INDEX, index);
        batch = pb_begin(out, EVENT_BATCH);
        for (size_t i = 0; i < count; i++) {
                size_t event = pb_begin(out, BATCH_EVENTS);

                put_update(out, store, index, &changes[i]);
                pb_end(out, event);
        }
        pb_end(out, batch);
}

void subscribe_end_of_snapshot_encode(uint64_t index, struct byte_buffer *out)
{
        pb_put_uint(out, EVENT_INDEX, index);
        pb_put_any_uint(out, EVENT_END_OF_SNAPSHOT, 1);
}

void subscribe_new_snapshot_encode(struct byte_buffer *out)
{
        pb_put_any_uint(out, EVENT_NEW_SNAPSHOT, 1);
}
