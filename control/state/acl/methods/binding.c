// Auth methods, their binding rules, and the tokens that those give at a login.

#include <errno.h>
#include <stdlib.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/base/filter/filter.h"
#include "control/base/text/duration.h"
#include "control/state/acl/auth_methods/auth_type.h"
#include "control/state/acl/methods/request_internal.h"
#include "control/state/acl/methods/templates.h"

#define TTL_MIN_NS INT64_C(60000000000)

static enum acl_outcome check_token_settings(struct acl_request *r, json_t *method)
{
        const char *locality = json_text(method, "TokenLocality");
        int64_t ttl_ns = json_schema_int(method, "MaxTokenTTL");
        bool is_global = strcmp(locality, "global") == 0;
        char ttl[DURATION_TEXT_MAX];

        duration_format(ttl_ns, ttl);
        if (ttl_ns != 0 && ttl_ns < TTL_MIN_NS)
                return acl_fail(r, "MaxTokenTTL %s cannot be less than 1m0s", ttl);
        if (is_global && !r->in_primary)
                return acl_fail(r, "Invalid Auth Method: TokenLocality 'global' can only be used "
                                   "in the primary datacenter");
        if (!is_global && *locality != '\0' && strcmp(locality, "local") != 0)
                return acl_fail(
                    r, "Invalid Auth Method: TokenLocality should be one of 'local' or 'global'");
        acl_set_text(method, "MaxTokenTTL", ttl_ns != 0 ? ttl : "");
        return ACL_DONE;
}

// Gives an update the member that cannot change. returns  false if it has another value.
static bool inherit(struct acl_request *r, const struct acl_entry *old, const char *member)
{
        json_t *stored = acl_show(r->model, old);
        const char *given = json_text(r->answer, member);
        bool agrees =
            old == NULL || *given == '\0' || strcmp(given, json_text(stored, member)) == 0;

        if (old != NULL)
                acl_set_text(r->answer, member, json_text(stored, member));
        json_decref(stored);
        return agrees;
}

enum acl_outcome acl_set_auth_method(struct acl_request *r)
{
        json_t *method = acl_take_object(r, "AuthMethod");
        const char *name = json_text(method, "Name");
        struct error error;

        if (method == NULL)
                return ACL_FAILED;
        if (*name == '\0')
                return acl_fail(r, "Invalid Auth Method: no Name is set");
        if (!acl_is_plain_name(name, 128))
                return acl_fail(r, "Invalid Auth Method: invalid Name. Only alphanumeric "
                                   "characters, '-' and '_' are allowed");
        if (!inherit(r, acl_model_get(r->model, ACL_AUTH_METHODS, name), "Type"))
                return acl_fail(r, "the Type field of an Auth Method is immutable");
        if (auth_type_of(method) == NULL)
                return acl_fail(
                    r, "Invalid Auth Method: Type should be one of: [aws-iam jwt kubernetes]");
        if (check_token_settings(r, method) != ACL_DONE)
                return ACL_FAILED;
        if (!auth_method_check(method, &error))
                return acl_fail(r, "Invalid Auth Method: %s", error.text);
        return r->input != NULL ? acl_store_answer(r, ACL_AUTH_METHODS) : ACL_NEEDS_PROBE;
}

// What a rule binds to, with its variables replaced.
struct target {
        const char *type, *name, *variable;
};

static bool find_target(struct acl_request *r, const json_t *rule, const json_t *fields,
                        struct target *out, struct error *error)
{
        out->type = json_text(rule, "BindType");
        out->name = auth_interpolate(json_text(rule, "BindName"), fields, true, &r->arena, error);
        out->variable = auth_interpolate(json_text(json_object_get(rule, "BindVars"), "name"),
                                         fields, true, &r->arena, error);
        return out->name != NULL && out->variable != NULL;
}

static bool is_valid_target(const struct target *target)
{
        if (strcmp(target->type, "templated-policy") == 0)
                return acl_template_check(target->name, target->variable) == NULL;
        return strcmp(target->type, "role") == 0 ? acl_is_plain_name(target->name, 256)
                                                 : acl_is_identity_name(target->name);
}

