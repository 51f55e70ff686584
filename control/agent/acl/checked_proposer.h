#ifndef LICTOR_AGENT_ACL_CHECKED_PROPOSER_H
#define LICTOR_AGENT_ACL_CHECKED_PROPOSER_H

// A server's log and catalog behind the ACL check, for the local state of any agent: its own and,
// through the relay, those of clients.

#include "control/agent/agent.h"
#include "control/state/fsm/propose.h"

/**
 * Propose an encoded command in the name of a token. Everything is borrowed until return.
 * returns  as log_proposer.propose.
 */
int checked_proposer_propose(const struct agent *agent, struct log_proposer *proposer,
                             const char *secret, const uint8_t *bytes, size_t len,
                             propose_done_fn done, void *arg);

struct checked_proposer {
        struct agent *agent;
        struct log_proposer proposer; // checks commands by their token
        struct local_catalog catalog; // filters by the token of read_node_as
};

/** Put the check before agent->proposer and agent->local_catalog. It needs no end. */
void checked_proposer_init(struct checked_proposer *log, struct agent *agent);

#endif
