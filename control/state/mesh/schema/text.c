#include "control/base/json/json_writer.h"
#include "control/state/mesh/schema/schema.h"

// A container that is being written, and the position in it.
struct level {
        json_t *container;
        void *member;
        size_t index;
};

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

// Writes the next key, or the container's end. returns  the next value; NULL at the end.
static json_t *advance(struct json_writer *w, struct level *level)
{
        json_t *value = level->member != NULL ? json_object_iter_value(level->member)
                                              : json_array_get(level->container, level->index++);

        if (level->member != NULL) {
                json_writer_key(w, json_object_iter_key(level->member));
                level->member = json_object_iter_next(level->container, level->member);
        } else if (json_is_object(level->container)) {
                json_writer_end_object(w);
        } else if (value == NULL) {
                json_writer_end_array(w);
        }
        return value;
}

void shape_write(struct json_writer *w, json_t *value)
{
        struct level levels[JSON_WRITER_DEPTH_MAX];
        size_t depth = 0;

        while (value != NULL) {
                if ((json_is_object(value) || json_is_array(value)) &&
                    w->depth + 1 < JSON_WRITER_DEPTH_MAX) {
                        (json_is_object(value) ? json_writer_begin_object
                                               : json_writer_begin_array)(w);
                        levels[depth++] = (struct level){value, json_object_iter(value), 0};
                } else {
                        write_scalar(w, value);
                }
                value = NULL;
                while (depth > 0 && (value = advance(w, &levels[depth - 1])) == NULL)
                        depth--;
        }
}
