#ifndef CONTROL_CLI_SETUP_SETUP_H
#define CONTROL_CLI_SETUP_SETUP_H

/** `lictor cluster`: certificates, keys, tokens and settings for each host of a cluster. */

#include "control/cli/cli.h"

/** As the commands of cli.h. */
int command_cluster_add(int argc, char *const argv[]);
int command_cluster_create(int argc, char *const argv[]);

extern const struct flag_set cluster_add_flag_set, cluster_create_flag_set;

#endif
