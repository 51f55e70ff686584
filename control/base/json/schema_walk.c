#include "control/base/json/schema_walk.h"

#include <stdio.h>
#include <string.h>

#include "control/base/bytes/ascii.h"

static bool is_upper(char c)
{
        return c >= 'A' && c <= 'Z';
}

static bool is_lower(char c)
{
        return c >= 'a' && c <= 'z';
}

const char *schema_snake_case(const char *name, char out[SCHEMA_NAME_SIZE])
{
        size_t len = 0;

        for (const char *c = name; *c != '\0' && len + 2 < SCHEMA_NAME_SIZE; c++) {
                if (c > name && is_upper(*c) &&
                    (is_lower(c[-1]) || (is_upper(c[-1]) && is_lower(c[1]))))
                        out[len++] = '_';
                out[len++] = (char)text_lower_byte((uint8_t)*c);
        }
        out[len] = '\0';
        return out;
}

static const char *name_of(const struct schema_walk *walk, const struct schema_field *field,
                           char out[SCHEMA_NAME_SIZE])
{
        return walk->dialect->is_snake_case ? schema_snake_case(field->name, out) : field->name;
}

// Letter case never counts.
static bool is_key_of(const char *key, const char *name, bool is_loose)
{
        for (;; key++, name++) {
                while (is_loose && *key == '_')
                        key++;
                if (text_lower_byte((uint8_t)*key) != text_lower_byte((uint8_t)*name))
                        return false;
                if (*key == '\0')
                        return true;
        }
}

static const struct schema_field *find_field(const struct schema_dialect *dialect,
                                             const struct schema_place *object, const char *key)
{
        const struct schema_field *field;
        char snake[SCHEMA_NAME_SIZE];

        for (field = object->field->fields; field->name != NULL; field++) {
                if (is_key_of(key, field->name, object->is_loose) &&
                    !(field->flags & dialect->hidden))
                        return field;
        }
        for (field = object->field->fields; field->name != NULL; field++) {
                if ((field->flags & SCHEMA_ALSO_SNAKE) &&
                    is_key_of(key, schema_snake_case(field->name, snake), false))
                        return field;
                if (field->alias != NULL && is_key_of(key, field->alias, object->is_loose))
                        return field;
        }
        return NULL;
}

static json_t *fail(struct schema_walk *walk)
{
        walk->has_failed = true;
        walk->is_stopped = walk->dialect->stops_at_fault;
        return NULL;
}

static json_t *convert(struct schema_walk *walk, const struct schema_place *place);

// Converts a value into a container. @key  NULL in a list.
static void add(struct schema_walk *walk, const struct schema_place *place, json_t *out,
                const char *key)
{
        json_t *value = convert(walk, place);

        if (value == NULL ||
            (json_is_null(value) && (place->form != 0 || place->field->type != SCHEMA_ANY)))
                return;
        if ((key != NULL ? json_object_set_new_nocheck(out, key, value)
                         : json_array_append_new(out, value)) < 0)
                fail(walk);
}

static void add_items(struct schema_walk *walk, const struct schema_place *place, json_t *in,
                      json_t *out)
{
        struct schema_place item = *place;
        json_t *value;

        item.outer = place;
        item.key = NULL;
        item.form = place->form & SCHEMA_MAP ? place->form & SCHEMA_LIST : 0;
        json_object_foreach(in, item.key, value)
        {
                item.value = value;
                if (!walk->is_stopped)
                        add(walk, &item, out, item.key);
        }
        json_array_foreach(in, item.index, item.value)
        {
                if (!walk->is_stopped)
                        add(walk, &item, out, NULL);
        }
}

static void add_member(struct schema_walk *walk, const struct schema_place *object,
                       const struct schema_field *field, json_t *value, json_t *out)
{
        const struct schema_place member = {
            .outer = object,
            .field = field,
            .value = value,
            .form = field->flags & (SCHEMA_LIST | SCHEMA_MAP),
            .depth = object->depth + 1,
            .is_loose = object->is_loose || (field->flags & SCHEMA_LOOSE),
        };
        char name[SCHEMA_NAME_SIZE];

        if ((field->flags & SCHEMA_IGNORED) || (json_is_null(value) && !walk->keeps_nulls))
                return;
        if (!json_is_null(value) && !(field->flags & walk->dialect->unchecked))
                add(walk, &member, out, name_of(walk, field, name));
        else if (json_object_set_nocheck(out, field->name, value) < 0)
                fail(walk);
}

