#ifndef LICTOR_CONFIG_ENTRIES_COMMANDS_H
#define LICTOR_CONFIG_ENTRIES_COMMANDS_H

/** `lictor config` and `lictor intention`. */

#include "control/cli/cli.h"

/** As the commands of cli.h. */
int command_config_delete(int argc, char *const argv[]);
int command_config_list(int argc, char *const argv[]);
int command_config_read(int argc, char *const argv[]);
int command_config_write(int argc, char *const argv[]);
int command_intention_check(int argc, char *const argv[]);
int command_intention_create(int argc, char *const argv[]);
int command_intention_delete(int argc, char *const argv[]);
int command_intention_get(int argc, char *const argv[]);
int command_intention_list(int argc, char *const argv[]);
int command_intention_match(int argc, char *const argv[]);

/* Their flags. */
extern const struct flag_set config_delete_flag_set, config_list_flag_set, config_read_flag_set,
    config_write_flag_set, intention_check_flag_set, intention_create_flag_set,
    intention_delete_flag_set, intention_get_flag_set, intention_list_flag_set,
    intention_match_flag_set;

#endif
