#ifndef LICTOR_DIAGNOSE_COMMANDS_H
#define LICTOR_DIAGNOSE_COMMANDS_H

#include "control/cli/cli.h"

/** As the commands of cli.h. */
int command_doctor(int argc, char *const argv[]);
int command_why(int argc, char *const argv[]);

extern const struct flag_set doctor_flag_set, why_flag_set;

#endif
