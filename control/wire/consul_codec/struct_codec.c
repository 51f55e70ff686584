#include "control/wire/consul_codec/struct_codec.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "lictor/bytes.h"

// --- Lists of texts.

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

static int get_texts(struct msgpack_reader *r, struct arena *arena, void *member)
{
        return wire_get_texts(r, arena, member);
}

static void put_texts(struct byte_buffer *b, const void *member)
{
        wire_put_texts(b, member);
}

static bool has_texts(const void *member)
{
        return ((const struct text_list *)member)->count > 0;
}

const struct wire_kind wire_texts = {get_texts, put_texts, has_texts, false};

// --- Maps.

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

static int get_text_map(struct msgpack_reader *r, struct arena *arena, void *member)
{
        struct text_map *out = member;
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

static void put_text_map(struct byte_buffer *b, const void *member)
{
        const struct text_map *map = member;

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

static bool has_pairs(const void *member)
{
        return ((const struct text_map *)member)->count > 0;
}

const struct wire_kind wire_text_map = {get_text_map, put_text_map, has_pairs, false};

static const struct wire_field address_fields[] = {
    WIRE_FIELD(struct service_address, address, "Address", WIRE_TEXT),
    WIRE_FIELD(struct service_address, port, "Port", WIRE_I32),
};

static int get_addresses(struct msgpack_reader *r, struct arena *arena, void *member)
{
        struct service_address_map *out = member;
        struct service_address *items;
        uint32_t count;

        if (pack_get_map(r, &count) < 0)
                return -EBADMSG;
        items = arena_get(arena, (count + 1) * sizeof(*items));
        for (uint32_t i = 0; i < count; i++) {
                int ret;

                items[i] = (struct service_address){.address = ""};
                ret = wire_get_text(r, arena, &items[i].key);
                if (ret == 0)
                        ret = wire_get(r, address_fields, ARRAY_LEN(address_fields), arena,
                                       &items[i]);
                if (ret < 0)
                        return ret;
        }
        *out = (struct service_address_map){items, order_by_key(items, count, sizeof(*items))};
        return 0;
}

static void put_addresses(struct byte_buffer *b, const void *member)
{
        const struct service_address_map *map = member;

        if (map->count == 0) {
                pack_put_nil(b);
                return;
        }
        pack_put_map(b, map->count);
        for (uint32_t i = 0; i < map->count; i++) {
                pack_put_text(b, map->items[i].key);
                wire_put_map(b, address_fields, ARRAY_LEN(address_fields), &map->items[i]);
        }
}

static bool has_addresses(const void *member)
{
        return ((const struct service_address_map *)member)->count > 0;
}

const struct wire_kind wire_addresses = {get_addresses, put_addresses, has_addresses, false};

// --- Nested structures.

static const struct wire_field weight_fields[] = {{"Passing", WIRE_I32, 0},
                                                  {"Warning", WIRE_I32, sizeof(int32_t)}};

static int get_weights(struct msgpack_reader *r, struct arena *arena, void *member)
{
        return wire_get(r, weight_fields, ARRAY_LEN(weight_fields), arena, member);
}

static void put_weights(struct byte_buffer *b, const void *member)
{
        wire_put_map(b, weight_fields, ARRAY_LEN(weight_fields), member);
}

// Weights are sent even when both are 0.
static bool has_weights(const void *member)
{
        (void)member;
        return true;
}

const struct wire_kind wire_weights = {get_weights, put_weights, has_weights, false};

static const struct wire_field locality_fields[] = {
    WIRE_FIELD(struct locality, region, "Region", WIRE_TEXT),
    WIRE_FIELD(struct locality, zone, "Zone", WIRE_TEXT),
};

static int get_locality(struct msgpack_reader *r, struct arena *arena, void *member)
{
        *(struct locality *)member = (struct locality){"", ""};
        return wire_get(r, locality_fields, ARRAY_LEN(locality_fields), arena, member);
}

static bool has_locality(const void *member)
{
        const struct locality *locality = member;

        return *locality->region != '\0' || *locality->zone != '\0';
}

static void put_locality(struct byte_buffer *b, const void *member)
{
        if (has_locality(member))
                wire_put_map(b, locality_fields, ARRAY_LEN(locality_fields), member);
        else
                pack_put_nil(b);
}

const struct wire_kind wire_locality = {get_locality, put_locality, has_locality, false};

// --- Times.

// A time is a version, seconds since the year 1, nanoseconds, and a zone that is -1 for UTC.
#define TIME_LEN     15u
#define UNIX_EPOCH_S INT64_C(62135596800)

json_t *consul_binary_time(int64_t unix_s, uint32_t ns)
{
        uint8_t bytes[TIME_LEN] = {1, [13] = 0xff, [14] = 0xff};
        uint64_t seconds = (uint64_t)unix_s + UNIX_EPOCH_S;

        store_be32(bytes + 1, (uint32_t)(seconds >> 32));
        store_be32(bytes + 5, (uint32_t)seconds);
        store_be32(bytes + 9, ns);
        return json_stringn_nocheck((const char *)bytes, sizeof(bytes));
}

int64_t consul_time_get(struct pack_slice value)
{
        struct msgpack_reader r = wire_reader_of(value);
        struct pack_slice raw;
        uint64_t seconds;

        if (pack_get_raw(&r, &raw) < 0 || raw.length < TIME_LEN)
                return 0;
        seconds = (uint64_t)load_be32(raw.bytes + 1) << 32 | load_be32(raw.bytes + 5);
        return seconds > UNIX_EPOCH_S && seconds < INT64_MAX / 2 ? (int64_t)seconds - UNIX_EPOCH_S
                                                                 : 0;
}
