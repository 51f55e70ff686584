#ifndef LICTOR_JSON_KEY_H
#define LICTOR_JSON_KEY_H

/** Keys quoted at compile time, for the records that answers repeat most. */

#include <string.h>

#include "control/base/json/json_writer.h"

/** As json_writer_key(), for a literal that needs no escapes. returns  @w, for the value. */
#define JSON_KEY(w, key) json_key_quoted(w, key, "\"" key "\":", sizeof(key) + 2)

static inline struct json_writer *json_key_quoted(struct json_writer *w, const char *key,
                                                  const char *quoted, size_t len)
{
        // Room for a comma and the NUL, too.
        if (w->pretty || w->capacity - w->len < len + 2) {
                json_writer_key(w, key);
        } else {
                const size_t comma_len = w->has_items[w->depth - 1];
                char *to = w->data + w->len;

                w->has_items[w->depth - 1] = w->after_key = true;
                w->len += comma_len + len;
                *to = ',';
                memcpy(to + comma_len, quoted, len + 1);
        }
        return w;
}

#endif