static void add_members(struct schema_walk *walk, const struct schema_place *object, json_t *in,
                        json_t *out)
{
        const struct schema_dialect *dialect = walk->dialect;
        const char *key;
        json_t *value;

        json_object_foreach(in, key, value)
        {
                const struct schema_field *field =
                    object->depth < SCHEMA_DEPTH_MAX ? find_field(dialect, object, key) : NULL;

                if (field != NULL)
                        add_member(walk, object, field, value, out);
                else if (!dialect->unknown(walk, object, key))
                        fail(walk);
                if (walk->is_stopped)
                        break;
        }
        walk->is_stopped = false;
        if (dialect->finish != NULL)
                dialect->finish(object->field->fields, out);
}

static json_t *convert(struct schema_walk *walk, const struct schema_place *place)
{
        json_t *in = walk->dialect->convert(walk, place), *out;

        if (in == NULL)
                return fail(walk);
        if ((place->form == 0 && place->field->fields == NULL) ||
            !(json_is_object(in) || json_is_array(in)))
                return in;
        out = json_is_object(in) ? json_object() : json_array();
        if (out == NULL)
                fail(walk);
        else if (place->form != 0)
                add_items(walk, place, in, out);
        else
                add_members(walk, place, in, out);
        json_decref(in);
        return out;
}

json_t *schema_walk(struct schema_walk *walk, const struct schema_place *root)
{
        json_t *out = convert(walk, root);

        if (!walk->has_failed)
                return out;
        json_decref(out);
        return NULL;
}

static void append(char path[SCHEMA_PATH_MAX], const char *before, const char *text, int len_max,
                   const char *after)
{
        size_t len = strlen(path);

        snprintf(path + len, SCHEMA_PATH_MAX - len, "%s%.*s%s", len > 0 ? before : "", len_max,
                 text, after);
}

// @is_entered  the path goes on to a member. Files then have "a.key.b", not "a[key].b".
static void append_place(const struct schema_walk *walk, const struct schema_place *place,
                         bool is_entered, char path[SCHEMA_PATH_MAX])
{
        const bool in_files = walk->dialect->is_snake_case;
        char text[SCHEMA_NAME_SIZE];

        if (place->outer == NULL)
                return;
        append_place(walk, place->outer, place->outer->form == 0, path);
        if (place->outer->form == 0) {
                append(path, ".", name_of(walk, place->field, text), SCHEMA_NAME_SIZE, "");
        } else if (place->key == NULL) {
                snprintf(text, sizeof(text), "%zu", place->index);
                append(path, "[", text, SCHEMA_NAME_SIZE, "]");
        } else if (in_files && is_entered) {
                append(path, ".", place->key, 100, "");
        } else {
                append(path, "[", place->key, in_files ? 100 : 70, "]");
        }
}

const char *schema_path(const struct schema_walk *walk, const struct schema_place *place,
                        const char *key, char out[SCHEMA_PATH_MAX])
{
        *out = '\0';
        append_place(walk, place, key != NULL, out);
        if (key != NULL)
                append(out, ".", key, walk->dialect->is_snake_case ? SCHEMA_PATH_MAX : 70, "");
        return out;
}

bool schema_note(json_t **notes, unsigned depth, const char *text)
{
        if (*notes == NULL)
                *notes = json_array();
        while (json_array_size(*notes) <= depth) {
                if (json_array_append_new(*notes, json_array()) < 0)
                        return false;
        }
        return json_array_append_new(json_array_get(*notes, depth), json_string_nocheck(text)) == 0;
}

json_t *schema_notes_in_order(const json_t *notes)
{
        json_t *all = json_array();

        for (size_t depth = 0; depth < json_array_size(notes); depth++)
                json_array_extend(all, json_array_get(notes, depth));
        return all;
}
