#include "control/cluster/subscribe/settings_codec.h"

#include <assert.h>

#include "control/base/json/json_read.h"
#include "control/base/protobuf/pb_json.h"

// No message of the catalog has a higher one.
#define NUMBER_MAX 63u

static enum pb_json_kind kind_of(const struct schema_field *field)
{
        switch (field->type) {
        case SCHEMA_TEXT:
                if (!(field->flags & SCHEMA_MAP))
                        return field->flags & SCHEMA_LIST ? PB_JSON_TEXTS : PB_JSON_TEXT;
                return field->flags & SCHEMA_LIST ? PB_JSON_HEADERS : PB_JSON_TEXT_MAP;
        case SCHEMA_BOOL:
                return PB_JSON_BOOL;
        case SCHEMA_DURATION:
                return PB_JSON_DURATION;
        case SCHEMA_ANY:
                return PB_JSON_STRUCT;
        default:
                return PB_JSON_INT;
        }
}

// The schemas bound the depth. Plain fields come first, then messages, each by their numbers.
static void put_fields(struct byte_buffer *b, const struct schema_field *schema,
                       const json_t *object)
{
        const struct schema_field *numbered[NUMBER_MAX + 1] = {NULL};
        uint32_t last = 0;

        for (const struct schema_field *f = schema; object != NULL && f->name != NULL; f++) {
                assert(f->number <= NUMBER_MAX);
                numbered[f->number] = f;
                last = f->number > last ? f->number : last;
        }
        for (uint32_t n = 1; n <= last; n++) {
                if (numbered[n] != NULL && numbered[n]->type != SCHEMA_OBJECT) {
                        const struct pb_json_field one[] = {
                            {.name = numbered[n]->name, .kind = kind_of(numbered[n]), .number = n},
                            {0}};

                        pb_json_put(b, one, object, true);
                }
        }
        for (uint32_t n = 1; n <= last; n++) {
                const struct schema_field *f = numbered[n];
                const json_t *value, *item;

                if (f == NULL || f->type != SCHEMA_OBJECT)
                        continue;
                value = json_object_get(object, f->name);
                for (size_t i = 0; i < (f->flags & SCHEMA_LIST ? json_array_size(value) : 1); i++) {
                        item = f->flags & SCHEMA_LIST ? json_array_get(value, i) : value;
                        if (json_is_object(item)) {
                                size_t begun = pb_begin(b, n);

                                put_fields(b, f->fields, item);
                                pb_end(b, begun);
                        }
                }
        }
}

void settings_put(struct byte_buffer *b, const struct schema_field *schema, const char *json)
{
        json_t *object = json_read_text(json);

        put_fields(b, schema, object);
        json_decref(object);
}
