#ifndef CONTROL_CLI_CONNECT_CONNECT_H
#define CONTROL_CLI_CONNECT_CONNECT_H

/** The commands of `lictor connect`, as those of cli.h. */

#include "control/cli/cli.h"

/** returns  the exit status. */
int command_connect_get_config(int argc, char *const argv[]);
int command_connect_set_config(int argc, char *const argv[]);
int command_connect_proxy(int argc, char *const argv[]);

extern const struct flag_set connect_get_config_flag_set, connect_set_config_flag_set,
    connect_proxy_flag_set;

#endif
