#ifndef LICTOR_REQUESTS_SESSION_RULES_H
#define LICTOR_REQUESTS_SESSION_RULES_H

/** Rules for new sessions, of the HTTP API and of RPC. Pure. */

#include "control/state/records/records.h"

#define SESSION_ERROR_MAX 256

/**
 * Check a session's behavior and its time.
 * @ttl_min_ns  the shortest TTL allowed; a TTL of 0 means none.
 * @error       on failure what is wrong, in Consul's words.
 * returns      0 or -EINVAL.
 */
int session_rules_check(const struct catalog_session *session, int64_t ttl_min_ns,
                        char error[SESSION_ERROR_MAX]);

#endif
