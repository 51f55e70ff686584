// The dialect of configuration files: types are not converted, and all faults are reported.

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/go_text.h"
#include "control/base/json/schema_walk.h"
#include "control/config/internal.h"

struct check {
        struct schema_walk walk;
        bool hcl; // an object may stand for a list of one
        struct lines types;
        json_t *unknown, *later; // notes of paths
        json_t *mistyped;
};

// Go's name for the type its JSON or HCL decoder makes of a value.
static const char *type_name(const json_t *value, bool hcl)
{
        if (hcl && (json_is_object(value) || json_is_object(json_array_get(value, 0))))
                return "[]map[string]interface {}";
        if (hcl && json_is_integer(value))
                return "int";
        return json_is_null(value) ? "bool" : go_value_type(value);
}

static const char *kind_of_go(const json_t *value, bool hcl)
{
        if (json_is_array(value) || (hcl && json_is_object(value)))
                return "slice";
        return json_is_object(value) ? "map" : type_name(value, hcl);
}

// Without its '=', a secret becomes the label of the next block, and so part of a wrong value.
static bool holds_secret(const char *path)
{
        const size_t length = strlen(path);

        return strcmp(path, "encrypt") == 0 || strstr(path, "tokens.") != NULL ||
               strstr(path, "secret") != NULL ||
               (length >= strlen("token") && strcmp(path + length - strlen("token"), "token") == 0);
}

static json_t *refuse_scalar(struct check *check, const struct schema_place *place,
                             const json_t *value)
{
        const enum schema_type type = place->field->type;
        char path[SCHEMA_PATH_MAX], *text = go_text(value, check->hcl);

        schema_path(&check->walk, place, NULL, path);
        if (text != NULL)
                lines_add(&check->types,
                          "'%s' expected type '%s', got unconvertible type '%s', value: '%.100s'",
                          path,
                          type == SCHEMA_DURATION ? "string"
                          : type == SCHEMA_FLOAT  ? "float64"
                                                  : go_field_type(type),
                          type_name(value, check->hcl), holds_secret(path) ? "hidden" : text);
        free(text);
        return NULL;
}

static json_t *refuse_container(struct check *check, const struct schema_place *place,
                                const json_t *value)
{
        char path[SCHEMA_PATH_MAX];

        lines_add(&check->types,
                  place->form == SCHEMA_LIST ? "'%s': source data must be an array or slice, got %s"
                                             : "'%s' expected a map, got '%s'",
                  schema_path(&check->walk, place, NULL, path), kind_of_go(value, check->hcl));
        return NULL;
}

// Go decodes numbers of JSON as floats and those of HCL as integers, which the errors show.
static json_t *refuse_negative(struct check *check, const struct schema_place *place,
                               const json_t *value)
{
        char path[SCHEMA_PATH_MAX];

        schema_path(&check->walk, place, NULL, path);
        if (check->hcl && json_is_integer(value))
                lines_add(&check->types,
                          "cannot parse '%s', %" JSON_INTEGER_FORMAT " overflows uint", path,
                          json_integer_value(value));
        else
                lines_add(&check->types, "cannot parse '%s', %f overflows uint", path,
                          json_number_value(value));
        return NULL;
}

// Cuts off the fraction, as Go's conversion does.
static json_t *whole_number(const json_t *value)
{
        double number = json_number_value(value);

        if (json_is_integer(value))
                return json_integer(json_integer_value(value));
        return json_integer(number >= 9e18    ? INT64_MAX
                            : number <= -9e18 ? INT64_MIN
                                              : (json_int_t)number);
}

static json_t *to_scalar(struct check *check, const struct schema_place *place, json_t *in)
{
        const enum schema_type type = place->field->type;
        bool fits = type == SCHEMA_TEXT || type == SCHEMA_DURATION ? json_is_string(in)
                    : type == SCHEMA_BOOL                          ? json_is_boolean(in)
                                                                   : json_is_number(in);

        if (!fits)
                return refuse_scalar(check, place, in);
        // Fractions in a list are left for its builder to refuse.
        if (!json_is_number(in) || type == SCHEMA_FLOAT || place->outer->form != 0)
                return json_incref(in);
        if (type != SCHEMA_INT && json_number_value(in) < 0)
                return refuse_negative(check, place, in);
        return whole_number(in);
}

static bool is_text_list(const json_t *list)
{
        for (size_t i = 0; i < json_array_size(list); i++) {
                const json_t *item = json_array_get(list, i);

                if (!json_is_string(item) && !json_is_null(item))
                        return false;
        }
        return json_is_array(list);
}