static enum acl_outcome check_rule(struct acl_request *r, const json_t *rule, const json_t *method,
                                   const json_t *fields)
{
        const char *type = json_text(rule, "BindType");
        bool is_templated = strcmp(type, "templated-policy") == 0;
        struct error error;
        struct target target;

        if (auth_selects(method, json_text(rule, "Selector"), fields, &error) < 0)
                return acl_fail(r, "invalid Binding Rule: Selector is invalid: %s", error.text);
        if (*type == '\0')
                return acl_fail(r, "Invalid Binding Rule: no BindType is set");
        if (*json_text(rule, "BindName") == '\0')
                return acl_fail(r, "Invalid Binding Rule: no BindName is set");
        if (!is_templated && strcmp(type, "service") != 0 && strcmp(type, "node") != 0 &&
            strcmp(type, "role") != 0)
                return acl_fail(r, "Invalid Binding Rule: unknown BindType %s", GO_QUOTED(type));
        if (!is_templated && json_object_get(rule, "BindVars") != NULL)
                return acl_fail(r, "invalid Binding Rule: BindVars cannot be set when BindType is "
                                   "not templated-policy.");
        if (!find_target(r, rule, fields, &target, &error))
                return acl_fail(r, "Invalid Binding Rule: invalid BindName: %s", error.text);
        return is_valid_target(&target) ? ACL_DONE
                                        : acl_fail(r, "Invalid Binding Rule: invalid BindName");
}

enum acl_outcome acl_set_binding_rule(struct acl_request *r)
{
        json_t *rule = acl_take_object(r, "BindingRule"), *method, *fields;
        const char *id = json_text(rule, "ID"), *name;
        const struct acl_entry *old = acl_model_get(r->model, ACL_BINDING_RULES, id);
        enum acl_outcome outcome;

        if (rule == NULL)
                return ACL_FAILED;
        if (*id != '\0' && !uuid_is_valid(id))
                return acl_fail(r, "Binding Rule ID invalid UUID");
        if (*id != '\0' && old == NULL)
                return acl_fail(r, "cannot find binding rule %s", id);
        if (!inherit(r, old, "AuthMethod"))
                return acl_fail(r, "the AuthMethod field of an Binding Rule is immutable");
        name = json_text(rule, "AuthMethod");
        if (*name == '\0')
                return acl_fail(r, "Invalid Binding Rule: no AuthMethod is set");
        method = acl_show(r->model, acl_model_get(r->model, ACL_AUTH_METHODS, name));
        if (method == NULL)
                return acl_fail(r, "cannot find auth method with name %s", GO_QUOTED(name));
        acl_guard(r, ACL_AUTH_METHODS, name);
        if (old == NULL)
                acl_set_text(rule, "ID", r->fresh_ids[0]);
        fields = auth_complete_fields(method, NULL, "sample");
        outcome = check_rule(r, rule, method, fields);
        json_decref(fields);
        json_decref(method);
        return outcome == ACL_DONE ? acl_store_answer(r, ACL_BINDING_RULES) : outcome;
}

static void add_item(json_t *token, const char *list, json_t *take_item)
{
        if (json_object_get(token, list) == NULL)
                json_object_set_new(token, list, json_array());
        json_array_append_new(json_object_get(token, list), take_item);
}

