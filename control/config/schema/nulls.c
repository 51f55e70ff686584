#include "control/config/internal.h"

// The value that Go's decoder reads a null in a list or map of this kind as; NULL: none.
static json_t *value_of_null(enum schema_kind kind)
{
        switch (kind) {
        case SCHEMA_STRINGS:
        case SCHEMA_MAP:
        case SCHEMA_TTL_MAP:
                return json_string("");
        case SCHEMA_INTS:
                return json_integer(0);
        case SCHEMA_LISTS_MAP:
                return json_array();
        default:
                return NULL;
        }
}

static void replace_in_list(json_t *list, const json_t *zero)
{
        for (size_t i = json_array_size(list); i > 0; i--) {
                if (!json_is_null(json_array_get(list, i - 1)))
                        continue;
                if (zero != NULL)
                        json_array_set_new(list, i - 1, json_copy((json_t *)(uintptr_t)zero));
                else
                        json_array_remove(list, i - 1);
        }
}

static void replace_in_map(json_t *map, enum schema_kind kind, const json_t *zero)
{
        const char *key;
        json_t *value;
        void *next;

        json_object_foreach_safe(map, next, key, value)
        {
                if (json_is_null(value) && zero != NULL)
                        json_object_set_new(map, key, json_copy((json_t *)(uintptr_t)zero));
                else if (kind == SCHEMA_LISTS_MAP)
                        schema_replace_nulls(value, SCHEMA_STRINGS);
        }
}

void schema_replace_nulls(json_t *value, enum schema_kind kind)
{
        json_t *zero = value_of_null(kind);

        if (json_is_array(value))
                replace_in_list(value, zero);
        else if (json_is_object(value))
                replace_in_map(value, kind, zero);
        json_decref(zero);
}
