#ifndef LICTOR_AGENT_ACL_CALL_H
#define LICTOR_AGENT_ACL_CALL_H

/**
 * Calls of the methods ACL.* (state/acl/methods/request.h) on any agent. A call goes to the servers
 * that must answer it, has its token checked there, blocks if it asks to, and is repeated when its
 * change collides with another. HTTP, RPC, the cache and replication all go through here.
 *
 * context  the control thread.
 */

#include <jansson.h>

struct acl_call;
struct acl_method;
struct acl_resolver;

#define ACL_BUSY_TEXT "rate limit exceeded: too many ACL requests are under way"

/** Exactly one of @answer and @error is NULL; both are borrowed until return. */
typedef void (*acl_done_fn)(void *arg, json_t *answer, const char *error);

/**
 * Start a call.
 * @method     such as "ACL.Login".
 * @take_args  such as {"Datacenter", "Token", "Auth": {"AuthMethod", "BearerToken", "Meta"}}.
 * @done       called exactly once unless the call is cancelled, never before return.
 * returns     valid until then; NULL without memory, for an unknown method, or after the stop.
 */
struct acl_call *acl_call_start(struct acl_resolver *resolver, const char *method,
                                json_t *take_args, acl_done_fn done, void *arg);
/** Likewise, also for the servers' own methods. */
struct acl_call *acl_call_method(struct acl_resolver *resolver, const struct acl_method *method,
                                 json_t *take_args, acl_done_fn done, void *arg);
/** Cancel a call, whose change may still be applied. NULL is allowed. */
void acl_call_cancel(struct acl_call *take_call);

#endif
