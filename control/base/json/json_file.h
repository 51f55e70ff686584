#ifndef LICTOR_JSON_FILE_H
#define LICTOR_JSON_FILE_H

#include <jansson.h>

/**
 * Read a file that holds an object or an array, with json_read(). Blocks.
 * @out     a new reference; NULL on failure, and when the file holds no JSON.
 * @error   may be NULL; says where and why the file is no JSON.
 * returns  0, also for a file that is no JSON; or a negative errno of opening or reading.
 */
int json_file_read(const char *path, json_t **out, json_error_t *error);

#endif
