// The dialect of mapstructure's weak mode: a value of nearly any type is converted to its field's.

#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/error.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/go_text.h"
#include "control/base/json/schema_walk.h"
#include "control/base/text/base64.h"
#include "control/base/text/duration.h"
#include "control/base/text/strconv.h"
#include "control/base/text/timestamp.h"
#include "control/base/text/utf8.h"
#include "lictor/bytes.h"

// Below 2^63, as a double.
#define REAL_MAX   9.2e18
#define TIME_END_S UINT64_C(315537897600) // the year 10000

struct weak {
        struct schema_walk walk;
        enum schema_source source;
        json_t *unknown;     // notes of keys, all of which are reported
        struct error *error; // of the first among the outermost values with a fault
        unsigned error_depth;
};

// Reports a fault as @before, the value's path and the rest. returns  NULL.
__attribute__((format(printf, 4, 5))) static json_t *refuse(struct weak *weak,
                                                            const struct schema_place *place,
                                                            const char *before, const char *format,
                                                            ...)
{
        char path[SCHEMA_PATH_MAX], rest[ERROR_TEXT_MAX];
        va_list args;

        if (place->depth >= weak->error_depth)
                return NULL;
        weak->error_depth = place->depth;
        va_start(args, format);
        vsnprintf(rest, sizeof(rest), format, args);
        va_end(args);
        error_format(weak->error, "1 error(s) decoding:\n\n* %s'%s'%s", before,
                     schema_path(&weak->walk, place, NULL, path), rest);
        return NULL;
}

static json_t *to_text(unsigned flags, const json_t *in)
{
        size_t len = json_string_length(in);
        char *text, *repaired = NULL;
        json_t *out;

        if (json_is_integer(in))
                return json_sprintf("%lld", json_integer_value(in));
        if (json_is_real(in))
                return json_sprintf("%.15g", json_real_value(in));
        if (json_is_boolean(in))
                return json_string(json_is_true(in) ? "1" : "0");
        text = memory_get_zeroed(len + 1, 1);
        for (size_t i = 0; i < len; i++) {
                char c = json_string_value(in)[i];

                if (text_is_letter(c) && (flags & (SCHEMA_LOWER | SCHEMA_UPPER)))
                        c = (char)(flags & SCHEMA_LOWER ? c | 0x20 : c & ~0x20);
                text[i] = c;
        }
        out = json_string(text);
        if (out == NULL)
                out = json_string(repaired = utf8_repair(text, strlen(text)));
        free(repaired);
        free(text);
        return out;
}

static json_t *to_bool(struct weak *weak, const struct schema_place *place)
{
        const json_t *in = place->value;
        bool value = json_is_true(in) || json_number_value(in) != 0;

        if (json_string_length(in) == 0 || go_parse_bool(json_string_value(in), &value))
                return json_boolean(value);
        return refuse(weak, place, "cannot parse ",
                      " as bool: strconv.ParseBool: parsing \"%s\": invalid syntax",
                      json_string_value(in));
}

static json_t *to_integer(struct weak *weak, const struct schema_place *place)
{
        const enum schema_type type = place->field->type;
        const json_t *in = place->value;
        bool is_signed = type == SCHEMA_INT || type == SCHEMA_DURATION;
        int64_t value = json_is_true(in) ? 1 : json_integer_value(in);
        const char *fault = NULL;

        if (json_is_real(in))
                value = (int64_t)fmod(json_real_value(in), REAL_MAX);
        if (json_string_length(in) > 0)
                fault = go_parse_int(json_string_value(in), &value);
        if (fault != NULL)
                return refuse(weak, place, "cannot parse ",
                              " as %s: strconv.Parse%s: parsing \"%s\": %s",
                              is_signed ? "int" : "uint", is_signed ? "Int" : "Uint",
                              json_string_value(in), fault);
        if (!is_signed && (value < 0 || (type == SCHEMA_UINT32 && value > UINT32_MAX)))
                return refuse(weak, place, "cannot parse ", ", %" PRId64 " overflows uint", value);
        return json_integer(value);
}