// Adds what a rule gives to the token in the answer.
static enum acl_outcome bind_rule(struct acl_request *r, const json_t *rule,
                                  const json_t *variables, struct pattern_budget *budget)
{
        struct error error;
        struct target to;
        int holds = auth_selects_within(r->input_for, json_text(rule, "Selector"), r->input, budget,
                                        &error);

        // Skipping the rule could grant more than was meant: its role may hold a denial.
        if (holds == -E2BIG)
                return acl_fail_as(r, ERROR_ACL_DENIED,
                                   ERROR_ACL_DENIED_TEXT ": cannot evaluate a binding rule: %s",
                                   error.text);
        if (holds <= 0)
                return ACL_DONE;
        if (!find_target(r, rule, variables, &to, &error))
                return acl_fail(r, "cannot compute %s bind name for bind target: %s",
                                GO_QUOTED(to.type), error.text);
        if (!is_valid_target(&to))
                return acl_fail(r, "computed %s bind name for bind target is invalid: %s",
                                GO_QUOTED(to.type), GO_QUOTED(to.name));
        if (strcmp(to.type, "service") == 0)
                add_item(r->answer, "ServiceIdentities", json_pack("{ss}", "ServiceName", to.name));
        else if (strcmp(to.type, "node") == 0)
                add_item(r->answer, "NodeIdentities",
                         json_pack("{ssss}", "NodeName", to.name, "Datacenter", r->datacenter));
        else if (strcmp(to.type, "templated-policy") == 0)
                add_item(r->answer, "TemplatedPolicies",
                         json_pack("{sss{ss}}", "TemplateName", to.name, "TemplateVariables",
                                   "name", to.variable));
        else if (strcmp(to.type, "role") == 0 &&
                 acl_model_find(r->model, ACL_ROLES, to.name) != NULL)
                add_item(r->answer, "Roles", json_pack("{ss}", "Name", to.name));
        return ACL_DONE;
}

static enum acl_outcome bind_rules(struct acl_request *r, const json_t *method)
{
        json_t *variables = auth_complete_fields(method, r->input, "");
        struct pattern_budget budget = PATTERN_BUDGET(PATTERN_REQUEST_STEPS);
        enum acl_outcome outcome = acl_answer(r, json_object());
        const struct acl_entry *entry;
        struct store_iter it;

        acl_guard_kind(r, ACL_BINDING_RULES);
        store_documents(r->store, acl_kinds[ACL_BINDING_RULES].document, &it);
        while (outcome == ACL_DONE && (entry = acl_next(r, ACL_BINDING_RULES, &it)) != NULL) {
                if (text_equal_fold(entry->method, json_text(method, "Name"))) {
                        json_t *rule = acl_parse(entry->row);

                        outcome = bind_rule(r, rule, variables, &budget);
                        json_decref(rule);
                }
        }
        json_decref(variables);
        return outcome == ACL_DONE && json_object_size(r->answer) == 0
                   ? acl_fail_as(r, ERROR_ACL_DENIED, ERROR_ACL_DENIED_TEXT)
                   : outcome;
}

static json_t *describe_login(const json_t *meta)
{
        char *text =
            json_object_size(meta) > 0 ? json_dumps(meta, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
        json_t *description = json_sprintf("token created via login%s%s", text != NULL ? ": " : "",
                                           text != NULL ? text : "");

        free(text);
        return description;
}

enum acl_outcome acl_login(struct acl_request *r)
{
        const json_t *auth = json_object_get(r->args, "Auth"), *method = r->input_for;
        const char *name = json_text(auth, "AuthMethod");
        int64_t ttl_ns = 0;

        if (!json_is_object(auth))
                return acl_fail(r, "Invalid Login request: Missing auth parameters");
        if (*json_text(r->args, "Token") != '\0')
                return acl_fail(r, "do not provide a token when logging in");
        r->answer = acl_show(r->model, acl_model_get(r->model, ACL_AUTH_METHODS, name));
        if (r->answer == NULL)
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND,
                                   ERROR_ACL_NOT_FOUND_TEXT ": auth method %s not found",
                                   GO_QUOTED(name));
        // The method may have changed while the bearer token was being verified.
        if (r->input == NULL || !json_equal(r->answer, method))
                return ACL_NEEDS_FIELDS;
        if (bind_rules(r, method) != ACL_DONE)
                return ACL_FAILED;
        acl_guard(r, ACL_AUTH_METHODS, name);
        duration_parse(json_text(method, "MaxTokenTTL"), &ttl_ns);
        if (json_object_update_new(
                r->answer,
                json_pack("{sosbsssI}", "Description",
                          describe_login(json_object_get(auth, "Meta")), "Local",
                          strcmp(json_text(method, "TokenLocality"), "global") != 0, "AuthMethod",
                          json_text(method, "Name"), "ExpirationTTL", (json_int_t)ttl_ns)) < 0)
                return acl_fail(r, "out of memory");
        return acl_create_token(r);
}
