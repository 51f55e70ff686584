#ifndef LICTOR_CLI_CAPTURE_COMMANDS_H
#define LICTOR_CLI_CAPTURE_COMMANDS_H

/** The commands that look at an agent's DNS traffic. */

#include "control/cli/cli.h"

/** Arguments begin behind the command's name. returns  the exit status. */
int command_capture(int argc, char *const argv[]);
int command_top(int argc, char *const argv[]);

extern const struct flag_set capture_flag_set, top_flag_set;

#endif
