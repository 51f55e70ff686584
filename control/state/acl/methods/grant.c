#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/base/json/json_text.h"
#include "control/base/text/strconv.h"
#include "control/state/acl/methods/grant.h"
#include "control/state/acl/methods/templates.h"
#include "lictor/siphash.h"

// Beyond this the table starts anew; identities keep the authorizers that they use.
#define SHARED_MAX 1024

struct shared {
        struct id_node node;
        struct acl_authorizer *authorizer;
};

// The token for 0, then its roles, then NULL.
static const json_t *holder_at(const json_t *grant, size_t i)
{
        return i == 0 ? json_object_get(grant, "Token")
                      : json_array_get(json_object_get(grant, "Roles"), i - 1);
}

json_t *acl_grant_links(const json_t *grant, enum acl_kind kind)
{
        json_t *ids = json_array(), *seen = json_object();
        const json_t *holder, *link;
        size_t k;

        for (size_t i = 0; (holder = holder_at(grant, i)) != NULL; i++) {
                json_array_foreach(json_object_get(holder, acl_kinds[kind].many), k, link)
                {
                        const char *id = json_text(link, "ID");

                        if (json_object_get(seen, id) == NULL)
                                json_array_append_new(ids, json_string(id));
                        json_object_set_new(seen, id, json_true());
                }
        }
        json_decref(seen);
        return ids;
}

static void add_linked(struct acl_model *model, json_t *grant, enum acl_kind kind)
{
        json_t *ids = acl_grant_links(grant, kind), *values = json_array();
        const json_t *id;
        size_t i;

        json_array_foreach(ids, i, id)
        {
                json_array_append_new(
                    values, acl_show(model, acl_model_get(model, kind, json_string_value(id))));
        }
        json_object_set_new(grant, acl_kinds[kind].many, values);
        json_decref(ids);
}

json_t *acl_grant_of(struct acl_model *model, const struct acl_entry *token)
{
        json_t *grant = json_pack("{so}", "Token", acl_show(model, token));

        add_linked(model, grant, ACL_ROLES);
        add_linked(model, grant, ACL_POLICIES);
        return grant;
}

json_t *acl_grant_of_expanded(const json_t *answer)
{
        json_t *grant = json_pack("{sOsO?s[]}", "Token", json_object_get(answer, "Token"), "Roles",
                                  json_object_get(answer, "ExpandedRoles"), "Policies");
        json_t *ids = acl_grant_links(grant, ACL_POLICIES), *policy;
        size_t i;

        // The others are synthetic, and are made again with their sources.
        json_array_foreach(json_object_get(answer, "ExpandedPolicies"), i, policy)
        {
                if (acl_list_find(ids, NULL, json_text(policy, "ID")) != NULL)
                        json_array_append(json_object_get(grant, "Policies"), policy);
        }
        json_decref(ids);
        return grant;
}

static void add_policy(json_t *policies, json_t *take_policy, const char *what, const char *name,
                       const json_t *holder)
{
        const char *role = json_text(holder, "Name");

        json_object_set_new(take_policy, "Source",
                            *role != '\0'
                                ? json_sprintf("%s \"%s\" of role \"%s\"", what, name, role)
                                : json_sprintf("%s \"%s\"", what, name));
        json_array_append_new(policies, take_policy);
}

static void add_synthetic(json_t *policies, const json_t *holder)
{
        static const struct {
                const char *list, *name, *what, *template;
        } forms[] = {
            {"ServiceIdentities", "ServiceName", "service identity", "builtin/service"},
            {"NodeIdentities", "NodeName", "node identity", "builtin/node"},
            {"TemplatedPolicies", "TemplateName", "templated policy", NULL},
        };
        const json_t *item;
        size_t k;

        for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
                json_array_foreach(json_object_get(holder, forms[i].list), k, item)
                {
                        const char *name = json_text(item, forms[i].name);
                        json_t *only = json_object_get(item, "Datacenter");
                        json_t *policy =
                            forms[i].template != NULL
                                ? acl_template_policy(forms[i].template, name)
                                : acl_template_policy(name, acl_template_variable(item));

                        if (forms[i].template != NULL)
                                json_object_set_new(policy, "Description",
                                                    json_sprintf("synthetic policy for %s \"%s\"",
                                                                 forms[i].what, name));
                        json_object_set_new(
                            policy, "Datacenters",
                            only != NULL ? json_pack("[O]", only)
                                         : json_incref(json_object_get(item, "Datacenters")));
                        add_policy(policies, policy, forms[i].what, name, holder);
                }
        }
}

static const json_t *holder_of(const json_t *grant, const char *policy_id)
{
        const json_t *holder;

        for (size_t i = 0; (holder = holder_at(grant, i)) != NULL; i++) {
                if (acl_list_find(json_object_get(holder, "Policies"), "ID", policy_id) != NULL)
                        break;
        }
        return holder;
}

json_t *acl_grant_policies(const json_t *grant)
{
        json_t *policies = json_array(), *policy;
        const json_t *holder;
        size_t i;

        json_array_foreach(json_object_get(grant, "Policies"), i, policy)
        {
                add_policy(policies, json_copy(policy), "policy", json_text(policy, "Name"),
                           holder_of(grant, json_text(policy, "ID")));
        }
        for (i = 0; (holder = holder_at(grant, i)) != NULL; i++)
                add_synthetic(policies, holder);
        return policies;
}

void acl_compiler_init(struct acl_compiler *compiler)
{
        id_table_init(&compiler->shared);
}

