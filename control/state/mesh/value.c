#include "control/state/mesh/value.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/base/json/json_writer.h"
#include "control/base/text/utf8.h"

#define CANONICAL (JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY)

static void append(struct error *error, const char *text)
{
        char *end = strchr(error->text, '\0');

        while (*text != '\0' && end < error->text + ERROR_TEXT_MAX - 1)
                *end++ = *text++;
        *end = '\0';
}

bool mesh_fail(struct error *error, const char *format, ...)
{
        va_list args;

        va_start(args, format);
        vsnprintf(error->text, sizeof(error->text), format, args);
        va_end(args);
        error->code = ERROR_OTHER;
        error->fault_count = 0;
        return false;
}

bool mesh_fail_with(struct error *error, const struct error *cause)
{
        *error = *cause;
        error->fault_count = 0;
        return false;
}

bool mesh_fail_within(struct error *error, const char *format, ...)
{
        const struct error cause = *error;
        va_list args;

        va_start(args, format);
        vsnprintf(error->text, sizeof(error->text), format, args);
        va_end(args);
        append(error, cause.text);
        return false;
}

void mesh_add_fault(struct error *error, const char *format, ...)
{
        char line[ERROR_TEXT_MAX];
        va_list args;

        va_start(args, format);
        vsnprintf(line, sizeof(line), format, args);
        va_end(args);
        error->fault_count++;
        append(error, "\t* ");
        append(error, line);
        append(error, "\n");
}

bool mesh_sum_up(struct error *error)
{
        unsigned count = error->fault_count;

        if (count == 0)
                return true;
        error->fault_count = 0;
        append(error, "\n");
        return mesh_fail_within(error, "%u error%s occurred:\n", count, count == 1 ? "" : "s");
}

// Moves on from a word of @len characters. returns  the next one's length, 0 at the end.
static size_t next_word(const char **words, size_t len)
{
        *words += len + ((*words)[len] == ' ');
        return strcspn(*words, " ");
}

static bool is_present(const json_t *value)
{
        return json_is_array(value) ? json_array_size(value) > 0 : value != NULL;
}

bool mesh_has(const json_t *object, const char *name)
{
        return is_present(json_object_get(object, name));
}

unsigned mesh_count(const json_t *object, const char *names)
{
        unsigned count = 0;

        for (size_t len = 0; (len = next_word(&names, len)) > 0;)
                count += is_present(json_object_getn(object, names, len));
        return count;
}

bool mesh_is_among(const char *text, const char *words)
{
        for (size_t len = 0; (len = next_word(&words, len)) > 0;) {
                if (strncmp(text, words, len) == 0 && text[len] == '\0')
                        return true;
        }
        return false;
}

bool mesh_is(const json_t *object, const char *name, const char *words)
{
        return mesh_is_among(json_text(object, name), words);
}

bool mesh_list_has(const json_t *list, const char *text)
{
        const json_t *item;

        for (size_t i = 0; (item = json_array_get(list, i)) != NULL; i++) {
                if (strcmp(json_string_value(item), text) == 0)
                        return true;
        }
        return false;
}

json_int_t mesh_int(const json_t *object, const char *name)
{
        return json_integer_value(json_object_get(object, name));
}

const char *mesh_text_or(const json_t *object, const char *name, const char *fallback)
{
        const char *text = json_text(object, name);

        return *text != '\0' ? text : fallback;
}

json_t *mesh_at(const json_t *object, const char *name, size_t index)
{
        return json_array_get(json_object_get(object, name), index);
}

json_t *mesh_string(const char *text)
{
        json_t *string = json_string(text);
        char *repaired;

        if (string != NULL)
                return string;
        repaired = utf8_repair(text, strlen(text));
        string = json_string(repaired);
        free(repaired);
        return string;
}

void mesh_put_text(json_t *object, const char *name, const char *text)
{
        if (*text != '\0')
                json_object_set_new(object, name, mesh_string(text));
}

void mesh_put_filled(json_t *object, const char *name, json_t *take_container)
{
        if (json_object_size(take_container) + json_array_size(take_container) > 0)
                json_object_set(object, name, take_container);
        json_decref(take_container);
}

void mesh_share(json_t *to, const json_t *from, const char *names)
{
        for (size_t len = 0; (len = next_word(&names, len)) > 0;) {
                json_t *value = json_object_getn(from, names, len);

                if (value != NULL)
                        json_object_setn(to, names, len, value);
        }
}

bool mesh_set_add(json_t *set, const char *text)
{
        if (json_object_get(set, text) != NULL)
                return false;
        json_object_set_new_nocheck(set, text, json_true());
        return true;
}

size_t mesh_find_repeat(const json_t *list, const char *names)
{
        json_t *seen = json_object(), *item;
        size_t found = SIZE_MAX;

        for (size_t i = 0; found == SIZE_MAX && (item = json_array_get(list, i)) != NULL; i++) {
                json_t *part = names != NULL ? json_object() : json_incref(item);
                char *key;

                if (names != NULL)
                        mesh_share(part, item, names);
                key = json_dumps(part, CANONICAL);
                if (key != NULL && !mesh_set_add(seen, key))
                        found = i;
                free(key);
                json_decref(part);
        }
        json_decref(seen);
        return found;
}

json_t *mesh_sorted(json_t *take_list, int (*compare)(const void *, const void *))
{
        size_t count = json_array_size(take_list);
        json_t **items = memory_get_zeroed(count, sizeof(json_t *)), *out = json_array();

        for (size_t i = 0; i < count; i++)
                items[i] = json_array_get(take_list, i);
        qsort(items, count, sizeof(json_t *), compare);
        for (size_t i = 0; i < count; i++)
                json_array_append(out, items[i]);
        free(items);
        json_decref(take_list);
        return out;
}

static void write_scalar(struct json_writer *w, const json_t *value)
{
        if (json_is_string(value))
                json_writer_string(w, json_string_value(value));
        else if (json_is_integer(value))
                json_writer_int(w, json_integer_value(value));
        else if (json_is_real(value))
                json_writer_double(w, json_real_value(value));
        else if (json_is_boolean(value))
                json_writer_bool(w, json_is_true(value));
        else
                json_writer_null(w);
}

void mesh_write(struct json_writer *w, json_t *value)
{
        const bool may_nest = w->depth + 1 < JSON_WRITER_DEPTH_MAX;
        const char *key;
        json_t *member;

        if (json_is_object(value) && may_nest) {
                json_writer_begin_object(w);
                json_object_foreach(value, key, member)
                {
                        json_writer_key(w, key);
                        mesh_write(w, member);
                }
                json_writer_end_object(w);
        } else if (json_is_array(value) && may_nest) {
                json_writer_begin_array(w);
                for (size_t i = 0; i < json_array_size(value); i++)
                        mesh_write(w, json_array_get(value, i));
                json_writer_end_array(w);
        } else if (value != NULL) {
                write_scalar(w, value);
        }
}

uint64_t mesh_hash_bytes(const void *bytes, size_t len)
{
        uint64_t hash = UINT64_C(0xcbf29ce484222325);

        for (size_t i = 0; i < len; i++)
                hash = hash * UINT64_C(0x100000001b3) ^ ((const uint8_t *)bytes)[i];
        return hash;
}

uint64_t mesh_hash(const json_t *value)
{
        char *text = json_dumps(value, CANONICAL);
        uint64_t hash = text != NULL ? mesh_hash_bytes(text, strlen(text)) : 0;

        free(text);
        return hash;
}
