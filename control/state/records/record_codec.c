#include "control/state/records/record_codec.h"
#include "control/base/bytes/memory.h"
#include "control/state/records/record_tables.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static bool is_absent(const void *value, const struct record_field *f)
{
        switch ((enum record_field_kind)f->kind) {
        case FIELD_TEXT:
        case FIELD_PROXY:
        case FIELD_CONNECT:
        case FIELD_DEFINITION:
                return **(const char *const *)record_member(value, f) == 0;
        case FIELD_TEXTS:
                return ((const struct text_list *)record_member(value, f))->count == 0;
        case FIELD_TEXT_MAP:
                return ((const struct text_map *)record_member(value, f))->count == 0;
        case FIELD_ADDRESSES:
                return ((const struct service_address_map *)record_member(value, f))->count == 0;
        case FIELD_I32:
                return *(const int32_t *)record_member(value, f) == f->absent;
        case FIELD_I64:
                return *(const int64_t *)record_member(value, f) == 0;
        case FIELD_BOOL:
                return !*(const bool *)record_member(value, f);
        case FIELD_WEIGHTS:
        case FIELD_LOCALITY:
                break;
        }
        return true;
}

// Compares entries by key, with which both types begin; equal keys keep their order.
static int order_entries(const void *a, const void *b)
{
        const char *const *x = *(const char *const *const *)a;
        const char *const *y = *(const char *const *const *)b;
        int order = strcmp(*x, *y);

        return order != 0 ? order : (x > y) - (x < y);
}

// Pointers to a map's entries, sorted by key; of equal keys only the last. Freed by the caller.
static const void **sort_entries(const void *entries, size_t entry_len, uint32_t *count)
{
        const void **sorted = memory_get(*count * sizeof(*sorted));
        uint32_t kept = 0;

        for (uint32_t i = 0; i < *count; i++)
                sorted[i] = (const char *)entries + i * entry_len;
        qsort(sorted, *count, sizeof(*sorted), order_entries);
        for (uint32_t i = 0; i < *count; i++) {
                if (i + 1 < *count && strcmp(*(const char *const *)sorted[i],
                                             *(const char *const *)sorted[i + 1]) == 0)
                        continue;
                sorted[kept++] = sorted[i];
        }
        *count = kept;
        return sorted;
}

static void put_pairs(const struct text_map *map, struct byte_buffer *out)
{
        uint32_t count = map->count;
        const void **sorted = sort_entries(map->pairs, sizeof(map->pairs[0]), &count);

        msgpack_put_map(out, count);
        for (uint32_t i = 0; i < count; i++) {
                const struct text_pair *pair = sorted[i];

                msgpack_put_text(out, pair->key);
                msgpack_put_text(out, pair->value);
        }
        free(sorted);
}

static void put_addresses(const struct service_address_map *map, struct byte_buffer *out)
{
        uint32_t count = map->count;
        const void **sorted = sort_entries(map->items, sizeof(map->items[0]), &count);

        msgpack_put_map(out, count);
        for (uint32_t i = 0; i < count; i++) {
                const struct service_address *item = sorted[i];

                msgpack_put_text(out, item->key);
                msgpack_put_array(out, 2);
                msgpack_put_text(out, item->address);
                msgpack_put_int(out, item->port);
        }
        free(sorted);
}

static void put_list(const struct text_list *list, struct byte_buffer *out)
{
        msgpack_put_array(out, list->count);
        for (uint32_t i = 0; i < list->count; i++)
                msgpack_put_text(out, list->items[i]);
}

static void encode(const void *in, const struct record_table *table, struct byte_buffer *out)
{
        const struct record_field *fields = table->fields;
        uint32_t present = 0;

        for (size_t i = 0; i < table->count; i++)
                present += !is_absent(in, &fields[i]);
        msgpack_put_map(out, present);
        for (size_t i = 0; i < table->count; i++) {
                const struct record_field *f = &fields[i];

                if (is_absent(in, f))
                        continue;
                msgpack_put_text(out, f->key);
                switch ((enum record_field_kind)f->kind) {
                case FIELD_TEXT:
                case FIELD_PROXY:
                case FIELD_CONNECT:
                case FIELD_DEFINITION:
                        msgpack_put_text(out, *(const char *const *)record_member(in, f));
                        break;
                case FIELD_TEXTS:
                        put_list(record_member(in, f), out);
                        break;
                case FIELD_TEXT_MAP:
                        put_pairs(record_member(in, f), out);
                        break;
                case FIELD_ADDRESSES:
                        put_addresses(record_member(in, f), out);
                        break;
                case FIELD_I32:
                        msgpack_put_int(out, *(const int32_t *)record_member(in, f));
                        break;
                case FIELD_I64:
                        msgpack_put_int(out, *(const int64_t *)record_member(in, f));
                        break;
                case FIELD_BOOL:
                        msgpack_put_bool(out, true);
                        break;
                case FIELD_WEIGHTS:
                case FIELD_LOCALITY:
                        break;
                }
        }
}