void acl_compiler_fini(struct acl_compiler *compiler)
{
        for (size_t i = 0; i < compiler->shared.slot_count; i++) {
                for (struct id_node *node = compiler->shared.slots[i], *next; node != NULL;
                     node = next) {
                        next = node->next;
                        acl_authorizer_release(((struct shared *)node)->authorizer);
                        free(node);
                }
        }
        id_table_fini(&compiler->shared);
}

// returns  NULL for rules that cannot be parsed, and describes them in @fault.
static struct acl_authorizer *compile_policies(const json_t *policies, struct acl_fault *fault)
{
        struct acl_authorizer *authorizer = NULL;
        struct acl_rules rules = {0};
        int ret = policies != NULL ? 0 : -1;

        fault->source = NULL;
        for (size_t i = 0; ret == 0 && i < json_array_size(policies); i++) {
                const json_t *policy = json_array_get(policies, i);
                const char *text = json_text(policy, "Rules");

                ret = acl_rules_parse(&rules, text, strlen(text), json_text(policy, "Source"),
                                      &fault->error);
                if (ret < 0)
                        fault->source = json_text(policy, "Source");
        }
        if (ret == 0)
                authorizer = acl_authorizer_compile(&rules);
        acl_rules_fini(&rules);
        return authorizer;
}

static uint64_t chain_hash(const struct acl_compiler *compiler, uint64_t hash, const char *text)
{
        const uint64_t pair[] = {hash, lictor_siphash64(compiler->key, text, strlen(text))};

        return lictor_siphash64(compiler->key, pair, sizeof(pair));
}

static bool applies_in(const json_t *policy, const char *datacenter)
{
        const json_t *scope = json_object_get(policy, "Datacenters");

        return json_array_size(scope) == 0 || acl_list_find(scope, NULL, datacenter) != NULL;
}

// A grant's policies that apply in a datacenter, or those that do not. returns  a new array.
static json_t *policies_in(const json_t *grant, const char *datacenter, bool applying)
{
        json_t *policies = acl_grant_policies(grant);

        for (size_t i = json_array_size(policies); i-- > 0;) {
                if (applies_in(json_array_get(policies, i), datacenter) != applying)
                        json_array_remove(policies, i);
        }
        return policies;
}

json_t *acl_grant_fault(const json_t *grant, const char *datacenter)
{
        json_t *policies = policies_in(grant, datacenter, true), *verdict = NULL;
        struct acl_fault fault;

        acl_authorizer_release(compile_policies(policies, &fault));
        if (fault.source != NULL)
                verdict = json_pack(
                    "{ss so ss}", "Source", fault.source, "Reason",
                    json_sprintf(
                        "this policy cannot be parsed, so the token has no rights at all: %s",
                        GO_QUOTED(fault.error.text)),
                    "Remedy", "update the rules of this policy, or take it from the token");
        json_decref(policies);
        return verdict;
}

json_t *acl_grant_skipped(const json_t *grant, const char *datacenter, enum acl_resource resource,
                          const char *name)
{
        json_t *policies = policies_in(grant, datacenter, false), *text = NULL;
        struct acl_authorizer *authorizer;
        struct acl_identity *identity;
        const struct acl_rule *rule;
        struct acl_fault fault;

        authorizer = compile_policies(policies, &fault);
        identity = acl_identity_create("", authorizer, ACL_DEFAULT_DENY);
        rule = acl_deciding_rule(identity, resource, name);
        if (rule != NULL)
                text = json_sprintf("%s has a matching rule, but its datacenters do not include %s",
                                    rule->source, datacenter);
        acl_identity_release(identity);
        acl_authorizer_release(authorizer);
        json_decref(policies);
        return text;
}

struct acl_identity *acl_compile(struct acl_compiler *compiler, const json_t *grant)
{
        json_t *policies = policies_in(grant, compiler->datacenter, true);
        struct acl_fault fault;
        struct shared *shared;
        uint64_t hash = 0;

        for (size_t i = json_array_size(policies); i-- > 0;) {
                const json_t *policy = json_array_get(policies, i);

                hash = chain_hash(compiler, hash, json_text(policy, "Source"));
                hash = chain_hash(compiler, hash, json_text(policy, "Rules"));
        }
        shared = (struct shared *)id_table_find(&compiler->shared, hash);
        if (shared == NULL) {
                if (compiler->shared.count == SHARED_MAX) {
                        acl_compiler_fini(compiler);
                        acl_compiler_init(compiler);
                }
                shared = memory_get(sizeof(*shared));
                *shared = (struct shared){{.id = hash}, compile_policies(policies, &fault)};
                id_table_add(&compiler->shared, &shared->node);
                if (fault.source != NULL && compiler->on_fault != NULL)
                        compiler->on_fault(compiler->arg, &fault);
        }
        json_decref(policies);
        return acl_identity_create(json_text(holder_at(grant, 0), "AccessorID"), shared->authorizer,
                                   shared->authorizer != NULL && grant != NULL ? compiler->fallback
                                                                               : ACL_DEFAULT_DENY);
}

const struct acl_identity *acl_identity_of(struct acl_compiler *compiler, struct acl_model *model,
                                           struct acl_entry *token)
{
        uint64_t version = acl_model_rules_version(model);

        if (token->identity == NULL || token->identity_version != version) {
                json_t *grant = acl_grant_of(model, token);

                acl_identity_release(token->identity);
                token->identity = acl_compile(compiler, grant);
                token->identity_version = version;
                json_decref(grant);
        }
        return token->identity;
}
