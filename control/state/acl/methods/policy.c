// Changes of policies and roles, and deletions.

#include <stdio.h>

#include "control/base/bytes/ascii.h"
#include "control/state/acl/methods/request_internal.h"
#include "control/state/acl/methods/templates.h"

#define POLICY_NAME_MAX 128

// NULL for the ID of another policy.
static const char *builtin_name(const char *id)
{
        if (strcmp(id, ACL_MANAGEMENT_ID) == 0)
                return "global-management";
        return strcmp(id, ACL_READ_ONLY_ID) == 0 ? "builtin/global-read-only" : NULL;
}

static const char *policy_name_fault(const char *name)
{
        char plain[POLICY_NAME_MAX + 1], *slash;

        if (snprintf(plain, sizeof(plain), "%s", name) > POLICY_NAME_MAX)
                return "Length must be greater than 0 and less than 128";
        if (*name == '/' || strncmp(name, "builtin/", strlen("builtin/")) == 0)
                return "Names cannot be prefixed with '/' or 'builtin/'";
        slash = strchr(plain, '/');
        if (slash != NULL)
                *slash = '-';
        return acl_is_plain_name(plain, POLICY_NAME_MAX)
                   ? NULL
                   : "Only alphanumeric characters, a single '/', '-' and '_' are allowed";
}

// Checks the ID of the policy or role in the answer, or gives it one, and that its name is free.
static enum acl_outcome claim_name(struct acl_request *r, enum acl_kind kind)
{
        const struct acl_kind_info *info = &acl_kinds[kind];
        const char *id = json_text(r->answer, "ID"), *name = json_text(r->answer, "Name");
        const struct acl_entry *old = acl_model_get(r->model, kind, id);
        const struct acl_entry *namesake = acl_model_find(r->model, kind, name);

        if (*id != '\0' && !uuid_is_valid(id))
                return acl_fail(r, "%s ID invalid UUID", info->one);
        if (*id != '\0' && old == NULL)
                return acl_fail(r, "cannot find %s %s", info->noun, id);
        if (namesake != NULL && namesake != old)
                return acl_fail(r, "Invalid %s: A %s with %s \"%s\" already exists", info->one,
                                old == NULL ? info->one : info->noun, old == NULL ? "Name" : "name",
                                name);
        if (namesake == NULL)
                acl_guard_kind(r, kind);
        if (old == NULL)
                acl_set_text(r->answer, "ID", r->fresh_ids[0]);
        return ACL_DONE;
}

static enum acl_outcome check_builtin(struct acl_request *r, const json_t *policy)
{
        const char *id = json_text(policy, "ID"), *name = builtin_name(id);
        bool same_rules;
        json_t *old;

        if (name == NULL)
                return ACL_DONE;
        if (json_object_get(policy, "Datacenters") != NULL)
                return acl_fail(r, "Changing the Datacenters of the %s policy is not permitted",
                                name);
        old = acl_show(r->model, acl_model_get(r->model, ACL_POLICIES, id));
        same_rules = strcmp(json_text(old, "Rules"), json_text(policy, "Rules")) == 0;
        json_decref(old);
        return same_rules
                   ? ACL_DONE
                   : acl_fail(r, "Changing the Rules for the builtin %s policy is not permitted",
                              name);
}

enum acl_outcome acl_set_policy(struct acl_request *r)
{
        const json_t *policy = acl_take_object(r, "Policy");
        const char *name = json_text(policy, "Name"), *text = json_text(policy, "Rules");
        const char *fault = policy_name_fault(name);
        struct acl_rules rules = {0};
        int ret;

        if (policy == NULL)
                return ACL_FAILED;
        if (*name == '\0')
                return acl_fail(r, "Invalid Policy: no Name is set");
        if (fault != NULL)
                return acl_fail(r, "Invalid Policy: invalid Name. %s", fault);
        if (claim_name(r, ACL_POLICIES) != ACL_DONE || check_builtin(r, policy) != ACL_DONE)
                return ACL_FAILED;
        ret = acl_rules_parse(&rules, text, strlen(text), "", &r->error);
        acl_rules_fini(&rules);
        return ret == 0 ? acl_store_answer(r, ACL_POLICIES) : ACL_FAILED;
}

enum acl_outcome acl_set_role(struct acl_request *r)
{
        const json_t *role = acl_take_object(r, "Role");
        const char *name = json_text(role, "Name");

        if (role == NULL)
                return ACL_FAILED;
        if (*name == '\0')
                return acl_fail(r, "Invalid Role: no Name is set");
        if (!acl_is_plain_name(name, 256))
                return acl_fail(r, "Invalid Role: invalid Name. Only alphanumeric characters, '-' "
                                   "and '_' are allowed");
        if (claim_name(r, ACL_ROLES) != ACL_DONE || acl_normalize_links(r, ACL_ROLES) != ACL_DONE)
                return ACL_FAILED;
        return acl_store_answer(r, ACL_ROLES);
}

// Deletes a batch of an auth method's binding rules or tokens. returns  whether it had any.
static bool remove_dependents(struct acl_request *r, enum acl_kind kind, const char *method)
{
        const struct acl_entry *entry;
        struct store_iter it;
        size_t count = 0;

        store_documents(r->store, acl_kinds[kind].document, &it);
        while (count < ACL_BATCH_MAX && (entry = acl_next(r, kind, &it)) != NULL) {
                bool is_replica = kind == ACL_TOKENS && !entry->is_local && !r->in_primary;

                if (!is_replica && text_equal_fold(entry->method, method)) {
                        acl_remove(r, entry);
                        count++;
                }
        }
        return count > 0;
}

enum acl_outcome acl_delete(struct acl_request *r)
{
        enum acl_kind kind = r->method->kind;
        const char *id = json_text(r->args, acl_kinds[kind].id_arg);
        const struct acl_entry *entry = acl_model_get(r->model, kind, id);

        if (acl_check_lookup(r, id) != ACL_DONE)
                return ACL_FAILED;
        if (entry == NULL)
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND,
                                   "%s does not exist: " ERROR_ACL_NOT_FOUND_TEXT,
                                   acl_kinds[kind].noun);
        if (kind == ACL_POLICIES && builtin_name(id) != NULL)
                return acl_fail(r, "Delete operation not permitted on the builtin %s policy",
                                builtin_name(id));
        if (kind == ACL_AUTH_METHODS) {
                // The rules go first: without them no login adds a token.
                if (remove_dependents(r, ACL_BINDING_RULES, id) ||
                    remove_dependents(r, ACL_TOKENS, id))
                        return ACL_PARTLY_DONE;
                acl_guard_kind(r, ACL_BINDING_RULES);
        }
        acl_remove(r, entry);
        return acl_answer(r, kind <= ACL_ROLES ? json_string(entry->key) : json_true());
}
