#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/dns/zones/zone_set.h"

#define LONG_LIST   8192u
#define CHUNK_BYTES (2u << 20)

// Long lists take large chunks, which go back to the system. Small blocks would stay with each
// thread that has loaded a zone.
static uint8_t *take_room(struct record_list *list, size_t size)
{
        if (list->count < LONG_LIST)
                return arena_get(&list->arena, size);
        size = (size + 7) & ~(size_t)7;
        if (list->chunk_left < size) {
                list->chunk = arena_get(&list->arena, CHUNK_BYTES);
                list->chunk_left = CHUNK_BYTES;
        }
        list->chunk_left -= size;
        return list->chunk + list->chunk_left;
}

void *record_list_add(struct record_list *list, uint16_t layer, const uint8_t *owner, size_t below,
                      const struct auth_record *record, size_t value_size)
{
        const size_t length = AUTH_LAYER_BYTES + below + 1 + 2 + record->length;
        uint8_t *value = take_room(list, value_size + length), *bytes = value + value_size;
        uint8_t *type = bytes + auth_key(bytes, layer, owner, below);

        store_be16(type, record->type);
        memcpy(type + 2, record->data, record->length);
        ARRAY_RESERVE(list->items, list->count, list->capacity);
        list->items[list->count++] = (struct btree_entry){bytes, value, (uint32_t)length};
        return value;
}

void record_list_fini(struct record_list *list)
{
        free(list->items);
        arena_fini(&list->arena);
}

uint16_t record_owner_length(const uint8_t *bytes)
{
        return (uint16_t)(AUTH_LAYER_BYTES + auth_name_length(bytes + AUTH_LAYER_BYTES));
}

struct auth_record record_unpack(const uint8_t *bytes, size_t length, uint32_t ttl_s)
{
        const size_t type_at = record_owner_length(bytes);

        return (struct auth_record){.data = bytes + type_at + 2,
                                    .ttl_s = ttl_s,
                                    .length = (uint16_t)(length - type_at - 2),
                                    .type = load_be16(bytes + type_at)};
}
