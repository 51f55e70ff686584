#include "control/wire/consul_codec/struct_codec.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_read.h"
#include "control/base/text/utf8.h"

// --- Reading.

static bool is_utf8(struct pack_slice s)
{
        for (size_t i = 0, step; i < s.length; i += step) {
                step = utf8_sequence(s.bytes + i, s.length - i);
                if (step == 0)
                        return false;
        }
        return true;
}

static int keep_text(struct pack_slice s, struct arena *arena, const char **out)
{
        char *repaired;

        if (s.length > 0 && memchr(s.bytes, '\0', s.length) != NULL)
                return -EBADMSG;
        if (is_utf8(s)) {
                *out = arena_text(arena, s.length > 0 ? s.bytes : (const uint8_t *)"", s.length);
                return 0;
        }
        repaired = utf8_repair((const char *)s.bytes, s.length);
        if (repaired == NULL)
                return -ENOMEM;
        *out = arena_text(arena, repaired, strlen(repaired));
        free(repaired);
        return 0;
}

int wire_get_text(struct msgpack_reader *r, struct arena *arena, const char **out)
{
        struct pack_slice s;

        return pack_get_raw(r, &s) < 0 ? -EBADMSG : keep_text(s, arena, out);
}

int wire_get_texts(struct msgpack_reader *r, struct arena *arena, struct text_list *out)
{
        const char **items;
        uint32_t count;

        if (pack_get_array(r, &count) < 0)
                return -EBADMSG;
        items = arena_get(arena, (count + 1) * sizeof(*items));
        for (uint32_t i = 0; i < count; i++) {
                int ret = wire_get_text(r, arena, &items[i]);

                if (ret < 0)
                        return ret;
        }
        *out = (struct text_list){items, count};
        return 0;
}

// Sorts items whose first member is their key, as records have them, and removes duplicates.
// returns  how many are left.
static uint32_t order_by_key(void *items, uint32_t count, size_t size)
{
        uint8_t *bytes = items;
        uint32_t kept = 0;

        if (count > 0)
                qsort(items, count, size, text_order);
        for (uint32_t i = 0; i < count; i++) {
                if (kept == 0 || text_order(bytes + (kept - 1) * size, bytes + i * size) != 0)
                        kept++;
                memmove(bytes + (kept - 1) * size, bytes + i * size, size);
        }
        return kept;
}

static int get_text_map(struct msgpack_reader *r, struct arena *arena, struct text_map *out)
{
        struct text_pair *pairs;
        uint32_t count;

        if (pack_get_map(r, &count) < 0)
                return -EBADMSG;
        pairs = arena_get(arena, (count + 1) * sizeof(*pairs));
        for (uint32_t i = 0; i < count; i++) {
                int ret = wire_get_text(r, arena, &pairs[i].key);

                if (ret == 0)
                        ret = wire_get_text(r, arena, &pairs[i].value);
                if (ret < 0)
                        return ret;
        }
        *out = (struct text_map){pairs, order_by_key(pairs, count, sizeof(*pairs))};
        return 0;
}

static int32_t narrow(int64_t value)
{
        return value < INT32_MIN ? INT32_MIN : value > INT32_MAX ? INT32_MAX : (int32_t)value;
}

struct packed_address {
        struct pack_slice address;
        int64_t port;
};

static int get_address(struct msgpack_reader *r, struct arena *arena, struct service_address *out)
{
        static const struct pack_field fields[] = {
            PACK_FIELD(struct packed_address, address, "Address", PACK_RAW),
            PACK_FIELD(struct packed_address, port, "Port", PACK_I64),
        };
        struct packed_address packed = {{NULL, 0}, 0};

        if (pack_get_struct(r, fields, 2, &packed) < 0)
                return -EBADMSG;
        out->port = narrow(packed.port);
        return keep_text(packed.address, arena, &out->address);
}

static int get_addresses(struct msgpack_reader *r, struct arena *arena,
                         struct service_address_map *out)
{
        struct service_address *items;
        uint32_t count;

        if (pack_get_map(r, &count) < 0)
                return -EBADMSG;
        items = arena_get(arena, (count + 1) * sizeof(*items));
        for (uint32_t i = 0; i < count; i++) {
                int ret = wire_get_text(r, arena, &items[i].key);

                if (ret == 0)
                        ret = get_address(r, arena, &items[i]);
                if (ret < 0)
                        return ret;
        }
        *out = (struct service_address_map){items, order_by_key(items, count, sizeof(*items))};
        return 0;
}

struct packed_weights {
        int64_t passing, warning;
};

static int get_weights(struct msgpack_reader *r, int32_t out[2])
{
        static const struct pack_field fields[] = {
            PACK_FIELD(struct packed_weights, passing, "Passing", PACK_I64),
            PACK_FIELD(struct packed_weights, warning, "Warning", PACK_I64),
        };
        struct packed_weights packed = {out[0], out[1]};

        if (pack_get_struct(r, fields, 2, &packed) < 0)
                return -EBADMSG;
        out[0] = narrow(packed.passing);
        out[1] = narrow(packed.warning);
        return 0;
}

