// The dialect of Go's encoding/json: a value has its field's type, or is refused.

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_read.h"
#include "control/base/json/schema_walk.h"
#include "control/base/text/duration.h"

struct strict {
        struct schema_walk walk;
        unsigned options;
        char *error; // of the last fault; "" before the first
};

static const char *type_name(const json_t *value)
{
        static const char *const names[] = {
            [JSON_OBJECT] = "object",  [JSON_ARRAY] = "array", [JSON_STRING] = "string",
            [JSON_INTEGER] = "number", [JSON_REAL] = "number", [JSON_TRUE] = "bool",
            [JSON_FALSE] = "bool",     [JSON_NULL] = "null",
        };

        return names[json_typeof(value)];
}

static const char *wanted_name(const struct schema_place *place)
{
        static const char *const names[SCHEMA_OBJECT + 1] = {
            [SCHEMA_TEXT] = "string",       [SCHEMA_BOOL] = "bool",     [SCHEMA_FLOAT] = "float64",
            [SCHEMA_DURATION] = "duration", [SCHEMA_OBJECT] = "object",
        };
        const enum schema_type type = place->field->type;

        if (place->form == 0)
                return names[type] != NULL ? names[type] : "int";
        if (type != SCHEMA_TEXT)
                return place->form == SCHEMA_LIST ? "list" : "map";
        if (place->form == SCHEMA_LIST)
                return "list of strings";
        return place->form == SCHEMA_MAP ? "map of strings" : "map of lists of strings";
}

static json_t *refuse(struct strict *strict, const struct schema_place *place)
{
        // Texts in a list or map are refused as a whole.
        while (place->field->type == SCHEMA_TEXT && place->outer->form != 0)
                place = place->outer;
        snprintf(strict->error, SCHEMA_ERROR_MAX,
                 "json: cannot unmarshal %s into field %.60s of type %s", type_name(place->value),
                 place->field->name, wanted_name(place));
        return NULL;
}

static bool fits(const struct schema_place *place)
{
        const json_t *in = place->value;

        if (place->form != 0)
                return place->form == SCHEMA_LIST ? json_is_array(in) : json_is_object(in);
        switch (place->field->type) {
        case SCHEMA_TEXT:
                return json_is_string(in);
        case SCHEMA_BOOL:
                return json_is_boolean(in);
        case SCHEMA_FLOAT:
                return json_is_number(in);
        case SCHEMA_OBJECT:
                return json_is_object(in);
        case SCHEMA_ANY:
                return true;
        default:
                return json_is_integer(in);
        }
}

// What Go's decoder makes of null in a list or map, or as the whole body.
static json_t *from_null(const struct strict *strict, const struct schema_place *place)
{
        bool is_in_list = place->outer != NULL && place->outer->form == SCHEMA_LIST;

        if (place->form != 0)
                return json_array();
        if (place->field->type == SCHEMA_TEXT)
                return json_string("");
        return is_in_list && !(strict->options & SCHEMA_EMPTY_ITEMS) ? json_null() : json_object();
}

static json_t *to_duration(struct strict *strict, const struct schema_place *place)
{
        const json_t *in = place->value;
        int64_t ns;

        if (json_is_real(in) && fabs(json_real_value(in)) < 9e18)
                return json_integer((json_int_t)json_real_value(in));
        if (!json_is_string(in))
                return refuse(strict, place);
        if (duration_parse(json_string_value(in), &ns) == 0)
                return json_integer(ns);
        duration_explain(json_string_value(in), strict->error, SCHEMA_ERROR_MAX);
        return NULL;
}

static json_t *convert(struct schema_walk *walk, const struct schema_place *place)
{
        struct strict *strict = (struct strict *)walk;

        if (fits(place))
                return json_incref((json_t *)(uintptr_t)place->value);
        if (json_is_null(place->value))
                return from_null(strict, place);
        return place->field->type == SCHEMA_DURATION ? to_duration(strict, place)
                                                     : refuse(strict, place);
}

static bool unknown(struct schema_walk *walk, const struct schema_place *object, const char *key)
{
        struct strict *strict = (struct strict *)walk;
        const bool explains =
            (strict->options & SCHEMA_EXPLAIN_NAMESPACE) && strcmp(key, "Namespace") == 0;

        if ((strict->options & SCHEMA_IGNORE_UNKNOWN) || (object->field->flags & SCHEMA_OPEN))
                return true;
        if (strict->options & SCHEMA_INVALID_KEYS)
                snprintf(strict->error, SCHEMA_ERROR_MAX,
                         "1 error(s) decoding:\n\n* '' has invalid keys: %.60s", key);
        else
                snprintf(strict->error, SCHEMA_ERROR_MAX, "json: unknown field \"%.60s\"%s", key,
                         explains ? " - Namespaces are a Consul Enterprise feature" : "");
        return false;
}

static int apply(const struct schema_field *schema, unsigned options, const json_t *in, int list,
                 json_t **out, char error[SCHEMA_ERROR_MAX])
{
        static const struct schema_dialect dialect = {.convert = convert,
                                                      .unknown = unknown,
                                                      .unchecked = SCHEMA_RAW,
                                                      .stops_at_fault = true};
        const struct schema_field body = {.name = "body", .type = SCHEMA_OBJECT, .fields = schema};
        const struct schema_place root = {.field = &body,
                                          .value = in,
                                          .form = list ? SCHEMA_LIST : 0,
                                          .is_loose = options & SCHEMA_SNAKE_CASE};
        struct strict strict = {
            {.dialect = &dialect, .keeps_nulls = options & SCHEMA_KEEP_NULLS}, options, error};
        json_t *value;

        *error = '\0';
        value = schema_walk(&strict.walk, &root);
        if (value != NULL) {
                *out = value;
                return 0;
        }
        if (*error != '\0')
                return -EINVAL;
        snprintf(error, SCHEMA_ERROR_MAX, "out of memory");
        return -ENOMEM;
}

int schema_apply(const struct schema_field *schema, unsigned options, const json_t *in,
                 json_t **out, char error[SCHEMA_ERROR_MAX])
{
        return apply(schema, options, in, 0, out, error);
}

int schema_parse(const struct schema_field *schema, unsigned options, const char *body, size_t len,
                 int list, json_t **out, char error[SCHEMA_ERROR_MAX])
{
        const size_t uint64 = options & SCHEMA_READ_UINT64 ? JSON_READ_UINT64 : 0;
        json_error_t syntax;
        json_t *in =
            json_read(body, len, JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK | uint64, &syntax);
        int ret;

        if (in == NULL)
                return error_set(error, SCHEMA_ERROR_MAX, "%s", syntax.text);
        ret = apply(schema, options, in, list, out, error);
        json_decref(in);
        return ret;
}

json_int_t json_schema_int(const json_t *object, const char *name)
{
        return json_integer_value(json_object_get(object, name));
}

int json_schema_bool(const json_t *object, const char *name)
{
        return json_is_true(json_object_get(object, name));
}
