#ifndef LICTOR_METHODS_QUOTED_H
#define LICTOR_METHODS_QUOTED_H

#include <criterion/criterion.h>
#include <jansson.h>
#include <string.h>

/** Parse JSON that is written with single quotes. returns  a new reference. */
static inline json_t *quoted(const char *text)
{
        char *copy = strdup(text);
        json_t *value;

        for (char *c = copy; (c = strchr(c, '\'')) != NULL;)
                *c = '"';
        value = json_loads(copy, 0, NULL);
        cr_assert_not_null(value, "%s", copy);
        free(copy);
        return value;
}

#endif
