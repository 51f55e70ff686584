#ifndef LICTOR_METHODS_GRANT_H
#define LICTOR_METHODS_GRANT_H

/**
 * Grants, and the identities made of them. A grant is all that decides a token's rights, as JSON:
 * {"Token": token, "Roles": [its roles], "Policies": [those of both]}. Pure.
 */

#include "control/state/acl/methods/model.h"

/** A stored token's grant. returns  a new reference. */
json_t *acl_grant_of(struct acl_model *model, const struct acl_entry *token);
/** Likewise from an answer of ACL.TokenRead with "Expanded"; NULL if it has no token. */
json_t *acl_grant_of_expanded(const json_t *answer);

/** The IDs of the roles or policies that a grant links to, each once. returns  a new array. */
json_t *acl_grant_links(const json_t *grant, enum acl_kind kind);

/**
 * A grant's policies, followed by those that its identities and templates stand for. Each has a
 * member "Source" that says where it comes from. returns  a new array.
 */
json_t *acl_grant_policies(const json_t *grant);

/** Name a policy that matches but is for other datacenters. returns  a new string, or NULL. */
json_t *acl_grant_skipped(const json_t *grant, const char *datacenter, enum acl_resource resource,
                          const char *name);

/**
 * Explain a policy that cannot be parsed by Source, Reason and Remedy, as acl_explain() has them.
 * returns  a new object; NULL when all can be.
 */
json_t *acl_grant_fault(const json_t *grant, const char *datacenter);

/* Rules that cannot be parsed. Consul may have stored them. */
struct acl_fault {
        const char *source;
        struct error error;
};

/* Compiles grants. Those with equal rules share an authorizer. */
struct acl_compiler {
        const char *datacenter;
        enum acl_default fallback;
        uint8_t key[16]; /* random */
        /* Told once for each set of policies; may be NULL. @fault  borrowed until return. */
        void (*on_fault)(void *arg, const struct acl_fault *fault);
        void *arg;
        struct id_table shared;
};

/** Begin, with the other members set; end. */
void acl_compiler_init(struct acl_compiler *compiler);
void acl_compiler_fini(struct acl_compiler *compiler);

/** returns  a new reference. A grant whose rules cannot be parsed has no rights. */
struct acl_identity *acl_compile(struct acl_compiler *compiler, const json_t *grant);

/** A stored token's identity, compiled once; borrowed as its entry. */
const struct acl_identity *acl_identity_of(struct acl_compiler *compiler, struct acl_model *model,
                                           struct acl_entry *token);

#endif