static json_t *to_float(struct weak *weak, const struct schema_place *place)
{
        const json_t *in = place->value;
        double value = json_is_true(in) ? 1 : json_number_value(in);
        char *end = NULL;

        if (json_is_string(in))
                value = strtod(json_string_value(in), &end);
        if (end != NULL && *end != '\0')
                return refuse(weak, place, "cannot parse ",
                              " as float: strconv.ParseFloat: parsing \"%s\": invalid syntax",
                              json_string_value(in));
        if (fabs(value) < REAL_MAX)
                return json_real(value);
        return refuse(weak, place, "cannot parse ", " as float: value out of range");
}

static json_t *to_duration(struct weak *weak, const struct schema_place *place)
{
        const char *text = json_string_value(place->value);
        char why[ERROR_TEXT_MAX];
        int64_t ns;

        if (text == NULL)
                return to_integer(weak, place);
        if (duration_parse(text, &ns) == 0)
                return json_integer(ns);
        duration_explain(text, why, sizeof(why));
        return refuse(weak, place, "error decoding ", ": %s", why);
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

        if (json_string_length(in) >= GO_TIME_SIZE)
                seconds = (uint64_t)load_be32(bytes + 1) << 32 | load_be32(bytes + 5);
        if (seconds > 0 && seconds < TIME_END_S)
                timestamp_format((struct timespec){(time_t)seconds + TIMESTAMP_ZERO_S,
                                                   load_be32(bytes + 9) % 1000000000},
                                 text);
        return json_string(text);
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
                        fits = ++depth <= SCHEMA_ANY_DEPTH_MAX;
                else if (!in_string && (*at == '}' || *at == ']'))
                        depth--;
                else if (!in_string && *at == 'n' && at > text)
                        fits = at[-1] == ':';
        }
        free(text);
        return fits;
}

static json_t *to_scalar(struct weak *weak, const struct schema_place *place)
{
        const struct schema_field *field = place->field;
        const json_t *in = place->value;

        if (json_is_object(in) || json_is_array(in)) {
                char *shown = go_text(in, false);

                refuse(weak, place, "",
                       " expected type '%s', got unconvertible type '%s', value: '%s'",
                       go_field_type(field->type), go_value_type(in), shown != NULL ? shown : "");
                free(shown);
                return NULL;
        }
        switch (field->type) {
        case SCHEMA_TEXT:
                return to_text(field->flags, in);
        case SCHEMA_BOOL:
                return to_bool(weak, place);
        case SCHEMA_FLOAT:
                return to_float(weak, place);
        case SCHEMA_DURATION:
                return to_duration(weak, place);
        case SCHEMA_TIME:
                return weak->source == SCHEMA_FROM_WIRE ? to_time(in) : to_text(0, in);
        case SCHEMA_BYTES:
                return to_base64(in);
        default:
                return to_integer(weak, place);
        }
}

// HCL's blocks come as lists of one.
static json_t *to_object(struct weak *weak, const struct schema_place *place, json_t *in)
{
        if (json_is_array(in) && json_array_size(in) <= 1)
                in = json_array_get(in, 0);
        if (in == NULL || json_is_null(in))
                return json_object();
        if (json_is_object(in))
                return json_incref(in);
        return refuse(weak, place, "", " expected a map, got '%s'",
                      json_is_array(in) ? "slice" : go_value_type(in));
}

// Repeated blocks of HCL are parts of one map.
static json_t *to_map(struct weak *weak, const struct schema_place *place, json_t *in)
{
        json_t *out, *part;
        size_t i;

        if (json_is_object(in))
                return json_incref(in);
        if (!json_is_array(in))
                return refuse(weak, place, "", " expected a map, got '%s'", go_value_type(in));
        out = json_object();
        json_array_foreach(in, i, part)
        {
                if (json_object_update(out, part) < 0) {
                        json_decref(out);
                        return refuse(weak, place, "", " expected a map, got '%s'",
                                      go_value_type(part));
                }
        }
        return out;
}

