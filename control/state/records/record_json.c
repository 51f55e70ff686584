#include "control/state/records/record_json.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_text.h"

struct text_list record_list(const json_t *list, struct arena *arena)
{
        const char **items = arena_get(arena, json_array_size(list) * sizeof(*items));
        const json_t *item;
        size_t i;

        json_array_foreach(list, i, item) items[i] = json_string_value(item);
        return (struct text_list){items, (uint32_t)json_array_size(list)};
}

struct text_map record_map(const json_t *map, struct arena *arena)
{
        struct text_pair *pairs = arena_get(arena, json_object_size(map) * sizeof(*pairs));
        const char *key;
        json_t *value;
        uint32_t n = 0;

        json_object_foreach((json_t *)(uintptr_t)map, key, value) pairs[n++] =
            (struct text_pair){key, json_string_value(value)};
        qsort(pairs, n, sizeof(*pairs), text_order);
        return (struct text_map){pairs, n};
}

int32_t record_int(const json_t *object, const char *name)
{
        json_int_t value = json_integer_value(json_object_get(object, name));

        return value < INT32_MIN ? INT32_MIN : value > INT32_MAX ? INT32_MAX : (int32_t)value;
}

struct service_address_map record_addresses(const json_t *map, struct arena *arena)
{
        struct service_address *items = arena_get(arena, json_object_size(map) * sizeof(*items));
        const char *key;
        json_t *value;
        uint32_t n = 0;

        json_object_foreach((json_t *)(uintptr_t)map, key, value) items[n++] =
            (struct service_address){key, json_text(value, "Address"), record_int(value, "Port")};
        qsort(items, n, sizeof(*items), text_order);
        return (struct service_address_map){items, n};
}

struct locality record_locality(const json_t *value)
{
        const char *region = json_string_value(json_object_get(value, "Region"));
        const char *zone = json_string_value(json_object_get(value, "Zone"));

        return (struct locality){region != NULL ? region : "", zone != NULL ? zone : ""};
}

const char *record_json(const json_t *value, struct arena *arena)
{
        char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        const char *copy = text != NULL ? arena_text(arena, text, strlen(text)) : NULL;

        free(text);
        return value != NULL ? copy : "";
}
