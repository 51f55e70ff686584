#ifndef LICTOR_JSON_TEXT_H
#define LICTOR_JSON_TEXT_H

#include <jansson.h>

/** A text member of an object, borrowed from it; "" when there is none. */
static inline const char *json_text(const json_t *object, const char *name)
{
        const char *text = json_string_value(json_object_get(object, name));

        return text != NULL ? text : "";
}

#endif
