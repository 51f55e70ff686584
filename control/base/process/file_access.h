#ifndef LICTOR_PROCESS_FILE_ACCESS_H
#define LICTOR_PROCESS_FILE_ACCESS_H

/**
 * Whether this process may use its files. A folder restored by root, or an agent started by another
 * user than before, must be named before anything is taken for missing.
 */

#include <stddef.h>

/**
 * See that a file, or a folder with all that is in it, can be read. Files that are replaced need
 * not be writable.
 * @path    missing: that is no failure.
 * @error   on failure one line that names the first one that cannot, and its owner.
 * returns  0 or a negative errno.
 */
int file_access_check(const char *path, char *error, size_t error_size);

/** Say that a path cannot be used, why, and whose it is. returns  error_code. */
int file_access_explain(const char *path, int error_code, char *error, size_t error_size);

#endif
