#include "control/state/records/record_json.h"

#include <errno.h>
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

static int32_t narrow(const json_t *number)
{
        json_int_t value = json_integer_value(number);

        return value < INT32_MIN ? INT32_MIN : value > INT32_MAX ? INT32_MAX : (int32_t)value;
}

int32_t record_int(const json_t *object, const char *name)
{
        return narrow(json_object_get(object, name));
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

const char *record_json(const json_t *value, struct arena *arena)
{
        char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        const char *copy = text != NULL ? arena_text(arena, text, strlen(text)) : NULL;

        free(text);
        return value != NULL ? copy : "";
}

static int read_member(enum record_field_kind kind, const json_t *in, struct arena *arena, void *to)
{
        switch (kind) {
        case FIELD_TEXT:
                *(const char **)to = json_is_string(in) ? json_string_value(in) : "";
                break;
        case FIELD_TEXTS:
                *(struct text_list *)to = record_list(in, arena);
                break;
        case FIELD_TEXT_MAP:
                *(struct text_map *)to = record_map(in, arena);
                break;
        case FIELD_ADDRESSES:
                *(struct service_address_map *)to = record_addresses(in, arena);
                break;
        case FIELD_BOOL:
                *(bool *)to = json_is_true(in);
                break;
        case FIELD_I32:
                *(int32_t *)to = narrow(in);
                break;
        case FIELD_I64:
                *(int64_t *)to = json_integer_value(in);
                break;
        case FIELD_WEIGHTS:
                memcpy(to, (int32_t[]){record_int(in, "Passing"), record_int(in, "Warning")},
                       2 * sizeof(int32_t));
                break;
        case FIELD_LOCALITY:
                *(struct locality *)to =
                    (struct locality){json_text(in, "Region"), json_text(in, "Zone")};
                break;
        case FIELD_PROXY:
        case FIELD_CONNECT:
                *(const char **)to = record_json(in, arena);
                return *(const char **)to != NULL ? 0 : -EINVAL;
        case FIELD_DEFINITION:
                break;
        }
        return 0;
}

int record_read(const struct record_table *table, const json_t *object, struct arena *arena,
                void *value)
{
        for (const struct record_field *f = table->fields; f < table->fields + table->count; f++) {
                const json_t *in = json_object_getn(object, f->key, f->key_len);

                if (in != NULL &&
                    read_member(f->kind, in, arena, record_member_to_set(value, f)) < 0)
                        return -EINVAL;
        }
        return 0;
}
