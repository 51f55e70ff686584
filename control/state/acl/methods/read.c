// The methods that change nothing.

#include "control/base/bytes/ascii.h"
#include "control/state/acl/methods/grant.h"
#include "control/state/acl/methods/request_internal.h"

uint64_t acl_request_index(const struct acl_request *r)
{
        uint64_t index = r->method->run == acl_read_changes
                             ? acl_model_change_index(r->model)
                             : store_documents_index(r->store, acl_kinds[r->method->kind].document);

        return index > 0 ? index : 1;
}

bool acl_hides_secrets(const struct acl_request *r)
{
        return r->method->kind == ACL_TOKENS && !acl_allows(r->identity, ACL_ACL, ACL_WRITE, NULL);
}

static json_t *show(struct acl_request *r, const struct acl_entry *entry)
{
        json_t *value = acl_show(r->model, entry);

        if (acl_hides_secrets(r))
                acl_set_text(value, "SecretID", ACL_HIDDEN_SECRET);
        return value;
}

enum acl_outcome acl_check_lookup(struct acl_request *r, const char *id)
{
        enum acl_kind kind = r->method->kind;
        char text[80];
        const char *fault = kind != ACL_AUTH_METHODS ? uuid_lookup_fault(id, text) : NULL;

        return fault == NULL ? ACL_DONE
                             : acl_fail_as(r, ERROR_BAD_ID, "failed acl %s lookup: index error: %s",
                                           acl_kinds[kind].noun, fault);
}

static void expand(struct acl_request *r, const struct acl_entry *token)
{
        json_t *grant = acl_grant_of(r->model, token), *all = acl_grant_policies(grant);
        json_t *policies = json_array();
        const json_t *policy;
        size_t i;

        json_array_foreach(all, i, policy)
        {
                if (acl_list_find(policies, "ID", json_text(policy, "ID")) == NULL)
                        json_array_append_new(policies, acl_render(ACL_POLICIES, policy));
        }
        json_object_update_new(
            r->answer,
            json_pack("{sosOssssss}", "ExpandedPolicies", policies, "ExpandedRoles",
                      json_object_get(grant, "Roles"), "AgentACLDefaultPolicy", r->default_policy,
                      "AgentACLDownPolicy", r->down_policy, "ResolvedByAgent", r->node));
        json_decref(all);
        json_decref(grant);
}

static const struct acl_entry *wanted_token(const struct acl_request *r)
{
        const char *id = json_text(r->args, "TokenID");

        return acl_reads_by_secret(r->method, r->args) ? acl_model_find(r->model, ACL_TOKENS, id)
                                                       : acl_model_get(r->model, ACL_TOKENS, id);
}

bool acl_request_lacks_token(const struct acl_request *r)
{
        const struct acl_entry *token = wanted_token(r);

        return r->method->run == acl_read_token &&
               (token == NULL || acl_has_expired(token, acl_now_ms(r)));
}

enum acl_outcome acl_read_token(struct acl_request *r)
{
        const char *id = json_text(r->args, "TokenID");
        bool by_secret = acl_reads_by_secret(r->method, r->args);
        const struct acl_entry *token = wanted_token(r);

        if (!by_secret && acl_check_lookup(r, id) != ACL_DONE)
                return ACL_FAILED;
        // A leader with ACLs off does not create the anonymous token; the default policy applies.
        if (token == NULL && strcmp(id, ACL_ANONYMOUS_SECRET) == 0 &&
            json_schema_bool(r->args, "Grant"))
                return acl_answer(
                    r, json_pack("{s{ss}}", "Token", "AccessorID", ACL_ANONYMOUS_ACCESSOR));
        if (token == NULL)
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND,
                                   "token does not exist: " ERROR_ACL_NOT_FOUND_TEXT);
        if (acl_has_expired(token, acl_now_ms(r)))
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND,
                                   "token has expired: " ERROR_ACL_NOT_FOUND_TEXT);
        // "Grant" is Lictor's own argument, which saves the calls for roles and policies.
        if (by_secret && json_schema_bool(r->args, "Grant")) {
                r->answer = acl_grant_of(r->model, token);
                json_object_set_new(r->answer, "ChangeIndex",
                                    json_integer((json_int_t)acl_model_change_index(r->model)));
        } else {
                r->answer = json_pack("{sosb}", "Token",
                                      by_secret ? acl_show(r->model, token) : show(r, token),
                                      "Redacted", !by_secret && acl_hides_secrets(r));
        }
        acl_set_text(r->answer, "SourceDatacenter", r->datacenter);
        if (json_schema_bool(r->args, "Expanded"))
                expand(r, token);
        return ACL_DONE;
}

bool acl_reads_by_secret(const struct acl_method *method, const json_t *args)
{
        return method->run == acl_read_token &&
               strcmp(json_text(args, "TokenIDType"), "accessor") != 0;
}

