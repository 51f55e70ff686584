// Help with keys that the schema lacks: where they stand, and what was probably meant.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/schema_walk.h"
#include "control/base/text/nearest.h"
#include "control/config/hcl/hcl.h"
#include "control/config/internal.h"

// Each costs a scan of the file.
#define HINTS_MAX 20
// Blocks within blocks that are searched for a misplaced key; some schemas contain themselves.
#define SEARCH_DEPTH_MAX 3

struct search {
        struct nearest nearest;
        char path[SCHEMA_PATH_MAX];
};

// Offers the keys of a block and of @depth levels below. @prefix  its path with a dot, or "".
static void search_block(struct search *search, const struct schema_field *fields,
                         const char *prefix, unsigned depth)
{
        char name[SCHEMA_NAME_SIZE], inner[SCHEMA_PATH_MAX];

        for (const struct schema_field *field = fields; field->name != NULL; field++) {
                if (!(field->flags & SCHEMA_NOT_IN_FILES) &&
                    nearest_offer(&search->nearest, schema_snake_case(field->name, name)))
                        snprintf(search->path, sizeof(search->path), "%.300s%s", prefix, name);
        }
        for (const struct schema_field *field = fields; depth > 0 && field->name != NULL; field++) {
                if (field->fields == NULL || (field->flags & (SCHEMA_NOT_IN_FILES | SCHEMA_MAP)))
                        continue;
                snprintf(inner, sizeof(inner), "%.300s%s.", prefix,
                         schema_snake_case(field->name, name));
                search_block(search, field->fields, inner, depth - 1);
        }
}

void mistyped_note(json_t *mistyped, const struct schema_field *block, const char *path,
                   const char *key)
{
        const char *last = strrchr(key, '.') != NULL ? strrchr(key, '.') + 1 : key;
        struct search here = {.nearest = {.typed = key, .length = strlen(key)}};
        struct search anywhere = {.nearest = {.typed = last, .length = strlen(last)}};
        char advice[SCHEMA_PATH_MAX + 64] = "";

        if (mistyped == NULL || json_array_size(mistyped) == HINTS_MAX)
                return;
        search_block(&here, block, "", 0);
        search_block(&anywhere, config_schema, "", SEARCH_DEPTH_MAX);
        if (last != key)
                snprintf(advice, sizeof(advice), "; write a { b = 1 } for a.b = 1");
        else if (*here.path != '\0' &&
                 (here.nearest.distance <= 2 || anywhere.nearest.distance > 0))
                snprintf(advice, sizeof(advice), "; did you mean %s?", here.path);
        else if (*anywhere.path != '\0' && anywhere.nearest.distance <= 1)
                snprintf(advice, sizeof(advice), "; did you mean %s%s?", anywhere.path,
                         strchr(anywhere.path, '.') == NULL ? ", outside of any block" : "");
        json_array_append_new(mistyped,
                              json_pack("[oo]", json_string_nocheck(path), json_string(advice)));
}

static const char *text_at(const json_t *mistyped, size_t at, size_t member)
{
        return json_string_value(json_array_get(json_array_get(mistyped, at), member));
}

// "services[0].x" and "services[1].x" are the first and the second "services.x" of a text.
static bool differ_in_positions_only(const char *a, const char *b)
{
        for (; *a == *b && *a != '\0'; a++, b++) {
                if (*a == '[') {
                        a += strspn(a + 1, "0123456789");
                        b += strspn(b + 1, "0123456789");
                }
        }
        return *a == *b;
}

void mistyped_print(const json_t *mistyped, const char *name, const char *text, FILE *out)
{
        for (size_t i = 0; i < json_array_size(mistyped); i++) {
                const char *path = text_at(mistyped, i, 0);
                size_t earlier = 0;
                unsigned line;

                for (size_t k = 0; k < i; k++)
                        earlier += differ_in_positions_only(path, text_at(mistyped, k, 0));
                line = text != NULL ? hcl_locate(text, strlen(text), path, earlier) : 0;
                fprintf(out, "%s* %s", i > 0 ? "\n" : "", name);
                if (line > 0)
                        fprintf(out, ":%u", line);
                fprintf(out, ": unknown key %s%s", path, text_at(mistyped, i, 1));
        }
}