struct packed_locality {
        struct pack_slice region, zone;
};

static int get_locality(struct msgpack_reader *r, struct arena *arena, struct locality *out)
{
        static const struct pack_field fields[] = {
            PACK_FIELD(struct packed_locality, region, "Region", PACK_RAW),
            PACK_FIELD(struct packed_locality, zone, "Zone", PACK_RAW),
        };
        struct packed_locality packed = {{NULL, 0}, {NULL, 0}};

        if (pack_get_struct(r, fields, 2, &packed) < 0)
                return -EBADMSG;
        return keep_text(packed.region, arena, &out->region) < 0
                   ? -EBADMSG
                   : keep_text(packed.zone, arena, &out->zone);
}

static int get_i32(struct msgpack_reader *r, int32_t *out)
{
        int64_t value;

        if (pack_get_int(r, &value) < 0)
                return -EBADMSG;
        *out = narrow(value);
        return 0;
}

static int get_whole(struct msgpack_reader *r, struct pack_slice *out)
{
        const uint8_t *from = r->at;

        if (pack_skip(r) < 0)
                return -EBADMSG;
        *out = (struct pack_slice){from, (uint32_t)(r->at - from)};
        return 0;
}

static int get_field(struct msgpack_reader *r, enum wire_kind kind, struct arena *arena, void *at)
{
        switch (kind) {
        case WIRE_TEXT:
                return wire_get_text(r, arena, at);
        case WIRE_TEXTS:
                return wire_get_texts(r, arena, at);
        case WIRE_TEXT_MAP:
                return get_text_map(r, arena, at);
        case WIRE_ADDRESSES:
                return get_addresses(r, arena, at);
        case WIRE_BOOL:
                return pack_get_bool(r, at);
        case WIRE_I32:
                return get_i32(r, at);
        case WIRE_I64:
                return pack_get_int(r, at);
        case WIRE_U64:
                return pack_get_uint(r, UINT64_MAX, at);
        case WIRE_FLOAT:
                return pack_get_float(r, at);
        case WIRE_BYTES:
                return pack_get_raw(r, at);
        case WIRE_VALUE:
                return get_whole(r, at);
        case WIRE_WEIGHTS:
                return get_weights(r, at);
        case WIRE_LOCALITY:
                return get_locality(r, arena, at);
        case WIRE_PROXY:
        case WIRE_CONNECT:
                return wire_get_settings(r, kind == WIRE_PROXY, arena, at);
        case WIRE_DEFINITION:
                return wire_get_definition(r, arena, at);
        }
        return -EBADMSG;
}

int wire_get(struct msgpack_reader *r, const struct wire_field fields[], size_t field_count,
             struct arena *arena, void *structure)
{
        uint32_t pair_count;

        if (pack_get_map(r, &pair_count) < 0)
                return -EBADMSG;
        for (uint32_t pair = 0; pair < pair_count; pair++) {
                const struct wire_field *field = NULL;
                struct pack_slice name;
                int ret;

                if (pack_get_raw(r, &name) < 0)
                        return -EBADMSG;
                for (size_t i = 0; i < field_count && field == NULL; i++)
                        if (pack_slice_equal(name, pack_slice_of(fields[i].name)))
                                field = &fields[i];
                ret = field == NULL
                          ? pack_skip(r)
                          : get_field(r, field->kind, arena, (uint8_t *)structure + field->offset);
                if (ret < 0)
                        return ret;
        }
        return 0;
}

struct msgpack_reader wire_reader_of(struct pack_slice value)
{
        static const uint8_t nil[] = {0xc0};

        return pack_reader_of(value.length > 0 ? value : (struct pack_slice){nil, 1});
}

bool wire_is_there(struct pack_slice value)
{
        struct msgpack_reader r = wire_reader_of(value);

        return pack_peek(&r) != PACK_IS_NIL;
}

int wire_get_value(struct pack_slice value, const struct wire_field fields[], size_t field_count,
                   struct arena *arena, void *structure)
{
        struct msgpack_reader r = pack_reader_of(value);

        return wire_get(&r, fields, field_count, arena, structure);
}

// --- Writing.

void wire_put_texts(struct byte_buffer *b, const struct text_list *list)
{
        if (list->count == 0) {
                pack_put_nil(b);
                return;
        }
        pack_put_array(b, list->count);
        for (uint32_t i = 0; i < list->count; i++)
                pack_put_text(b, list->items[i]);
}

static void put_text_map(struct byte_buffer *b, const struct text_map *map)
{
        if (map->count == 0) {
                pack_put_nil(b);
                return;
        }
        pack_put_map(b, map->count);
        for (uint32_t i = 0; i < map->count; i++) {
                pack_put_text(b, map->pairs[i].key);
                pack_put_text(b, map->pairs[i].value);
        }
}

