#ifndef LICTOR_RECORDS_RECORD_JSON_H
#define LICTOR_RECORDS_RECORD_JSON_H

/**
 * Reads members of records from JSON that a schema has checked; NULL gives an empty one. Texts stay
 * the JSON's, arrays are in the arena. Pure.
 */

#include <jansson.h>

#include "control/base/bytes/arena.h"
#include "control/state/records/record_tables.h"

/** Read a list of texts. */
struct text_list record_list(const json_t *list, struct arena *arena);

/** Read a map, sorted by key as records need it. */
struct text_map record_map(const json_t *map, struct arena *arena);
struct service_address_map record_addresses(const json_t *map, struct arena *arena);

/** An integer, limited to the 32 bits that records have. */
int32_t record_int(const json_t *object, const char *name);

/** JSON as text, "" for NULL. returns  NULL for invalid UTF-8. */
const char *record_json(const json_t *value, struct arena *arena);

/**
 * Read an object into the value that a table describes. Members that it lacks keep their values,
 * and so does a check's Definition, which is stored in another form. returns  0, or -EINVAL for
 * JSON that is no UTF-8.
 */
int record_read(const struct record_table *table, const json_t *object, struct arena *arena,
                void *value);

#endif
