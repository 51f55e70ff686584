#ifndef LICTOR_AUTOPILOT_JSON_H
#define LICTOR_AUTOPILOT_JSON_H

/** Autopilot's settings in JSON, as operators write them and as the log keeps them. */

#include "control/base/json/json_schema.h"
#include "control/base/json/json_writer.h"
#include "control/cluster/server/autopilot/autopilot.h"

/**
 * Read settings; missing ones have their defaults, as with Consul.
 * @error   a sentence on failure.
 * returns  0 or -EINVAL.
 */
int autopilot_config_parse(const char *text, size_t len, struct autopilot_config *out,
                           char error[SCHEMA_ERROR_MAX]);

/** Write settings as an object's members; the caller begins and ends the object. */
void autopilot_config_write(const struct autopilot_config *config, struct json_writer *w);

/** Make the text of settings that the log keeps. returns  to be freed; NULL without memory. */
char *autopilot_config_text(const struct autopilot_config *config);

struct byte_buffer;

/** Append settings as Consul's RPC and archives have them. */
void autopilot_config_pack(const struct autopilot_config *config, uint64_t create_index,
                           uint64_t modify_index, struct byte_buffer *b);

#endif
