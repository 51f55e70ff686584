#ifndef LICTOR_LB_HEALTH_BFD_SESSIONS_H
#define LICTOR_LB_HEALTH_BFD_SESSIONS_H

/**
 * Tells routers by the sessions of dataplane.bfd whether this agent can answer. All functions do
 * nothing, and return true or NULL, for an agent without sessions.
 *
 * context  the control thread.
 */

#include <stdbool.h>

struct agent;
struct bfd_speaker;

enum bfd_withdrawal {
        BFD_WITHDRAWAL_LEAVING,   /* the process is about to end */
        BFD_WITHDRAWAL_REOPENING, /* an upgrade is about to close a port */
};

/**
 * Hold all sessions Down from now on.
 * returns  whether the routers have moved their traffic; to be called until then, which takes at
 *          most drain_time and 5 s.
 */
bool bfd_sessions_withdraw(const struct agent *agent, enum bfd_withdrawal reason);

/**
 * Ask the routers to bear with the pause in which an upgrade passes the sessions on.
 * returns  whether all have confirmed it; may be called until then.
 */
bool bfd_sessions_stretch(const struct agent *agent);

/** An upgrade has failed: undo what these two did for it. */
void bfd_sessions_resume(const struct agent *agent);

/** For its figures. */
const struct bfd_speaker *bfd_sessions_speaker(const struct agent *agent);

#endif
