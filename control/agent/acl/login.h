#ifndef LICTOR_AGENT_ACL_LOGIN_H
#define LICTOR_AGENT_ACL_LOGIN_H

/**
 * Verification of bearer tokens by auth methods (state/acl/auth_methods/auth_type.h): signatures
 * are checked in libuv's pool, requests are made on the loop, and key sets are cached.
 *
 * context  the control thread.
 */

#include <jansson.h>

struct error;
struct login;
struct acl_resolver;

/** Exactly one of @fields and @error is NULL; both are borrowed until return. */
typedef void (*login_done_fn)(void *arg, const struct error *error, json_t *fields);

/**
 * Verify a bearer token; this works with ACLs off, too.
 * @method  {"Name", "Type", "Config"}; copied, as is @bearer.
 * @bearer  NULL: only check that the method's source of keys works.
 * @done    called exactly once, never before return, unless the login is cancelled, which it must
 *          be before the resolver stops.
 * returns  NULL when too many are under way.
 */
struct login *login_start(struct acl_resolver *resolver, const json_t *method, const char *bearer,
                          login_done_fn done, void *arg);
/** NULL is allowed. */
void login_cancel(struct login *take_login);

#endif
