#ifndef LICTOR_JSON_LOCATE_H
#define LICTOR_JSON_LOCATE_H

/** The part of json_read() behind JSON_READ_LOCATE, and the only user of jansson's parser. Pure. */

#include <jansson.h>

#include "control/base/text/encoding.h"

/** Let jansson word and place the mistake in a text that json_read() has refused with @error. */
void json_locate(const struct encoded_text *text, size_t flags, json_error_t *error);

#endif
