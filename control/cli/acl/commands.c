// The flags and the help of each command.

#include "control/cli/acl/acl_internal.h"

// clang-format off
#define TEXT(name, help)     {name, FLAG_STRING, "<value>", help, acl_run_set_flag, NULL}
#define BOOL(name, help)     {name, FLAG_BOOL, "", help, acl_run_set_flag, NULL}
#define DURATION(name, help) {name, FLAG_DURATION, "<duration>", help, acl_run_set_flag, NULL}
#define PAIR(name, help)     {name, FLAG_PAIR, "<key=value>", help, acl_run_set_flag, NULL}
#define ENTRY(name, about, id) {name, about, command_##id, &id##_flag_set, NULL}

// Defines command_ID() and ID_flag_set.
// NOLINTBEGIN(bugprone-macro-parentheses)
#define DEFINE(linkage, id, kind, action, usage, about, ...)                                       \
        static const struct flag id##_flags[] = {__VA_ARGS__};                                     \
        linkage const struct flag_set id##_flag_set =                                              \
            {"Usage: lictor " usage, "  " about, id##_flags, ARRAY_LEN(id##_flags)};               \
        linkage int command_##id(int argc, char *const argv[])                                     \
        {                                                                                          \
                return acl_run_command(&id##_flag_set, kind, acl_run_##action, argc, argv);        \
        }
// NOLINTEND(bugprone-macro-parentheses)
#define COMMAND(id, kind, action, words, about, ...)                                               \
        DEFINE(static, id, kind, action, "acl " words " [options]", about, __VA_ARGS__,            \
               CLIENT_FLAGS)

#define FORMAT      TEXT("format", "Output format: pretty (the default) or json.")
#define OUTPUT      FORMAT, BOOL("meta", "Show the hash and the Raft indexes, too.")
#define ID          TEXT("id", "The ID, or a unique prefix of it.")
#define NAME        TEXT("name", "The name.")
#define DESCRIPTION TEXT("description", "A description.")
#define NO_MERGE    BOOL("no-merge", "Replace the object instead of changing what is given.")
#define VAR         TEXT("var", "name:VALUE; the n-th is for the n-th templated policy.")
#define ACCESSOR                                                                                   \
        TEXT("accessor-id", "The accessor ID, a unique prefix of it, or \"anonymous\"."),          \
        TEXT("id", "Deprecated: use -accessor-id.")
#define LINKS(prefix)                                                                              \
        TEXT(prefix "policy-id", "A policy's ID, or a prefix of it. May be repeated."),            \
        TEXT(prefix "policy-name", "A policy's name. May be repeated."),                           \
        TEXT(prefix "service-identity", "SERVICE or SERVICE:DC1,DC2. May be repeated."),           \
        TEXT(prefix "node-identity", "NODE:DATACENTER. May be repeated."), TEMPLATED(prefix)
#define TEMPLATED(prefix)                                                                          \
        TEXT(prefix "templated-policy", "TEMPLATE or TEMPLATE:DC1,DC2. May be repeated."),         \
        TEXT(prefix "templated-policy-file", "A file of templated policies, in HCL or JSON.")
#define ROLES(prefix)                                                                              \
        TEXT(prefix "role-id", "A role's ID, or a prefix of it. May be repeated."),                \
        TEXT(prefix "role-name", "A role's name. May be repeated.")
#define POLICY                                                                                     \
        NAME, DESCRIPTION, TEXT("rules", "The rules; @FILE reads a file, - standard input."),      \
        TEXT("valid-datacenter", "A datacenter where it applies. May be repeated. Default: all.")
#define RULE                                                                                       \
        DESCRIPTION, TEXT("selector", "A filter expression over the login's fields."),             \
        TEXT("bind-type", "service (the default), node, role or templated-policy."),               \
        TEXT("bind-name", "The name to bind to; may hold ${variables}."),                          \
        PAIR("bind-vars", "name=VALUE for a templated policy; may hold ${variables}.")
#define METHOD                                                                                     \
        NAME, DESCRIPTION, TEXT("display-name", "The name in user interfaces."),                   \
        DURATION("max-token-ttl", "How long its tokens are valid."),                               \
        TEXT("token-locality", "Of its tokens: local (the default) or global."),                   \
        TEXT("config", "The configuration in JSON; @FILE reads a file, - standard input."),        \
        TEXT("kubernetes-host", "The address of the API server."),                                 \
        TEXT("kubernetes-ca-cert", "The CA of the API server in PEM, or @FILE."),                  \
        TEXT("kubernetes-service-account-jwt", "A token that may create TokenReviews, or @FILE.")

COMMAND(token_clone, ACL_TOKENS, clone, "token clone", "Creates a token with another's rights.",
        ACCESSOR, DESCRIPTION, FORMAT)
COMMAND(token_create, ACL_TOKENS, create, "token create",
        "Creates a token.\n\n      $ lictor acl token create -service-identity web",
        TEXT("accessor", "The accessor ID, a UUID. Default: a random one."),
        TEXT("secret", "The secret ID, a UUID. Default: a random one."), DESCRIPTION,
        BOOL("local", "Valid in this datacenter only."),
        DURATION("expires-ttl", "How long it is valid."), LINKS(""), ROLES(""), VAR, OUTPUT)
COMMAND(token_delete, ACL_TOKENS, delete, "token delete", "Deletes a token.", ACCESSOR)
COMMAND(token_list, ACL_TOKENS, list, "token list", "Lists all tokens.", OUTPUT)
COMMAND(token_read, ACL_TOKENS, read, "token read", "Shows a token.", ACCESSOR,
        BOOL("self", "The token that this command uses."),
        BOOL("expanded", "With the rules of its policies, roles and identities."), OUTPUT)
COMMAND(token_update, ACL_TOKENS, update, "token update",
        "Changes a token. A plain flag replaces its list, and an -append- flag adds to it.\n"
        "  Service and node identities are dropped unless they are given, appended or merged.",
        ACCESSOR, DESCRIPTION, LINKS(""), ROLES(""), LINKS("append-"), ROLES("append-"),
        TEMPLATED("replace-"), VAR,
        BOOL("merge-policies", "Deprecated: use -append-policy-name or -append-policy-id."),
        BOOL("merge-roles", "Deprecated: use -append-role-name or -append-role-id."),
        BOOL("merge-service-identities", "Keep the service identities."),
        BOOL("merge-node-identities", "Keep the node identities."), OUTPUT)

COMMAND(policy_create, ACL_POLICIES, create, "policy create",
        "Creates a policy.\n\n      $ lictor acl policy create -name web -rules @web.hcl",
        POLICY, OUTPUT)
COMMAND(policy_delete, ACL_POLICIES, delete, "policy delete", "Deletes a policy.", ID, NAME)
COMMAND(policy_list, ACL_POLICIES, list, "policy list", "Lists all policies.", OUTPUT)
COMMAND(policy_read, ACL_POLICIES, read, "policy read", "Shows a policy.", ID, NAME, OUTPUT)
COMMAND(policy_update, ACL_POLICIES, update, "policy update", "Changes a policy.",
        ID, POLICY, NO_MERGE, OUTPUT)

COMMAND(role_create, ACL_ROLES, create, "role create", "Creates a role.",
        NAME, DESCRIPTION, LINKS(""), VAR, OUTPUT)
COMMAND(role_delete, ACL_ROLES, delete, "role delete", "Deletes a role.", ID, NAME)
COMMAND(role_list, ACL_ROLES, list, "role list", "Lists all roles.", OUTPUT)
COMMAND(role_read, ACL_ROLES, read, "role read", "Shows a role.", ID, NAME, OUTPUT)
COMMAND(role_update, ACL_ROLES, update, "role update", "Changes a role, and adds to its lists.",
        ID, NAME, DESCRIPTION, LINKS(""), TEMPLATED("append-"), TEMPLATED("replace-"), VAR,
        NO_MERGE, OUTPUT)

COMMAND(rule_create, ACL_BINDING_RULES, create, "binding-rule create", "Creates a binding rule.",
        TEXT("method", "The auth method that it belongs to."), RULE, OUTPUT)
COMMAND(rule_delete, ACL_BINDING_RULES, delete, "binding-rule delete", "Deletes a binding rule.",
        ID)
COMMAND(rule_list, ACL_BINDING_RULES, list, "binding-rule list", "Lists binding rules.",
        TEXT("method", "Those of this auth method only."), OUTPUT)
COMMAND(rule_read, ACL_BINDING_RULES, read, "binding-rule read", "Shows a binding rule.",
        ID, OUTPUT)
COMMAND(rule_update, ACL_BINDING_RULES, update, "binding-rule update", "Changes a binding rule.",
        ID, RULE, NO_MERGE, OUTPUT)

COMMAND(method_create, ACL_AUTH_METHODS, create, "auth-method create", "Creates an auth method.",
        TEXT("type", "jwt, kubernetes or aws-iam."), METHOD, OUTPUT)
COMMAND(method_delete, ACL_AUTH_METHODS, delete, "auth-method delete",
        "Deletes an auth method with its binding rules and tokens.", NAME)
COMMAND(method_list, ACL_AUTH_METHODS, list, "auth-method list", "Lists all auth methods.", OUTPUT)
COMMAND(method_read, ACL_AUTH_METHODS, read, "auth-method read", "Shows an auth method.",
        NAME, OUTPUT)
COMMAND(method_update, ACL_AUTH_METHODS, update, "auth-method update", "Changes an auth method.",
        METHOD, NO_MERGE, OUTPUT)

COMMAND(template_list, ACL_POLICIES, list_templates, "templated-policy list",
        "Lists the templated policies.", FORMAT)
COMMAND(template_preview, ACL_POLICIES, preview, "templated-policy preview",
        "Shows the policy that a template gives.", NAME, VAR,
        TEXT("file", "A file with one templated policy, in HCL or JSON."), FORMAT)
COMMAND(template_read, ACL_POLICIES, read_template, "templated-policy read",
        "Shows a templated policy.", NAME, FORMAT, BOOL("meta", "With its schema and rules."))

DEFINE(, acl_bootstrap, ACL_TOKENS, bootstrap, "acl bootstrap [options] [FILE | -]",
       "Creates the first management token, with a random secret or the one in FILE. To do it\n"
       "  again, write the reset index of the refusal to acl-bootstrap-reset in the leader's\n"
       "  data directory.", FORMAT, CLIENT_FLAGS)
DEFINE(, acl_set_agent_token, ACL_TOKENS, set_agent_token,
       "acl set-agent-token [options] TYPE TOKEN",
       "Sets one of the agent's tokens: default, agent, recovery, replication, dns or\n"
       "  config_file_service_registration. TOKEN may be @FILE, or - for standard input.",
       CLIENT_FLAGS)
DEFINE(, login, ACL_TOKENS, login, "login [options]",
       "Exchanges a bearer token for an ACL token by an auth method.",
       TEXT("method", "The auth method's name."),
       TEXT("type", "The auth method's type; not needed."),
       TEXT("bearer-token-file", "The file with the bearer token."),
       TEXT("token-sink-file", "The file that gets the new secret."),
       PAIR("meta", "Goes into the token's description. May be repeated."),
       BOOL("aws-auto-bearer-token", "Make the bearer token of AWS credentials."),
       BOOL("aws-include-entity", "For a method with EnableIAMEntityDetails."),
       TEXT("aws-sts-endpoint", "The URL of AWS STS."),
       TEXT("aws-region", "The AWS region. Or AWS_REGION."),
       TEXT("aws-server-id-header-value", "The method's ServerIDHeaderValue."),
       TEXT("aws-access-key-id", "Or AWS_ACCESS_KEY_ID."),
       TEXT("aws-secret-access-key", "Or AWS_SECRET_ACCESS_KEY."),
       TEXT("aws-session-token", "Or AWS_SESSION_TOKEN."), CLIENT_FLAGS)
DEFINE(, logout, ACL_TOKENS, logout, "logout [options]",
       "Deletes the token that this command uses, which a login has created.", CLIENT_FLAGS)

#define ENTRIES(id, one, many)                                                                     \
        ENTRY("create", "Create an ACL " one, id##_create),                                        \
        ENTRY("delete", "Delete an ACL " one, id##_delete),                                        \
        ENTRY("list", "List ACL " many, id##_list),                                                \
        ENTRY("read", "Read an ACL " one, id##_read),                                              \
        ENTRY("update", "Update an ACL " one, id##_update), {0}

const struct command acl_token_commands[] = {
    ENTRY("clone", "Clone an ACL token", token_clone), ENTRIES(token, "token", "tokens")};
const struct command acl_policy_commands[] = {ENTRIES(policy, "policy", "policies")};
const struct command acl_role_commands[] = {ENTRIES(role, "role", "roles")};
const struct command acl_binding_rule_commands[] = {ENTRIES(rule, "binding rule", "binding rules")};
const struct command acl_auth_method_commands[] = {ENTRIES(method, "auth method", "auth methods")};
const struct command acl_templated_policy_commands[] = {
    ENTRY("list", "List templated policies", template_list),
    ENTRY("preview", "Show the policy that a template gives", template_preview),
    ENTRY("read", "Read a templated policy", template_read), {0}};
// clang-format on
