#ifndef CONTROL_CLI_ACL_ACL_H
#define CONTROL_CLI_ACL_ACL_H

/** The commands `acl`, `login` and `logout`. */

#include "control/cli/commands.h"

extern const struct command acl_token_commands[], acl_policy_commands[], acl_role_commands[],
    acl_binding_rule_commands[], acl_auth_method_commands[], acl_templated_policy_commands[];

/** As the commands of cli.h. */
int command_acl_bootstrap(int argc, char *const argv[]);
int command_acl_set_agent_token(int argc, char *const argv[]);
int command_login(int argc, char *const argv[]);
int command_logout(int argc, char *const argv[]);

extern const struct flag_set acl_bootstrap_flag_set, acl_set_agent_token_flag_set, login_flag_set,
    logout_flag_set;

#endif
