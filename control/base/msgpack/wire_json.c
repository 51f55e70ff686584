#include "control/base/msgpack/wire_json.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/msgpack/head.h"
#include "control/base/text/utf8.h"

// --- JSON to msgpack.

static void put_json(struct byte_buffer *b, json_t *value, unsigned depth)
{
        const char *key;
        json_t *item;
        size_t i;

        if (json_is_object(value) && depth < WIRE_DEPTH_MAX) {
                pack_put_map(b, (uint32_t)json_object_size(value));
                json_object_foreach(value, key, item)
                {
                        pack_put_text(b, key);
                        put_json(b, item, depth + 1);
                }
        } else if (json_is_array(value) && depth < WIRE_DEPTH_MAX) {
                pack_put_array(b, (uint32_t)json_array_size(value));
                json_array_foreach(value, i, item) put_json(b, item, depth + 1);
        } else if (json_is_string(value)) {
                pack_put_raw(b, (struct pack_slice){(const uint8_t *)json_string_value(value),
                                                    (uint32_t)json_string_length(value)});
        } else if (json_is_integer(value)) {
                pack_put_int(b, json_integer_value(value));
        } else if (json_is_real(value)) {
                pack_put_float(b, json_real_value(value));
        } else if (json_is_boolean(value)) {
                pack_put_bool(b, json_is_true(value));
        } else {
                pack_put_nil(b);
        }
}

void wire_put_json(struct byte_buffer *b, const json_t *value)
{
        // jansson cannot iterate over a const object; nothing is changed.
        put_json(b, (json_t *)(uintptr_t)value, 0);
}

// --- msgpack to JSON.

enum strings { MENDED, BINARY, TRUNCATED };

static json_t *mended_string_of(struct pack_slice s)
{
        json_t *value = json_stringn((const char *)s.bytes, s.length);
        char *repaired, *copy;

        if (value != NULL)
                return value;
        // It is no UTF-8. utf8_repair() ends at a NUL.
        copy = malloc(s.length + 1u);
        if (copy == NULL)
                return NULL;
        for (uint32_t i = 0; i < s.length; i++)
                copy[i] = s.bytes[i] != '\0' ? (char)s.bytes[i] : ' ';
        repaired = utf8_repair(copy, s.length);
        free(copy);
        value = repaired != NULL ? json_string(repaired) : NULL;
        free(repaired);
        return value;
}

static json_t *string_of(struct pack_slice s, enum strings strings)
{
        const uint8_t *nul = strings == TRUNCATED ? memchr(s.bytes, '\0', s.length) : NULL;

        if (strings == MENDED)
                return mended_string_of(s);
        return json_stringn_nocheck((const char *)s.bytes,
                                    nul != NULL ? (size_t)(nul - s.bytes) : s.length);
}

// Makes a scalar, or an empty container. @bytes  follow the head.
static json_t *value_of(const struct msgpack_head *head, const uint8_t *bytes, enum strings strings)
{
        double real;

        switch (head->type) {
        case PACK_IS_BOOL:
                return json_boolean(head->number != 0);
        case PACK_IS_UINT:
                return head->number <= INT64_MAX ? json_integer((json_int_t)head->number)
                                                 : json_real((double)head->number);
        case PACK_IS_INT:
                return json_integer((json_int_t)head->number);
        case PACK_IS_FLOAT:
                memcpy(&real, &head->number, sizeof(real));
                // JSON has no infinities.
                return isfinite(real) ? json_real(real) : json_null();
        case PACK_IS_RAW:
                return string_of((struct pack_slice){bytes, (uint32_t)head->length}, strings);
        case PACK_IS_ARRAY:
                return json_array();
        case PACK_IS_MAP:
                return json_object();
        default:
                return json_null();
        }
}

static int get_json(struct msgpack_reader *r, enum strings strings, unsigned depth, json_t **out);

static int get_element(struct msgpack_reader *r, enum strings strings, unsigned depth,
                       json_t *array)
{
        json_t *value;
        int ret = get_json(r, strings, depth, &value);

        return ret == 0 && json_array_append_new(array, value) < 0 ? -ENOMEM : ret;
}

static int get_member(struct msgpack_reader *r, enum strings strings, unsigned depth,
                      json_t *object)
{
        struct pack_slice name;
        json_t *key, *value;
        int ret;

        if (pack_get_raw(r, &name) < 0 ||
            (strings != TRUNCATED && memchr(name.bytes, '\0', name.length) != NULL))
                return -EBADMSG;
        key = string_of(name, strings == TRUNCATED ? TRUNCATED : MENDED);
        ret = key != NULL ? get_json(r, strings, depth, &value) : -ENOMEM;
        if (ret == 0 && json_object_set_new_nocheck(object, json_string_value(key), value) < 0)
                ret = -ENOMEM;
        json_decref(key);
        return ret;
}

// @depth  counts the containers around the value.
static int get_json(struct msgpack_reader *r, enum strings strings, unsigned depth, json_t **out)
{
        struct msgpack_head head;
        json_t *value;
        int ret;

        *out = NULL;
        if (msgpack_get_bounded_head(r, &head) < 0 || (head.items > 0 && depth == WIRE_DEPTH_MAX))
                return -EBADMSG;
        value = value_of(&head, r->at, strings);
        r->at += head.length;
        ret = value != NULL ? 0 : -ENOMEM;
        for (uint64_t i = 0; ret == 0 && i < head.items; i += head.type == PACK_IS_MAP ? 2 : 1)
                ret = (head.type == PACK_IS_MAP ? get_member : get_element)(r, strings, depth + 1,
                                                                            value);
        if (ret == 0)
                *out = value;
        else
                json_decref(value);
        return ret;
}

int wire_get_json(struct msgpack_reader *r, json_t **out)
{
        return get_json(r, MENDED, 0, out);
}

int wire_get_binary_json(struct msgpack_reader *r, json_t **out)
{
        return get_json(r, BINARY, 0, out);
}

int wire_get_truncated_json(struct msgpack_reader *r, json_t **out)
{
        return get_json(r, TRUNCATED, 0, out);
}