static void put_addresses(struct byte_buffer *b, const struct service_address_map *map)
{
        if (map->count == 0) {
                pack_put_nil(b);
                return;
        }
        pack_put_map(b, map->count);
        for (uint32_t i = 0; i < map->count; i++) {
                pack_put_text(b, map->items[i].key);
                pack_put_map(b, 2);
                wire_pair_text(b, "Address", map->items[i].address);
                wire_put_name(b, "Port");
                pack_put_int(b, map->items[i].port);
        }
}

static void put_weights(struct byte_buffer *b, const int32_t weights[2])
{
        pack_put_map(b, 2);
        wire_put_name(b, "Passing");
        pack_put_int(b, weights[0]);
        wire_put_name(b, "Warning");
        pack_put_int(b, weights[1]);
}

static bool has_locality(const struct locality *locality)
{
        return *locality->region != '\0' || *locality->zone != '\0';
}

static void put_locality(struct byte_buffer *b, const struct locality *locality)
{
        if (!has_locality(locality)) {
                pack_put_nil(b);
                return;
        }
        pack_put_map(b, 2);
        wire_pair_text(b, "Region", locality->region);
        wire_pair_text(b, "Zone", locality->zone);
}

// Appends settings that are kept as JSON text; "" is an empty map.
static void put_settings(struct byte_buffer *b, enum wire_kind kind, const char *json)
{
        json_t *value = *json != '\0' ? json_read_text(json) : NULL;

        if (kind == WIRE_DEFINITION)
                wire_parse_durations(value);
        if (json_is_object(value))
                wire_put_json(b, value);
        else
                pack_put_map(b, 0);
        json_decref(value);
}

static void put_value(struct byte_buffer *b, const struct pack_slice *value)
{
        if (value->length > 0)
                byte_buffer_append(b, value->bytes, value->length);
        else
                pack_put_nil(b);
}

static void put_field(struct byte_buffer *b, enum wire_kind kind, const void *at)
{
        switch (kind) {
        case WIRE_TEXT:
                pack_put_text(b, *(const char *const *)at);
                break;
        case WIRE_TEXTS:
                wire_put_texts(b, at);
                break;
        case WIRE_TEXT_MAP:
                put_text_map(b, at);
                break;
        case WIRE_ADDRESSES:
                put_addresses(b, at);
                break;
        case WIRE_BOOL:
                pack_put_bool(b, *(const bool *)at);
                break;
        case WIRE_I32:
                pack_put_int(b, *(const int32_t *)at);
                break;
        case WIRE_I64:
                pack_put_int(b, *(const int64_t *)at);
                break;
        case WIRE_U64:
                pack_put_uint(b, *(const uint64_t *)at);
                break;
        case WIRE_FLOAT:
                pack_put_float(b, *(const double *)at);
                break;
        case WIRE_BYTES:
                pack_put_raw(b, *(const struct pack_slice *)at);
                break;
        case WIRE_VALUE:
                put_value(b, at);
                break;
        case WIRE_WEIGHTS:
                put_weights(b, at);
                break;
        case WIRE_LOCALITY:
                put_locality(b, at);
                break;
        case WIRE_PROXY:
        case WIRE_CONNECT:
        case WIRE_DEFINITION:
                put_settings(b, kind, *(const char *const *)at);
                break;
        }
}

void wire_put(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
              const void *structure)
{
        for (size_t i = 0; i < field_count; i++) {
                wire_put_name(b, fields[i].name);
                put_field(b, fields[i].kind, (const uint8_t *)structure + fields[i].offset);
        }
}

static bool is_set(enum wire_kind kind, const void *at)
{
        switch (kind) {
        case WIRE_TEXT:
        case WIRE_PROXY:
        case WIRE_CONNECT:
        case WIRE_DEFINITION:
                return **(const char *const *)at != '\0';
        case WIRE_TEXTS:
                return ((const struct text_list *)at)->count > 0;
        case WIRE_TEXT_MAP:
                return ((const struct text_map *)at)->count > 0;
        case WIRE_ADDRESSES:
                return ((const struct service_address_map *)at)->count > 0;
        case WIRE_BOOL:
                return *(const bool *)at;
        case WIRE_I32:
                return *(const int32_t *)at != 0;
        case WIRE_I64:
        case WIRE_U64:
                return *(const uint64_t *)at != 0;
        case WIRE_FLOAT:
                return *(const double *)at != 0;
        case WIRE_BYTES:
        case WIRE_VALUE:
                return ((const struct pack_slice *)at)->length > 0;
        case WIRE_WEIGHTS:
                return true;
        case WIRE_LOCALITY:
                return has_locality(at);
        }
        return false;
}

void wire_put_set(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
                  const void *structure, uint32_t more_pairs)
{
        uint32_t count = more_pairs;

        for (size_t i = 0; i < field_count; i++)
                count += is_set(fields[i].kind, (const uint8_t *)structure + fields[i].offset);
        pack_put_map(b, count);
        for (size_t i = 0; i < field_count; i++) {
                if (is_set(fields[i].kind, (const uint8_t *)structure + fields[i].offset))
                        wire_put(b, &fields[i], 1, structure);
        }
}
