#ifndef LICTOR_AGENT_ACL_RESOLVER_H
#define LICTOR_AGENT_ACL_RESOLVER_H

/**
 * Resolution of secrets to identities, and the agent's own tokens. A server looks into its store.
 * A client asks its servers, and a server of a secondary datacenter asks the primary for what is
 * not replicated; both cache the answers and follow acl.down_policy when nobody answers.
 *
 * Every agent has agent->acl_resolver, with ACLs off as well.
 *
 * context  the control thread.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "control/config/blocks/acl.h"
#include "control/state/acl/identity.h"

struct acl_identity;
struct agent;
struct acl_resolver;
struct acl_resolver_wait;

/** Make agent->acl_resolver, after the store. returns  0, or a negative errno and a line in @error.
 */
int acl_resolver_create(struct agent *agent, char *error, size_t error_size);
/** End waits with an error and make no more calls; before the relay ends. NULL is allowed. */
void acl_resolver_stop(struct acl_resolver *resolver);
/** Free agent->acl_resolver, after its users and before the store. NULL is allowed. */
void acl_resolver_destroy(struct acl_resolver *take_resolver);

/** Whether ACLs are enforced. */
bool acl_resolver_enabled(const struct acl_resolver *resolver);
/** Whether what no rule covers is allowed; true with ACLs off. */
bool acl_resolver_default_allows(const struct acl_resolver *resolver);

/**
 * Resolve a secret without waiting. With ACLs off every secret has all rights.
 * @secret   "": the anonymous token. The caller substitutes the default token.
 * @error    set with a result of NULL: a static one for status 403, or NULL when servers have to
 *           be asked by acl_resolve_later().
 * returns   borrowed until control returns to the loop; hold it to keep it longer.
 */
const struct acl_identity *acl_resolve(struct acl_resolver *resolver, const char *secret,
                                       const struct error **error);

/**
 * Exactly one of @identity and @error is NULL; both are borrowed until return. During the call
 * acl_resolve() gives the same result at once.
 */
typedef void (*acl_resolved_fn)(void *arg, const struct acl_identity *identity,
                                const struct error *error);

/**
 * Resolve a secret by asking servers.
 * @done     called exactly once unless the wait is cancelled, never before return.
 * returns   valid until then; NULL when too many secrets are being resolved (status 429).
 */
struct acl_resolver_wait *acl_resolve_later(struct acl_resolver *resolver, const char *secret,
                                            acl_resolved_fn done, void *arg);
/** Cancel a wait; its function is not called. */
void acl_resolver_cancel(struct acl_resolver_wait *take_wait);

/** On a server: the index of the last change that may have taken a right away; 0 if not known. */
uint64_t acl_resolver_change_index(const struct acl_resolver *resolver);
/**
 * On a client: a server has named such an index. Cached tokens that may not have that change yet
 * are resolved again before their next use.
 */
void acl_resolver_announce(struct acl_resolver *resolver, uint64_t index);

enum acl_standing {
        ACL_AS_AT_SERVERS,
        ACL_BY_DOWN_POLICY,
        ACL_ONLY_HERE, /* the recovery token, or any while the servers have ACLs off */
};

/** Whether servers would give a secret the identity that it has here. @identity  may be NULL. */
enum acl_standing acl_resolver_standing(const struct acl_resolver *resolver,
                                        const struct acl_identity *identity);

/** A secret of the agent, "" without one; borrowed until control returns to the loop. */
const char *acl_agent_token(const struct acl_resolver *resolver, enum own_token which);
/** Replace one. @done  called once, perhaps before return, when it has been saved; or with an
 * error. */
void acl_set_agent_token(struct acl_resolver *resolver, enum own_token which, const char *secret,
                         void (*done)(void *arg, const char *error), void *arg);
/** Take the tokens of a reloaded configuration, before the former is freed. */
void acl_resolver_reload(struct acl_resolver *resolver);
/** The tokens that were set by request, by name; borrowed. */
json_t *acl_resolver_given(const struct acl_resolver *resolver);
/** Take those of a predecessor, before any is used. @given  may be NULL. */
void acl_resolver_inherit(struct acl_resolver *resolver, json_t *given);

/* Notified when any secret may resolve differently: a token, role or policy has changed, a token
   has expired, or one of the agent's own has been replaced. Changes of one turn of the loop give
   one notice, in the next; acl_resolve() is up to date before it. */
struct acl_resolver_listener {
        void (*changed)(void *arg); /* may add and remove listeners */
        void *arg;
        LIST_ENTRY(acl_resolver_listener) entry;
};

/** Add a listener, which stays until it is removed. */
void acl_resolver_listen(struct acl_resolver *resolver, struct acl_resolver_listener *listener);
/** Remove a listener; does nothing for a zeroed or removed one. */
void acl_resolver_unlisten(struct acl_resolver_listener *listener);

/** A grant's rights in this datacenter. returns  a new reference. */
struct acl_identity *acl_resolver_compile(struct acl_resolver *resolver, const json_t *grant);

/** Begin or end the leader's periodic work. NULL is allowed. */
void acl_resolver_set_leading(struct acl_resolver *resolver, bool leading);
/** On the leader: whether the built-in policies and tokens exist, or are not its to create. */
bool acl_resolver_is_ready(const struct acl_resolver *resolver);

#endif