static json_t *convert(struct schema_walk *walk, const struct schema_place *place)
{
        struct weak *weak = (struct weak *)walk;
        json_t *in = (json_t *)(uintptr_t)place->value;

        if (place->form & SCHEMA_MAP)
                return to_map(weak, place, in);
        // A single value stands for a list of it.
        if (place->form & SCHEMA_LIST)
                return json_is_array(in) ? json_incref(in) : json_pack("[O]", in);
        if (place->field->type == SCHEMA_OBJECT)
                return to_object(weak, place, in);
        if (place->field->type != SCHEMA_ANY)
                return to_scalar(weak, place);
        if (is_writable(in))
                return json_deep_copy(in);
        return refuse(weak, place, "",
                      " is nested deeper than %d levels, or has a NUL or null in a list",
                      SCHEMA_ANY_DEPTH_MAX);
}

static bool note_unknown(struct schema_walk *walk, const struct schema_place *object,
                         const char *key)
{
        static const char suffix[] = "namespace";
        struct weak *weak = (struct weak *)walk;
        size_t len = strlen(key), suffix_len = sizeof(suffix) - 1;
        bool is_namespace = len >= suffix_len && text_equal_fold(key + len - suffix_len, suffix);
        char path[SCHEMA_PATH_MAX], line[ERROR_TEXT_MAX];

        if (weak->source == SCHEMA_FROM_USER)
                snprintf(line, sizeof(line), "invalid config key \"%s\"%s",
                         schema_path(walk, object, key, path),
                         is_namespace ? ", namespaces are a consul enterprise feature" : "");
        else if (weak->source == SCHEMA_FROM_BODY)
                snprintf(line, sizeof(line), "json: unknown field \"%.1000s\"", key);
        else
                return true;
        return schema_note(&weak->unknown, object->depth, line);
}

static void report_unknown(const struct weak *weak)
{
        json_t *lines = schema_notes_in_order(weak->unknown);
        size_t count = json_array_size(lines);
        struct error *error = weak->error;

        if (weak->source == SCHEMA_FROM_BODY) {
                error_format(error, "%s", json_string_value(json_array_get(lines, 0)));
        } else {
                error_format(error, "%zu error%s occurred:\n", count, count == 1 ? "" : "s");
                for (size_t i = 0; i < count; i++) {
                        size_t len = strlen(error->text);

                        snprintf(error->text + len, sizeof(error->text) - len, "\t* %s\n%s",
                                 json_string_value(json_array_get(lines, i)),
                                 i + 1 == count ? "\n" : "");
                }
        }
        json_decref(lines);
}

bool schema_is_zero(const json_t *value)
{
        return !json_is_true(value) && json_number_value(value) == 0 &&
               json_string_length(value) + json_array_size(value) + json_object_size(value) == 0;
}

static void drop_zeroes(const struct schema_field *fields, json_t *object)
{
        for (const struct schema_field *field = fields; field->name != NULL; field++) {
                // The API tells an empty list or map from none, which it shows as null.
                bool keeps_zero =
                    (field->flags & SCHEMA_OPTIONAL) ||
                    ((field->flags & SCHEMA_SHOWN) && (field->flags & (SCHEMA_LIST | SCHEMA_MAP)));

                if (keeps_zero || !schema_is_zero(json_object_get(object, field->name)))
                        continue;
                if (field->fallback != NULL)
                        json_object_set_new(object, field->name, json_string(field->fallback));
                else
                        json_object_del(object, field->name);
        }
}

json_t *schema_decode(const struct schema_field *schema, const json_t *in,
                      enum schema_source source, struct error *error)
{
        static const struct schema_dialect dialect = {.convert = convert,
                                                      .unknown = note_unknown,
                                                      .finish = drop_zeroes,
                                                      .hidden = SCHEMA_NOT_WEAK};
        const struct schema_field whole = {.name = "", .type = SCHEMA_OBJECT, .fields = schema};
        const struct schema_place root = {.field = &whole, .value = in, .is_loose = true};
        struct weak weak = {{.dialect = &dialect}, source, NULL, error, UINT_MAX};
        json_t *out = schema_walk(&weak.walk, &root);

        if (out == NULL && weak.error_depth == UINT_MAX)
                error_format(error, "out of memory");
        if (out != NULL && weak.unknown != NULL) {
                report_unknown(&weak);
                json_decref(out);
                out = NULL;
        }
        json_decref(weak.unknown);
        return out;
}