int arena_decode_text(struct msgpack_reader *r, struct arena *arena, const char **out)
{
        const char *bytes;
        size_t len;

        if (msgpack_get_text(r, &bytes, &len) < 0)
                return -EBADMSG;
        *out = len ? arena_text(arena, bytes, len) : "";
        return 0;
}

static int get_int32(struct msgpack_reader *r, int32_t *out)
{
        int64_t value;

        if (msgpack_get_int(r, &value) < 0 || value < INT32_MIN || value > INT32_MAX)
                return -EBADMSG;
        *out = (int32_t)value;
        return 0;
}

static int get_list(struct msgpack_reader *r, struct arena *arena, struct text_list *out)
{
        const char **items;
        uint32_t count;

        if (msgpack_get_array(r, &count) < 0)
                return -EBADMSG;
        items = arena_get(arena, count * sizeof(*items));
        for (uint32_t i = 0; i < count; i++)
                if (arena_decode_text(r, arena, &items[i]) < 0)
                        return -EBADMSG;
        *out = (struct text_list){items, count};
        return 0;
}

static int get_pairs(struct msgpack_reader *r, struct arena *arena, struct text_map *out)
{
        struct text_pair *pairs;
        uint32_t count;

        if (msgpack_get_map(r, &count) < 0)
                return -EBADMSG;
        pairs = arena_get(arena, count * sizeof(*pairs));
        for (uint32_t i = 0; i < count; i++) {
                if (arena_decode_text(r, arena, &pairs[i].key) < 0 ||
                    arena_decode_text(r, arena, &pairs[i].value) < 0)
                        return -EBADMSG;
                if (i > 0 && strcmp(pairs[i - 1].key, pairs[i].key) >= 0)
                        return -EBADMSG;
        }
        *out = (struct text_map){pairs, count};
        return 0;
}

static int get_addresses(struct msgpack_reader *r, struct arena *arena,
                         struct service_address_map *out)
{
        struct service_address *items;
        uint32_t count, pair;

        if (msgpack_get_map(r, &count) < 0)
                return -EBADMSG;
        items = arena_get(arena, count * sizeof(*items));
        for (uint32_t i = 0; i < count; i++) {
                if (arena_decode_text(r, arena, &items[i].key) < 0 ||
                    msgpack_get_array(r, &pair) < 0 || pair != 2 ||
                    arena_decode_text(r, arena, &items[i].address) < 0 ||
                    get_int32(r, &items[i].port) < 0)
                        return -EBADMSG;
                if (i > 0 && strcmp(items[i - 1].key, items[i].key) >= 0)
                        return -EBADMSG;
        }
        *out = (struct service_address_map){items, count};
        return 0;
}

static int get_value(struct msgpack_reader *r, struct arena *arena, const struct record_field *f,
                     void *to)
{
        switch ((enum record_field_kind)f->kind) {
        case FIELD_TEXT:
        case FIELD_PROXY:
        case FIELD_CONNECT:
        case FIELD_DEFINITION:
                return arena_decode_text(r, arena, to);
        case FIELD_TEXTS:
                return get_list(r, arena, to);
        case FIELD_TEXT_MAP:
                return get_pairs(r, arena, to);
        case FIELD_ADDRESSES:
                return get_addresses(r, arena, to);
        case FIELD_I32:
                return get_int32(r, to);
        case FIELD_I64:
                return msgpack_get_int(r, to);
        case FIELD_BOOL:
                return msgpack_get_bool(r, to);
        case FIELD_WEIGHTS:
        case FIELD_LOCALITY:
                break;
        }
        return -EBADMSG;
}

