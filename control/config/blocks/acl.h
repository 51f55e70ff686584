#ifndef LICTOR_BLOCKS_ACL_H
#define LICTOR_BLOCKS_ACL_H

/** The block `acl`, with the older keys that stand for its members. */

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CONFIG_INITIAL_TOKEN "initial_management"

enum own_token {
        OWN_TOKEN_DEFAULT,      /* for requests without one */
        OWN_TOKEN_AGENT,        /* node, coordinates, deregistrations; else the default token */
        OWN_TOKEN_RECOVERY,     /* resolved by the agent itself */
        OWN_TOKEN_REPLICATION,  /* a secondary datacenter's at the primary */
        OWN_TOKEN_REGISTRATION, /* services and checks of the configuration; else the default */
        OWN_TOKEN_DNS,          /* else the default token */
        OWN_TOKEN_COUNT,
};

enum acl_down_policy { ACL_DOWN_ALLOW, ACL_DOWN_DENY, ACL_DOWN_EXTEND_CACHE, ACL_DOWN_ASYNC_CACHE };

struct config_acl {
        bool enabled, default_allows, key_list_policy, persists_tokens, replicates_tokens;
        enum acl_down_policy down_policy;
        uint64_t token_ttl_ms, policy_ttl_ms, role_ttl_ms;
        json_t *tokens; /* secrets by their present names in acl.tokens; reloaded */
};

/** A token's name in acl.tokens. */
const char *config_token_name(enum own_token which);
/** A token by its present or a former name; OWN_TOKEN_COUNT for an unknown one. */
enum own_token config_token_parse(const char *name);
/** Such as "extend-cache". */
const char *config_down_policy_name(enum acl_down_policy policy);

struct config;

/** Refuse unknown policies. Consul does so at the start, not in `validate`. returns  0 or -EINVAL.
 */
int config_acl_check(const struct config *config, char *error, size_t error_size);

#endif
