#ifndef CONTROL_STATE_ACL_COMMAND_CHECK_H
#define CONTROL_STATE_ACL_COMMAND_CHECK_H

// The rights that commands need, whichever way they arrive.

#include <jansson.h>

#include "control/state/acl/identity.h"
#include "control/state/fsm/propose.h"

extern const struct error acl_needs_management;

/**
 * Prepare a command and check it against the rows that it names and those that it would replace.
 * Documents, settings, restores and the leader's housekeeping need full management.
 * A get-tree below which the identity may read nothing is narrowed to one hidden row.
 * @store   up to date with the leader.
 * @result  initialised; gets the refusal, for a transaction one for each operation.
 * returns  0, -EINVAL or -EACCES.
 */
int acl_check_command(const struct acl_identity *identity, const struct store *store,
                      struct command *command, struct fsm_result *result);

/** The right to write a query template, to be asked before its pattern is compiled. */
bool acl_check_template(const struct acl_identity *identity, const json_t *definition,
                        struct error *error);

/** propose_command() after that check. The rows of the result are not filtered. */
void acl_propose(const struct acl_identity *identity, const struct store *store,
                 struct log_proposer *proposer, struct command *command, propose_done_fn done,
                 void *arg);

/** Whether an endpoint builds such commands itself, after it has asked for a narrower right. */
static inline bool acl_is_checked_by_endpoint(const struct command *command)
{
        return command->type == COMMAND_DOCUMENTS || command->type == COMMAND_SETTING;
}

#endif
