// From the sparse form to what the API shows and the wire carries.

#include <math.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/base/json/go_text.h"
#include "control/base/text/base64.h"
#include "control/base/text/duration.h"
#include "control/base/text/timestamp.h"
#include "lictor/bytes.h"

static json_t *binary_bytes(const json_t *in)
{
        uint8_t *bytes = memory_get(json_string_length(in));
        size_t bad_at;
        long len = base64_decode(json_string_value(in), json_string_length(in), bytes, &bad_at);
        json_t *out = json_stringn_nocheck((const char *)bytes, len > 0 ? (size_t)len : 0);

        free(bytes);
        return out;
}

static json_t *binary_time(const json_t *in)
{
        uint8_t bytes[GO_TIME_SIZE] = {1, [13] = 0xff, 0xff};
        struct timespec at;
        uint64_t seconds;

        if (!timestamp_parse(json_string_value(in), &at))
                return json_null();
        seconds = (uint64_t)(at.tv_sec - TIMESTAMP_ZERO_S);
        store_be32(bytes + 1, (uint32_t)(seconds >> 32));
        store_be32(bytes + 5, (uint32_t)seconds);
        store_be32(bytes + 9, (uint32_t)at.tv_nsec);
        return json_stringn_nocheck((const char *)bytes, sizeof(bytes));
}

// The depth is that of the sparse value, which schema_decode() has bounded, or else of the table.
static json_t *encode(const struct schema_field *fields, const json_t *sparse, bool for_wire);

static json_t *encode_item(const struct schema_field *field, json_t *in, bool for_wire)
{
        char text[DURATION_TEXT_MAX];

        if (field->type == SCHEMA_OBJECT)
                return encode(field->fields, in, for_wire);
        if (for_wire && field->type == SCHEMA_TIME)
                return binary_time(in);
        if (for_wire && field->type == SCHEMA_BYTES)
                return binary_bytes(in);
        if (!for_wire && (field->flags & SCHEMA_AS_TEXT))
                return json_string(duration_format(json_integer_value(in), text));
        // Weights have two decimals, which the single precision of Consul's wire blurs.
        if (field->type == SCHEMA_FLOAT)
                return json_real(round(json_number_value(in) * 100) / 100);
        return json_incref(in);
}

static json_t *encode_member(const struct schema_field *field, json_t *in, bool for_wire)
{
        json_t *out, *item;
        const char *key;

        if (field->flags & SCHEMA_LIST) {
                out = json_array();
                for (size_t i = 0; (item = json_array_get(in, i)) != NULL; i++)
                        json_array_append_new(out, encode_item(field, item, for_wire));
        } else if (field->flags & SCHEMA_MAP) {
                out = json_object();
                json_object_foreach(in, key, item)
                {
                        json_object_set_new(out, key, encode_item(field, item, for_wire));
                }
        } else {
                out = encode_item(field, in, for_wire);
        }
        return out;
}

static json_t *zero_of(const struct schema_field *field)
{
        if (field->flags & (SCHEMA_LIST | SCHEMA_MAP | SCHEMA_OPTIONAL))
                return json_null();
        if (field->type == SCHEMA_OBJECT)
                return encode(field->fields, NULL, false);
        if (field->type == SCHEMA_TEXT)
                return json_string("");
        return field->type == SCHEMA_BOOL ? json_false() : json_integer(0);
}

static json_t *encode(const struct schema_field *fields, const json_t *sparse, bool for_wire)
{
        json_t *out = json_object();

        for (const struct schema_field *field = fields; field->name != NULL; field++) {
                json_t *in = json_object_get(sparse, field->name);

                if (in != NULL)
                        json_object_set_new(out, field->name, encode_member(field, in, for_wire));
                else if (!for_wire && (field->flags & SCHEMA_SHOWN))
                        json_object_set_new(out, field->name, zero_of(field));
        }
        return out;
}

json_t *schema_show(const struct schema_field *schema, const json_t *sparse)
{
        return encode(schema, sparse, false);
}

json_t *schema_to_wire(const struct schema_field *schema, const json_t *sparse)
{
        return encode(schema, sparse, true);
}