static json_t *to_list(struct check *check, const struct schema_place *place, json_t *in)
{
        const enum schema_type type = place->field->type;

        // A list in a map is refused as a whole.
        if (place->key != NULL ? is_text_list(in) : json_is_array(in))
                return json_incref(in);
        // The list of lcores may be a word instead, which its builder checks.
        if (type == SCHEMA_INT && (json_is_string(in) || (check->hcl && json_is_object(in))))
                return json_incref(in);
        if (type == SCHEMA_OBJECT && check->hcl && json_is_object(in))
                return json_pack("[O]", in);
        return refuse_container(check, place, in);
}

// What Go's decoder makes of null in a list or map. In a list of objects it is left out.
static json_t *from_null(const struct schema_place *place)
{
        if (place->form == SCHEMA_LIST)
                return json_array();
        switch (place->field->type) {
        case SCHEMA_ANY:
                return json_null();
        case SCHEMA_OBJECT:
                return place->key != NULL ? json_object() : json_null();
        case SCHEMA_INT:
                return json_integer(0);
        default:
                return json_string("");
        }
}

static json_t *convert(struct schema_walk *walk, const struct schema_place *place)
{
        const bool is_member = place->outer != NULL && place->outer->form == 0;
        const struct schema_field *field = place->field;
        struct check *check = (struct check *)walk;
        json_t *in = (json_t *)(uintptr_t)place->value;
        char path[SCHEMA_PATH_MAX];

        // Where no list is wanted, a list of one is its item: in HCL they look the same.
        if (is_member && place->form != SCHEMA_LIST && json_is_array(in) &&
            json_array_size(in) <= 1)
                in = json_array_get(in, 0);
        if (in == NULL || json_is_null(in))
                return is_member ? json_null() : from_null(place);
        if (is_member && (field->flags & SCHEMA_LATER) &&
            !schema_note(&check->later, place->depth, schema_path(walk, place, NULL, path)))
                return NULL;
        if (place->form == SCHEMA_LIST)
                return to_list(check, place, in);
        if (place->form == 0 && field->type == SCHEMA_ANY)
                return json_deep_copy(in);
        if (place->form == 0 && field->type != SCHEMA_OBJECT)
                return to_scalar(check, place, in);
        if (!json_is_object(in))
                return refuse_container(check, place, in);
        // Merging changes objects in place, so one that the walk does not rebuild is copied.
        return place->form == 0 && field->fields == NULL ? json_deep_copy(in) : json_incref(in);
}

static bool note_unknown(struct schema_walk *walk, const struct schema_place *object,
                         const char *key)
{
        struct check *check = (struct check *)walk;
        char path[SCHEMA_PATH_MAX];

        schema_note(&check->unknown, object->depth, schema_path(walk, object, key, path));
        mistyped_note(check->mistyped, object->field->fields, path, key);
        return false;
}

static int add_notes(struct lines *lines, const char *prefix, const json_t *notes)
{
        json_t *paths = schema_notes_in_order(notes);
        int ret = paths != NULL ? 0 : -ENOMEM;

        for (size_t i = 0; ret == 0 && i < json_array_size(paths); i++)
                ret = lines_add(lines, "%s%s", prefix, json_string_value(json_array_get(paths, i)));
        json_decref(paths);
        return ret;
}

// The error text in the words of Go's libraries: unknown keys are only shown when all types are
// right. returns  NULL without memory.
static char *describe(struct check *check)
{
        struct lines *lines = &check->types;
        char *text = NULL;
        size_t size;
        FILE *out;

        if (lines->count == 0) {
                add_notes(lines, "invalid config key ", check->unknown);
                return lines->count > 0 ? lines_join(lines, true) : NULL;
        }
        out = open_memstream(&text, &size);
        if (out == NULL)
                return NULL;
        qsort(lines->items, lines->count, sizeof(*lines->items), text_order);
        fprintf(out, "%zu error(s) decoding:\n", lines->count);
        for (size_t i = 0; i < lines->count; i++)
                fprintf(out, "\n* %s", lines->items[i]);
        fclose(out);
        return text;
}

json_t *settings_check(const json_t *settings, bool hcl, struct lines *later, json_t *mistyped,
                       char **error)
{
        static const struct schema_dialect dialect = {.convert = convert,
                                                      .unknown = note_unknown,
                                                      .hidden = SCHEMA_NOT_IN_FILES,
                                                      .is_snake_case = true};
        static const struct schema_field file = {
            .name = "", .type = SCHEMA_OBJECT, .fields = config_schema};
        const struct schema_place root = {.field = &file, .value = settings};
        struct check check = {.walk = {.dialect = &dialect}, .hcl = hcl, .mistyped = mistyped};
        json_t *out = schema_walk(&check.walk, &root);

        *error = out == NULL ? describe(&check) : NULL;
        if (out != NULL && add_notes(later, "", check.later) < 0) {
                json_decref(out);
                out = NULL;
        }
        lines_fini(&check.types);
        json_decref(check.unknown);
        json_decref(check.later);
        return out;
}
