#ifndef LICTOR_AGENT_ACL_RESOLVER_H
#define LICTOR_AGENT_ACL_RESOLVER_H

/**
 * Resolution of secrets to identities, and the agent's own tokens. A server looks into its store.
 * A client asks its servers, and a server of a secondary datacenter asks the primary for what is
 * not replicated; both cache the answers and follow acl.down_policy when nobody answers.
 *
 * Every agent has agent->tokens, with ACLs off as well.
 *
 * context  the control thread.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "control/config/blocks/acl.h"

struct acl_identity;
struct agent;
struct tokens;
struct tokens_wait;

#define TOKENS_NOT_FOUND_TEXT "ACL not found"
#define TOKENS_ROOT_TEXT      "Cannot resolve root ACL"

/** Make agent->tokens, after the store. returns  0, or a negative errno and a line in @error. */
int tokens_create(struct agent *agent, char *error, size_t error_size);
/** End waits with an error and make no more calls; before the relay ends. NULL is allowed. */
void tokens_stop(struct tokens *tokens);
/** Free agent->tokens, after its users and before the store. NULL is allowed. */
void tokens_destroy(struct tokens *take_tokens);

/** Whether ACLs are enforced. */
bool tokens_enabled(const struct tokens *tokens);
/** Whether what no rule covers is allowed; true with ACLs off. */
bool tokens_default_allows(const struct tokens *tokens);

/**
 * Resolve a secret without waiting. With ACLs off every secret has all rights.
 * @secret   "": the anonymous token. The caller substitutes the default token.
 * @error    set with a result of NULL: a static text for status 403, or NULL when servers have to
 *           be asked by tokens_resolve_later().
 * returns   borrowed until control returns to the loop; hold it to keep it longer.
 */
const struct acl_identity *tokens_resolve(struct tokens *tokens, const char *secret,
                                          const char **error);

/**
 * Exactly one of @identity and @error is NULL; both are borrowed until return. During the call
 * tokens_resolve() gives the same result at once.
 */
typedef void (*tokens_resolved_fn)(void *arg, const struct acl_identity *identity,
                                   const char *error);

/**
 * Resolve a secret by asking servers.
 * @done     called exactly once unless the wait is cancelled, never before return.
 * returns   valid until then; NULL when too many secrets are being resolved (status 429).
 */
struct tokens_wait *tokens_resolve_later(struct tokens *tokens, const char *secret,
                                         tokens_resolved_fn done, void *arg);
/** Cancel a wait; its function is not called. */
void tokens_cancel(struct tokens_wait *take_wait);

/** A secret of the agent, "" without one; borrowed until control returns to the loop. */
const char *tokens_own(const struct tokens *tokens, enum own_token which);
/** Replace one. @done  called once, perhaps before return, when it has been saved; or with an
 * error. */
void tokens_set_own(struct tokens *tokens, enum own_token which, const char *secret,
                    void (*done)(void *arg, const char *error), void *arg);
/** Take the tokens of a reloaded configuration, before the former is freed. */
void tokens_reload(struct tokens *tokens);
/** The tokens that were set by request, by name; borrowed. */
json_t *tokens_given(const struct tokens *tokens);
/** Take those of a predecessor, before any is used. @given  may be NULL. */
void tokens_inherit(struct tokens *tokens, json_t *given);

/* Notified when any secret may resolve differently: a token, role or policy has changed, a token
   has expired, or one of the agent's own has been replaced. Changes of one turn of the loop give
   one notice, in the next; tokens_resolve() is up to date before it. */
struct tokens_listener {
        void (*changed)(void *arg); /* may add and remove listeners */
        void *arg;
        LIST_ENTRY(tokens_listener) entry;
};

/** Add a listener, which stays until it is removed. */
void tokens_listen(struct tokens *tokens, struct tokens_listener *listener);
/** Remove a listener; does nothing for a zeroed or removed one. */
void tokens_unlisten(struct tokens_listener *listener);

/** A grant's rights in this datacenter. returns  a new reference. */
struct acl_identity *tokens_compile(struct tokens *tokens, const json_t *grant);

/** Begin or end the leader's duties. NULL is allowed. */
void tokens_set_leading(struct tokens *tokens, bool leading);
/** On the leader: whether the built-in policies and tokens exist, or are not its to create. */
bool tokens_are_ready(const struct tokens *tokens);

#endif
