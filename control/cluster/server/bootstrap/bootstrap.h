#ifndef LICTOR_BOOTSTRAP_H
#define LICTOR_BOOTSTRAP_H

/** Decides whether servers with empty logs may bootstrap a cluster, and which of them. Pure. */

#include "control/cluster/server/bootstrap/hello_codec.h"

enum bootstrap_verdict {
        BOOTSTRAP_WAIT, /* for more servers, or until all know the same founders */
        BOOTSTRAP_GO,   /* with the plan's founders */
        BOOTSTRAP_JOIN, /* there is a cluster already: its leader adds this server */
};

struct bootstrap_plan {
        enum bootstrap_verdict verdict;
        uint64_t digest; /* of the founders, to be announced; 0: too few servers */
        struct founder founders[FOUNDER_MAX]; /* in ascending order of their ids */
        unsigned founder_count;
        char conflict[512]; /* a line for the operator, "" when nothing is wrong */
};

/**
 * Decide for a server whose log is empty. None bootstraps before all founders have announced the
 * same digest.
 * @members  as discovery lists them, this server first.
 */
void bootstrap_plan_make(const struct server_member members[], size_t count,
                         struct bootstrap_plan *out);

/**
 * Whether a server may become a member of this cluster.
 * @reason   why not, for the operator.
 */
bool server_is_acceptable(const struct server_member members[], size_t count,
                          const struct server_info *stranger, char *reason, size_t reason_size);

/** A number that tells sets of founders apart; never 0. @founders in ascending order. */
uint64_t bootstrap_digest(const struct founder founders[], unsigned count);

#endif
