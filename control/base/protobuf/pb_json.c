#include "control/base/protobuf/pb_json.h"

#include <math.h>

#include "control/base/text/duration.h"
#include "control/base/text/timestamp.h"
#include "lictor/units.h"

#define STRUCT_DEPTH_MAX 32u

// Field numbers that protobuf fixes: of a map's entry, of a duration or time, and of a Value.
enum { ENTRY_KEY = 1, ENTRY_VALUE = 2, TIME_SECONDS = 1, TIME_NANOS = 2 };
enum { VALUE_NULL = 1, VALUE_NUMBER, VALUE_TEXT, VALUE_BOOL, VALUE_STRUCT, VALUE_LIST };
// The only field of a Struct, of a ListValue and of a header's values.
enum { ITEMS = 1 };

// --- Writing.

static void put_text(struct byte_buffer *b, uint32_t number, const json_t *value, bool keeps_empty)
{
        if (json_is_string(value) && (keeps_empty || json_string_length(value) > 0))
                pb_put_bytes(b, number, json_string_value(value), json_string_length(value));
}

static void put_texts(struct byte_buffer *b, uint32_t number, const json_t *list, bool keeps_empty)
{
        for (size_t i = 0; i < json_array_size(list); i++)
                put_text(b, number, json_array_get(list, i), keeps_empty);
}

static void put_value(struct byte_buffer *b, uint32_t number, json_t *value, unsigned depth);

// Writes a Struct or a ListValue.
static void put_container(struct byte_buffer *b, uint32_t number, json_t *container, unsigned depth)
{
        size_t begun = pb_begin(b, number), i;
        const char *key;
        json_t *item;

        json_array_foreach(container, i, item) put_value(b, ITEMS, item, depth + 1);
        json_object_foreach(container, key, item)
        {
                size_t entry = pb_begin(b, ITEMS);

                pb_put_text(b, ENTRY_KEY, key);
                put_value(b, ENTRY_VALUE, item, depth + 1);
                pb_end(b, entry);
        }
        pb_end(b, begun);
}

static void put_value(struct byte_buffer *b, uint32_t number, json_t *value, unsigned depth)
{
        size_t begun = pb_begin(b, number);

        if ((json_is_object(value) || json_is_array(value)) && depth < STRUCT_DEPTH_MAX)
                put_container(b, json_is_object(value) ? VALUE_STRUCT : VALUE_LIST, value, depth);
        else if (json_is_string(value))
                put_text(b, VALUE_TEXT, value, true);
        else if (json_is_number(value))
                pb_put_double(b, VALUE_NUMBER, json_number_value(value));
        else if (json_is_boolean(value))
                pb_put_any_uint(b, VALUE_BOOL, json_is_true(value));
        else
                pb_put_any_uint(b, VALUE_NULL, 0);
        pb_end(b, begun);
}

static void put_duration(struct byte_buffer *b, uint32_t number, const json_t *value)
{
        int64_t ns = 0;
        size_t begun;

        if (json_is_integer(value))
                ns = json_integer_value(value);
        else if (!json_is_string(value) || duration_parse(json_string_value(value), &ns) < 0)
                return;
        begun = pb_begin(b, number);
        pb_put_int(b, TIME_SECONDS, ns / NS_PER_S);
        pb_put_int(b, TIME_NANOS, ns % NS_PER_S);
        pb_end(b, begun);
}

static void put_map(struct byte_buffer *b, const struct pb_json_field *field, json_t *map,
                    bool keeps_empty)
{
        const char *key;
        json_t *value;

        json_object_foreach(map, key, value)
        {
                size_t entry = pb_begin(b, field->number);

                pb_put_text(b, ENTRY_KEY, key);
                if (field->kind == PB_JSON_HEADERS) {
                        size_t values = pb_begin(b, ENTRY_VALUE);

                        put_texts(b, ITEMS, value, keeps_empty);
                        pb_end(b, values);
                } else {
                        put_text(b, ENTRY_VALUE, value, keeps_empty);
                }
                pb_end(b, entry);
        }
}

static void put_message(struct byte_buffer *b, const struct pb_json_field *field,
                        const json_t *object, bool keeps_empty)
{
        size_t begun;

        if (!json_is_object(object))
                return;
        begun = pb_begin(b, field->number);
        pb_json_put(b, field->fields, object, keeps_empty);
        pb_end(b, begun);
}

static bool has_any(const struct pb_json_field *field, const json_t *object)
{
        for (; field->name != NULL; field++) {
                if (field->kind == PB_JSON_INLINE ? has_any(field->fields, object)
                                                  : json_object_get(object, field->name) != NULL)
                        return true;
        }
        return false;
}

static void put_field(struct byte_buffer *b, const struct pb_json_field *field,
                      const json_t *object, bool keeps_empty)
{
        json_t *value = json_object_get(object, field->name);

        switch (field->kind) {
        case PB_JSON_TEXT:
                put_text(b, field->number, value, keeps_empty);
                break;
        case PB_JSON_TEXTS:
                put_texts(b, field->number, value, keeps_empty);
                break;
        case PB_JSON_TEXT_MAP:
        case PB_JSON_HEADERS:
                put_map(b, field, value, keeps_empty);
                break;
        case PB_JSON_INT:
                if (json_is_integer(value))
                        pb_put_int(b, field->number, json_integer_value(value));
                else if (fabs(json_real_value(value)) <
                         9e18) // beyond, processors convert differently
                        pb_put_int(b, field->number, (int64_t)json_real_value(value));
                break;
        case PB_JSON_BOOL:
                pb_put_uint(b, field->number, json_is_true(value));
                break;
        case PB_JSON_MESSAGE:
                put_message(b, field, value, keeps_empty);
                break;
        case PB_JSON_MESSAGES:
                for (size_t i = 0; i < json_array_size(value); i++)
                        put_message(b, field, json_array_get(value, i), keeps_empty);
                break;
        case PB_JSON_INLINE:
                if (has_any(field->fields, object))
                        put_message(b, field, object, keeps_empty);
                break;
        case PB_JSON_DURATION:
                put_duration(b, field->number, value);
                break;
        case PB_JSON_STRUCT:
                if (json_is_object(value))
                        put_container(b, field->number, value, 0);
                break;
        case PB_JSON_TIME:
        case PB_JSON_ENUM:
                break;
        }
}

