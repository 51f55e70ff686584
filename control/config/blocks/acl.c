#include <errno.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/uuid.h"
#include "control/base/text/service_rules.h"
#include "control/config/blocks/acl.h"
#include "control/config/internal.h"
#include "lictor/bytes.h"

#define TTL_DEFAULT_NS INT64_C(30000000000)

static const struct token_names {
        const char *name, *former; // in acl.tokens
        const char *top_level;
} token_names[] = {
    [OWN_TOKEN_DEFAULT] = {"default", NULL, "acl_token"},
    [OWN_TOKEN_AGENT] = {"agent", NULL, "acl_agent_token"},
    [OWN_TOKEN_RECOVERY] = {"agent_recovery", "agent_master", "acl_agent_master_token"},
    [OWN_TOKEN_REPLICATION] = {"replication", NULL, "acl_replication_token"},
    [OWN_TOKEN_REGISTRATION] = {"config_file_service_registration", NULL, NULL},
    [OWN_TOKEN_DNS] = {"dns", NULL, NULL},
    [OWN_TOKEN_COUNT] = {CONFIG_INITIAL_TOKEN, "master", "acl_master_token"},
};

static const char *const down_policies[] = {"allow", "deny", "extend-cache", "async-cache"};

const char *config_token_name(enum own_token which)
{
        return token_names[which].name;
}

static bool is(const char *known, const char *name)
{
        return known != NULL && strcmp(known, name) == 0;
}

enum own_token config_token_parse(const char *name)
{
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                const struct token_names *names = &token_names[which];

                if (is(names->name, name) || is(names->former, name) || is(names->top_level, name))
                        return which;
        }
        return OWN_TOKEN_COUNT;
}

const char *config_down_policy_name(enum acl_down_policy policy)
{
        return down_policies[policy];
}

static const char *default_policy(const json_t *merged)
{
        return setting_string(merged, "acl.default_policy",
                              setting_string(merged, "acl_default_policy", "allow"));
}

static const char *down_policy(const json_t *merged)
{
        return setting_string(merged, "acl.down_policy",
                              setting_string(merged, "acl_down_policy", "extend-cache"));
}

int config_acl_check(const struct config *config, char *error, size_t error_size)
{
        const char *policy = default_policy(config->merged), *down = down_policy(config->merged);

        if (!config->acl.enabled)
                return 0;
        if (!is("allow", policy) && !is("deny", policy))
                return error_set(error, error_size, "Unsupported default ACL policy: %s", policy);
        if (!is(down_policies[config->acl.down_policy], down))
                return error_set(error, error_size, "Unsupported down ACL policy: %s", down);
        return 0;
}

static uint64_t ttl_ms(const json_t *merged, const char *path, int64_t fallback_ns)
{
        int64_t ns = setting_duration_ns(merged, path, fallback_ns);

        return ns > 0 ? (uint64_t)ns / 1000000 : 0;
}

// Secrets that begin with zeros are kept for built-in tokens.
static bool is_secret(const json_t *secret)
{
        return uuid_is_valid(json_string_value(secret)) &&
               strncmp(json_string_value(secret), "00000000-0000-", 14) != 0;
}

// A token that the leader could not create would keep it from creating the others.
static int check_initial_tokens(struct build *build)
{
        const json_t *dns = setting_get(build->merged, "acl.initial_tokens.dns");
        json_t *nodes = json_object_get(setting_get(build->merged, "acl.initial_tokens"), "nodes");
        const char *node;
        json_t *secret;

        if (dns != NULL && !is_secret(dns))
                return lines_add(&build->errors, "acl.initial_tokens.dns must be a random UUID");
        json_object_foreach(nodes, node, secret)
        {
                if (!acl_is_identity_name(node) || !is_secret(secret))
                        return lines_add(&build->errors,
                                         "acl.initial_tokens.nodes must map names of lower-case "
                                         "letters, digits, - and _ to random UUIDs");
        }
        return 0;
}

int build_acl(struct build *build)
{
        const json_t *merged = build->merged, *given = setting_get(merged, "acl.tokens");
        struct config_acl *acl = &build->config->acl;

        *acl = (struct config_acl){
            .enabled = setting_bool(merged, "acl.enabled",
                                    *setting_string(merged, "acl_datacenter", "") != '\0'),
            .default_allows = is("allow", default_policy(merged)),
            .key_list_policy =
                setting_bool(merged, "acl.enable_key_list_policy",
                             setting_bool(merged, "acl_enable_key_list_policy", false)),
            .persists_tokens = setting_bool(merged, "acl.enable_token_persistence", false),
            .replicates_tokens =
                setting_get(merged, "acl_replication_token") != NULL ||
                setting_bool(merged, "acl.enable_token_replication",
                             setting_bool(merged, "enable_acl_replication", false)),
            .down_policy = ACL_DOWN_DENY,
            .token_ttl_ms = ttl_ms(merged, "acl.token_ttl",
                                   setting_duration_ns(merged, "acl_ttl", TTL_DEFAULT_NS)),
            .policy_ttl_ms = ttl_ms(merged, "acl.policy_ttl", TTL_DEFAULT_NS),
            .role_ttl_ms = ttl_ms(merged, "acl.role_ttl", TTL_DEFAULT_NS),
            .tokens = json_object(),
        };
        for (enum acl_down_policy policy = 0; policy < ARRAY_LEN(down_policies); policy++) {
                if (is(down_policies[policy], down_policy(merged)))
                        acl->down_policy = policy;
        }
        for (size_t i = 0; i < ARRAY_LEN(token_names); i++) {
                json_t *secret = json_object_get(given, token_names[i].name);

                if (secret == NULL)
                        secret = json_object_get(given, token_names[i].former);
                if (secret == NULL)
                        secret = json_object_get(merged, token_names[i].top_level);
                if (secret != NULL && json_object_set(acl->tokens, token_names[i].name, secret) < 0)
                        return -ENOMEM;
        }
        return check_initial_tokens(build);
}
