#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/text/base64.h"
#include "control/base/text/duration.h"
#include "control/base/text/strconv.h"
#include "control/base/text/timestamp.h"
#include "control/config/schema/go_text.h"
#include "control/state/mesh/schema/schema_internal.h"
#include "lictor/bytes.h"

// Below 2^63, as a double.
#define REAL_MAX 9.2e18
// Go's binary time: a version, seconds since the year 1, nanoseconds, and the zone, -1 for UTC.
#define TIME_SIZE  15
#define TIME_END_S UINT64_C(315537897600) // the year 10000

const char *shape_go_type(const json_t *value)
{
        switch (json_typeof(value)) {
        case JSON_OBJECT:
                return "map[string]interface {}";
        case JSON_ARRAY:
                return "[]interface {}";
        case JSON_STRING:
                return "string";
        case JSON_TRUE:
        case JSON_FALSE:
                return "bool";
        default:
                return "float64";
        }
}

static json_t *to_text(unsigned flags, const json_t *in)
{
        json_t *out;
        size_t len = json_string_length(in);
        char *text;

        if (json_is_integer(in))
                return json_sprintf("%lld", json_integer_value(in));
        if (json_is_real(in))
                return json_sprintf("%.15g", json_real_value(in));
        if (json_is_boolean(in))
                return json_string(json_is_true(in) ? "1" : "0");
        text = memory_get_zeroed(len + 1, 1);
        for (size_t i = 0; i < len; i++) {
                char c = json_string_value(in)[i];

                if (text_is_letter(c) && (flags & (SHAPE_LOWER | SHAPE_UPPER)))
                        c = (char)(flags & SHAPE_LOWER ? c | 0x20 : c & ~0x20);
                text[i] = c;
        }
        out = mesh_string(text);
        free(text);
        return out;
}

static json_t *to_bool(const json_t *in, const char *path, struct error *error)
{
        bool value = json_is_true(in) || json_number_value(in) != 0;

        if (json_string_length(in) == 0 || go_parse_bool(json_string_value(in), &value))
                return json_boolean(value);
        mesh_fail(error,
                  "cannot parse '%s' as bool: strconv.ParseBool: parsing \"%s\": invalid syntax",
                  path, json_string_value(in));
        return NULL;
}

static json_t *to_integer(enum shape_type type, const json_t *in, const char *path,
                          struct error *error)
{
        bool is_signed = type == SHAPE_INT || type == SHAPE_DURATION;
        int64_t value = json_is_true(in) ? 1 : json_integer_value(in);
        const char *fault = NULL;

        if (json_is_real(in))
                value = (int64_t)fmod(json_real_value(in), REAL_MAX);
        if (json_string_length(in) > 0)
                fault = go_parse_int(json_string_value(in), &value);
        if (fault != NULL)
                mesh_fail(error, "cannot parse '%s' as %s: strconv.Parse%s: parsing \"%s\": %s",
                          path, is_signed ? "int" : "uint", is_signed ? "Int" : "Uint",
                          json_string_value(in), fault);
        else if (!is_signed && (value < 0 || (type == SHAPE_UINT32 && value > UINT32_MAX)))
                mesh_fail(error, "cannot parse '%s', %" PRId64 " overflows uint", path, value);
        else
                return json_integer(value);
        return NULL;
}

static json_t *to_float(const json_t *in, const char *path, struct error *error)
{
        double value = json_is_true(in) ? 1 : json_number_value(in);
        char *end = NULL;

        if (json_is_string(in))
                value = strtod(json_string_value(in), &end);
        if (end != NULL && *end != '\0')
                mesh_fail(error,
                          "cannot parse '%s' as float: strconv.ParseFloat: parsing \"%s\": invalid "
                          "syntax",
                          path, json_string_value(in));
        else if (fabs(value) < REAL_MAX)
                return json_real(value);
        else
                mesh_fail(error, "cannot parse '%s' as float: value out of range", path);
        return NULL;
}

static json_t *to_duration(const char *text, const char *path, struct error *error)
{
        int64_t ns;

        if (duration_parse(text, &ns) == 0)
                return json_integer(ns);
        duration_explain(text, error->text, sizeof(error->text));
        mesh_fail_within(error, "error decoding '%s': ", path);
        return NULL;
}

static json_t *to_base64(const json_t *in)
{
        size_t len = json_string_length(in);
        char *text = memory_get(base64_text_len(len));
        json_t *out;

        base64_encode((const uint8_t *)json_string_value(in), len, text);
        out = json_stringn(text, base64_text_len(len));
        free(text);
        return out;
}

static json_t *to_time(const json_t *in)
{
        const uint8_t *bytes = (const uint8_t *)json_string_value(in);
        char text[TIMESTAMP_TEXT_MAX] = "";
        uint64_t seconds = 0;

        if (json_string_length(in) >= TIME_SIZE)
                seconds = (uint64_t)load_be32(bytes + 1) << 32 | load_be32(bytes + 5);
        if (seconds > 0 && seconds < TIME_END_S)
                timestamp_format((struct timespec){(time_t)seconds + TIMESTAMP_ZERO_S,
                                                   load_be32(bytes + 9) % 1000000000},
                                 text);
        return json_string(text);
}

json_t *shape_binary_time(const json_t *in)
{
        uint8_t bytes[TIME_SIZE] = {1, [13] = 0xff, 0xff};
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

// Whether a free-form value can be stored and written. Consul's agents cannot decode null in a
// list.
static bool is_writable(const json_t *value)
{
        char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        bool fits = text != NULL, in_string = false;
        int depth = 0;

        for (const char *at = text; fits && *at != '\0'; at++) {
                if (*at == '\\')
                        fits = strncmp(++at, "u0000", 5) != 0;
                else if (*at == '"')
                        in_string = !in_string;
                else if (!in_string && (*at == '{' || *at == '['))
                        fits = ++depth <= SHAPE_ANY_DEPTH_MAX;
                else if (!in_string && (*at == '}' || *at == ']'))
                        depth--;
                else if (!in_string && *at == 'n' && at > text)
                        fits = at[-1] == ':';
        }
        free(text);
        return fits;
}

json_t *shape_convert(const struct shape_field *field, const json_t *in, const char *path,
                      bool from_wire, struct error *error)
{
        static const char *const go_types[SHAPE_OBJECT + 1] = {
            "string",  "bool",          "int",       "uint32", "uint64",
            "float32", "time.Duration", "time.Time", "[]uint8"};

        if (field->type == SHAPE_ANY) {
                if (is_writable(in))
                        return json_deep_copy(in);
                mesh_fail(error,
                          "'%s' is nested deeper than %d levels, or has a NUL or null in a list",
                          path, SHAPE_ANY_DEPTH_MAX);
                return NULL;
        }
        if (json_is_object(in) || json_is_array(in)) {
                char *shown = go_text(in, false);

                mesh_fail(error,
                          "'%s' expected type '%s', got unconvertible type '%s', value: '%s'", path,
                          go_types[field->type], shape_go_type(in), shown != NULL ? shown : "");
                free(shown);
                return NULL;
        }
        switch (field->type) {
        case SHAPE_TEXT:
                return to_text(field->flags, in);
        case SHAPE_BOOL:
                return to_bool(in, path, error);
        case SHAPE_FLOAT:
                return to_float(in, path, error);
        case SHAPE_TIME:
                return from_wire ? to_time(in) : to_text(0, in);
        case SHAPE_BYTES:
                return to_base64(in);
        default:
                if (field->type == SHAPE_DURATION && json_is_string(in))
                        return to_duration(json_string_value(in), path, error);
                return to_integer(field->type, in, path, error);
        }
}