static int decode(struct msgpack_reader *r, struct arena *arena, const struct record_table *table,
                  void *out)
{
        const struct record_field *fields = table->fields;
        size_t next = 0;
        uint32_t count;

        if (msgpack_get_map(r, &count) < 0)
                return -EBADMSG;
        for (uint32_t i = 0; i < count; i++) {
                const char *key;
                size_t len;

                if (msgpack_get_text(r, &key, &len) < 0)
                        return -EBADMSG;
                while (next < table->count &&
                       (fields[next].key_len != len || memcmp(fields[next].key, key, len) != 0))
                        next++;
                if (next == table->count)
                        return -EBADMSG;
                if (get_value(r, arena, &fields[next], record_member_to_set(out, &fields[next])) <
                    0)
                        return -EBADMSG;
                // An explicit default would be a second encoding of the same value.
                if (is_absent(out, &fields[next]))
                        return -EBADMSG;
                next++;
        }
        return 0;
}

// --- Localities are encoded as metadata: servers of versions before them refuse fields that they
// do not know, but take any metadata. Clients cannot use names that begin with "consul-".

#define REGION_KEY "consul-region"
#define ZONE_KEY   "consul-zone"

// Adds a locality to metadata. returns  what the map points to then, to be freed; NULL: no
// locality.
static struct text_pair *add_locality(struct text_map *meta, const struct locality *locality)
{
        struct text_pair *pairs;

        if (*locality->region == '\0' && *locality->zone == '\0')
                return NULL;
        pairs = memory_get((meta->count + 2) * sizeof(*pairs));
        if (meta->count > 0)
                memcpy(pairs, meta->pairs, meta->count * sizeof(*pairs));
        if (*locality->region != '\0')
                pairs[meta->count++] = (struct text_pair){REGION_KEY, locality->region};
        if (*locality->zone != '\0')
                pairs[meta->count++] = (struct text_pair){ZONE_KEY, locality->zone};
        meta->pairs = pairs;
        return pairs;
}

// Moves a locality out of metadata that get_pairs() has made.
static void take_locality(struct text_map *meta, struct locality *out)
{
        struct text_pair *pairs = (struct text_pair *)(uintptr_t)meta->pairs;
        uint32_t kept = 0;

        for (uint32_t i = 0; i < meta->count; i++) {
                if (strcmp(pairs[i].key, REGION_KEY) == 0 && *pairs[i].value != '\0')
                        out->region = pairs[i].value;
                else if (strcmp(pairs[i].key, ZONE_KEY) == 0 && *pairs[i].value != '\0')
                        out->zone = pairs[i].value;
                else
                        pairs[kept++] = pairs[i];
        }
        meta->count = kept;
}

void catalog_node_encode(const struct catalog_node *in, struct byte_buffer *out)
{
        struct catalog_node node = *in;
        struct text_pair *pairs = add_locality(&node.meta, &in->locality);

        encode(&node, &node_table, out);
        free(pairs);
}

void catalog_service_encode(const struct catalog_service *in, struct byte_buffer *out)
{
        struct catalog_service service = *in;
        struct text_pair *pairs = add_locality(&service.meta, &in->locality);

        encode(&service, &service_table, out);
        free(pairs);
}

void catalog_check_encode(const struct catalog_check *in, struct byte_buffer *out)
{
        encode(in, &check_table, out);
}

void catalog_query_encode(const struct catalog_query *in, struct byte_buffer *out)
{
        encode(in, &query_table, out);
}

void catalog_session_encode(const struct catalog_session *in, struct byte_buffer *out)
{
        encode(in, &session_table, out);
}

int catalog_node_decode(struct msgpack_reader *r, struct arena *arena, struct catalog_node *out)
{
        int ret;

        *out = (struct catalog_node)CATALOG_NODE_INIT;
        ret = decode(r, arena, &node_table, out);
        if (ret == 0)
                take_locality(&out->meta, &out->locality);
        return ret;
}

int catalog_service_decode(struct msgpack_reader *r, struct arena *arena,
                           struct catalog_service *out)
{
        int ret;

        *out = (struct catalog_service)CATALOG_SERVICE_INIT;
        ret = decode(r, arena, &service_table, out);
        if (ret == 0)
                take_locality(&out->meta, &out->locality);
        return ret;
}

int catalog_check_decode(struct msgpack_reader *r, struct arena *arena, struct catalog_check *out)
{
        *out = (struct catalog_check)CATALOG_CHECK_INIT;
        return decode(r, arena, &check_table, out);
}

int catalog_query_decode(struct msgpack_reader *r, struct arena *arena, struct catalog_query *out)
{
        *out = (struct catalog_query)CATALOG_QUERY_INIT;
        return decode(r, arena, &query_table, out);
}

int catalog_session_decode(struct msgpack_reader *r, struct arena *arena,
                           struct catalog_session *out)
{
        *out = (struct catalog_session)CATALOG_SESSION_INIT;
        return decode(r, arena, &session_table, out);
}
