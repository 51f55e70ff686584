#ifndef CONTROL_STATE_ACL_RESOLVER_H
#define CONTROL_STATE_ACL_RESOLVER_H

// The interface through which enforcement turns secrets into identities.

#include <sys/queue.h>

#include "control/state/acl/identity.h"

// The agent's own tokens.
enum acl_own_token {
        ACL_OWN_DEFAULT,      // for requests without a token
        ACL_OWN_AGENT,        // or else the default token
        ACL_OWN_DNS,          // or else the default token
        ACL_OWN_REGISTRATION, // config_file_service_registration, or else the default token
};

/** Exactly one of @identity and @error is NULL. Both are borrowed until return. */
typedef void (*acl_resolved_fn)(void *arg, const struct acl_identity *identity, const char *error);

struct acl_listener {
        void (*changed)(void *arg); // may remove its own listener, and no other
        void *arg;
        LIST_ENTRY(acl_listener) entry;
};

struct acl_resolver {
        /**
         * Resolve a secret; "" is the anonymous token. The secret is borrowed until return.
         * @done  called exactly once: before return when the answer is at hand, and at the latest
         *        when the resolver stops.
         */
        void (*resolve)(struct acl_resolver *resolver, const char *secret, acl_resolved_fn done,
                        void *arg);
        /** One of the agent's own secrets, or ""; borrowed until the loop's next turn. */
        const char *(*own_secret)(const struct acl_resolver *resolver, enum acl_own_token which);
        bool key_list_policy; // acl.enable_key_list_policy
        LIST_HEAD(, acl_listener) listeners;
};

/**
 * Tell the listeners that a secret may now resolve differently: a token, policy or role has changed
 * or expired, or one of the agent's own tokens was replaced. Not while a command is being applied.
 */
static inline void acl_resolver_notify(const struct acl_resolver *resolver)
{
        struct acl_listener *next;

        for (struct acl_listener *l = LIST_FIRST(&resolver->listeners); l != NULL; l = next) {
                next = LIST_NEXT(l, entry);
                l->changed(l->arg);
        }
}

/** resolver->own_secret(), or "" with ACLs off, when @resolver is NULL. */
static inline const char *acl_own_secret(const struct acl_resolver *resolver,
                                         enum acl_own_token which)
{
        return resolver != NULL ? resolver->own_secret(resolver, which) : "";
}

#endif
