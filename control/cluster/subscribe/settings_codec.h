#ifndef CONTROL_CLUSTER_SUBSCRIBE_SETTINGS_CODEC_H
#define CONTROL_CLUSTER_SUBSCRIBE_SETTINGS_CODEC_H

/** Encode JSON of the catalog as protobuf: a proxy's settings, and a check's definition. Pure. */

#include "control/base/bytes/byte_buffer.h"
#include "control/base/catalog_fields/catalog_schema.h"

/**
 * Append the fields of a message. Members without a number in the schema are left out.
 * @json  may be "".
 */
void settings_put(struct byte_buffer *b, const struct schema_field *schema, const char *json);

#endif