void pb_json_put(struct byte_buffer *b, const struct pb_json_field fields[], const json_t *object,
                 bool keeps_empty)
{
        for (const struct pb_json_field *field = fields; object != NULL && field->name != NULL;
             field++)
                put_field(b, field, object, keeps_empty);
}

// --- Reading. A getter returns NULL for a member that is left out.

static struct pb_field part_of(struct pb_field message, uint32_t number)
{
        return pb_find(message.bytes, message.len, number, PB_BYTES);
}

static uint64_t number_of(struct pb_field message, uint32_t number)
{
        return pb_find(message.bytes, message.len, number, PB_VARINT).value;
}

static json_t *as_text(struct pb_field field)
{
        return json_stringn((const char *)field.bytes, field.len);
}

static json_t *as_time(struct pb_field message)
{
        const struct timespec at = {(time_t)number_of(message, TIME_SECONDS),
                                    (long)(number_of(message, TIME_NANOS) % NS_PER_S)};
        char text[TIMESTAMP_TEXT_MAX];

        return at.tv_sec > 0 && at.tv_sec <= UINT32_MAX ? json_string(timestamp_format(at, text))
                                                        : NULL;
}

static json_t *as_enum(const struct pb_json_field names[], uint64_t number)
{
        const struct pb_json_field *row = names;

        while (row->name != NULL && row->number != number)
                row++;
        return json_string(row->name != NULL ? row->name : names[0].name);
}

static void add_item(json_t *container, const struct pb_json_field *field, struct pb_field item)
{
        if (field->kind == PB_JSON_TEXT_MAP) {
                const struct pb_field key = part_of(item, ENTRY_KEY);

                json_object_setn_new(container, (const char *)key.bytes, key.len,
                                     as_text(part_of(item, ENTRY_VALUE)));
        } else if (field->kind == PB_JSON_MESSAGES) {
                json_array_append_new(container, pb_json_get(item.bytes, item.len, field->fields));
        } else if (item.len > 0) {
                json_array_append_new(container, as_text(item));
        }
}

static json_t *get_repeated(struct pb_field message, const struct pb_json_field *field)
{
        json_t *container = field->kind == PB_JSON_TEXT_MAP ? json_object() : json_array();
        struct pb_reader reader = {message.bytes, message.bytes + message.len};
        struct pb_field item;
        size_t count = 0;

        while ((field->count_max == 0 || count < field->count_max) && pb_next(&reader, &item) > 0) {
                if (item.number == field->number && item.wire == PB_BYTES) {
                        add_item(container, field, item);
                        count++;
                }
        }
        if (count > 0 || field->absence == PB_JSON_ZERO)
                return container;
        json_decref(container);
        return NULL;
}

static json_t *get_field(struct pb_field message, const struct pb_json_field *field)
{
        const struct pb_field part = part_of(message, field->number);
        const uint64_t number = number_of(message, field->number);
        const bool is_shown = part.len > 0 || field->absence == PB_JSON_ZERO;

        switch (field->kind) {
        case PB_JSON_TEXT:
                return is_shown ? as_text(part) : NULL;
        case PB_JSON_TEXTS:
        case PB_JSON_TEXT_MAP:
        case PB_JSON_MESSAGES:
                return get_repeated(message, field);
        case PB_JSON_INT:
                return json_integer((json_int_t)(number & INT64_MAX));
        case PB_JSON_BOOL:
                return number != 0 || field->absence == PB_JSON_ZERO ? json_boolean(number != 0)
                                                                     : NULL;
        case PB_JSON_MESSAGE:
        case PB_JSON_INLINE:
                return is_shown ? pb_json_get(part.bytes, part.len, field->fields) : NULL;
        case PB_JSON_TIME:
                return as_time(part);
        case PB_JSON_ENUM:
                return as_enum(field->fields, number);
        case PB_JSON_DURATION:
        case PB_JSON_HEADERS:
        case PB_JSON_STRUCT:
                break;
        }
        return NULL;
}

json_t *pb_json_get(const uint8_t *bytes, size_t len, const struct pb_json_field fields[])
{
        // An empty message may have NULL for its bytes, to which no offset may be added.
        const struct pb_field message = {.bytes = len > 0 ? bytes : (const uint8_t *)"",
                                         .len = len};
        json_t *object = json_object();

        for (const struct pb_json_field *field = fields; field->name != NULL; field++) {
                json_t *value = get_field(message, field);

                if (value == NULL && field->absence == PB_JSON_NULL)
                        value = json_null();
                if (field->kind == PB_JSON_INLINE)
                        json_object_update_new(object, value);
                else
                        json_object_set_new(object, field->name, value);
        }
        return object;
}
