#ifndef LICTOR_CLI_SNAPSHOT_FILE_H
#define LICTOR_CLI_SNAPSHOT_FILE_H

/* Shared by the snapshot commands only. */

#include "control/cli/common/input.h"

/** The one file among the arguments. returns 0 or, having told what is wrong, the exit status. */
int snapshot_file_argument(int argc, char *const argv[], int rest, const char **path);

/** Read it; @out is freed in any case. returns likewise. */
int snapshot_file_read(const char *path, struct input *out);

struct client_options;

/**
 * A path with the parts of -append-filename before its extension.
 * @parts   "version", "dc" or both, separated by a comma.
 * returns  from malloc; NULL after a failure.
 */
char *snapshot_file_name(const struct client_options *options, const char *path, const char *parts);

#endif