enum acl_outcome acl_read(struct acl_request *r)
{
        enum acl_kind kind = r->method->kind;
        const char *id = json_text(r->args, acl_kinds[kind].id_arg);
        const char *name = json_text(r->args, kind == ACL_POLICIES ? "PolicyName" : "RoleName");
        const struct acl_entry *entry =
            *id != '\0' ? acl_model_get(r->model, kind, id) : acl_model_find(r->model, kind, name);

        if (*id != '\0' && acl_check_lookup(r, id) != ACL_DONE)
                return ACL_FAILED;
        return acl_answer(r, json_pack("{so?}", acl_kinds[kind].one, show(r, entry)));
}

static const struct acl_entry *entry_of(struct acl_request *r, const json_t *id)
{
        return json_is_string(id) ? acl_model_get(r->model, r->method->kind, json_string_value(id))
                                  : NULL;
}

// A token may read the roles and policies that it links to.
enum acl_outcome acl_read_linked(struct acl_request *r)
{
        const struct acl_kind_info *info = &acl_kinds[r->method->kind];
        const char *secret = json_text(r->args, "Token");
        const struct acl_entry *token =
            acl_model_find(r->model, ACL_TOKENS, *secret != '\0' ? secret : ACL_ANONYMOUS_SECRET);
        bool all_linked = true;
        const json_t *id;
        json_t *grant;
        size_t i;

        if (token == NULL || acl_has_expired(token, acl_now_ms(r)))
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND, ERROR_ACL_NOT_FOUND_TEXT);
        grant = acl_grant_of(r->model, token);
        json_array_foreach(json_object_get(r->args, info->ids_arg), i, id)
        {
                if (entry_of(r, id) != NULL && acl_list_find(json_object_get(grant, info->many),
                                                             "ID", json_string_value(id)) == NULL)
                        all_linked = false;
        }
        json_decref(grant);
        return all_linked ? acl_read_batch(r)
                          : acl_fail_as(r, ERROR_ACL_DENIED, ERROR_ACL_DENIED_TEXT);
}

enum acl_outcome acl_read_changes(struct acl_request *r)
{
        uint64_t since = (uint64_t)json_schema_int(r->args, "MinQueryIndex");

        return acl_answer(r, json_pack("{soss}", "Changes", acl_model_changes(r->model, since),
                                       "SourceDatacenter", r->datacenter));
}

enum acl_outcome acl_read_status(struct acl_request *r)
{
        return r->input != NULL ? acl_answer(r, json_deep_copy(r->input)) : ACL_NEEDS_STATUS;
}

static json_t *authorize_one(const struct acl_identity *identity, const json_t *question,
                             struct error *error)
{
        const char *name = json_text(question, "Resource"), *level = json_text(question, "Access");
        const char *segment = json_text(question, "Segment");
        enum acl_resource resource = acl_resource_parse(name);
        bool is_allowed;

        if (resource == ACL_RESOURCE_COUNT) {
                error_set(error->text, sizeof(error->text),
                          "Invalid ACL resource requested: \"%s\"", name);
                return NULL;
        }
        if (text_equal_fold(level, "read")) {
                is_allowed = acl_allows(identity, resource, ACL_READ, segment);
        } else if (text_equal_fold(level, "write")) {
                is_allowed = acl_allows(identity, resource, ACL_WRITE, segment);
        } else if (resource == ACL_KEY && text_equal_fold(level, "list")) {
                is_allowed = acl_allows(identity, resource, ACL_LIST, segment);
        } else if (resource == ACL_KEY && text_equal_fold(level, "write-prefix")) {
                is_allowed = acl_allows_all(identity, resource, ACL_WRITE, segment);
        } else {
                error_set(error->text, sizeof(error->text),
                          "Invalid access level for %s resource: %s", name, level);
                return NULL;
        }
        return json_pack("{ssss*sssb}", "Resource", name, "Segment",
                         *segment != '\0' ? segment : NULL, "Access", level, "Allow", is_allowed);
}

json_t *acl_authorize(const struct acl_identity *identity, const json_t *questions,
                      struct error *error)
{
        json_t *answers = json_array();
        const json_t *question;
        size_t i;

        error_set(error->text, sizeof(error->text), "out of memory");
        json_array_foreach(questions, i, question)
        {
                if (json_array_append_new(answers, authorize_one(identity, question, error)) < 0) {
                        json_decref(answers);
                        return NULL;
                }
        }
        return answers;
}

enum acl_outcome acl_read_rights(struct acl_request *r)
{
        r->answer = acl_authorize(r->identity, json_object_get(r->args, "Requests"), &r->error);
        return r->answer != NULL ? ACL_DONE : ACL_FAILED;
}
