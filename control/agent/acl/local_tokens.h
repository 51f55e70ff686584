#ifndef LICTOR_AGENT_ACL_LOCAL_TOKENS_H
#define LICTOR_AGENT_ACL_LOCAL_TOKENS_H

/**
 * A local token does not leave its datacenter: what a server passes on to another is anonymous
 * there. On clients, and with ACLs off, nothing is changed.
 */

#include "control/base/msgpack/pack.h"

struct acl_resolver;

/** The secret to send to another datacenter: @secret, or "". NULL is allowed for both. */
const char *acl_remote_secret(const struct acl_resolver *resolver, const char *secret);

/** Likewise the arguments of a call. @copy  empty; may hold the result, and is the caller's to
 * free. */
struct pack_slice acl_remote_args(const struct acl_resolver *resolver, struct pack_slice args,
                                  struct byte_buffer *copy);

#endif
