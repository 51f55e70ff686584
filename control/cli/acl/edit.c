// From flags to the members of an object.

#include "control/base/json/json_read.h"
#include "control/base/text/duration.h"
#include "control/cli/acl/acl_internal.h"
#include "control/config/hcl/hcl.h"

static void set_texts(const struct acl_run *run, json_t *object)
{
        static const char *const members[][2] = {
            {"name", "Name"},
            {"description", "Description"},
            {"accessor", "AccessorID"},
            {"secret", "SecretID"},
            {"expires-ttl", "ExpirationTTL"},
            {"type", "Type"},
            {"display-name", "DisplayName"},
            {"max-token-ttl", "MaxTokenTTL"},
            {"token-locality", "TokenLocality"},
            {"method", "AuthMethod"},
            {"selector", "Selector"},
            {"bind-type", "BindType"},
            {"bind-name", "BindName"},
        };

        for (size_t i = 0; i < ARRAY_LEN(members); i++) {
                const char *flag = members[i][0], *value = run_flag(run, flag);
                bool may_clear = run->kind == ACL_POLICIES || strcmp(flag, "selector") == 0;
                int64_t ns;

                // As in Consul, only -no-merge removes a TTL.
                if (strcmp(flag, "max-token-ttl") == 0 && duration_parse(value, &ns) == 0 &&
                    ns == 0)
                        continue;
                if (*value != '\0' || (may_clear && run_values(run, flag) != NULL))
                        json_object_set_new(object, members[i][1], json_string(value));
        }
}

// --- Lists of tokens and roles. The servers drop duplicates.

// "NAME" or "NAME:DC,DC".
static json_t *parse_scoped(struct acl_run *run, const char *member, const char *text)
{
        const char *at = strchrnul(text, ':');
        json_t *item = run_keep(run, json_pack("{ss%}", member, text, (size_t)(at - text)));

        if (*at != '\0')
                json_object_set_new(item, "Datacenters", json_array());
        while (*at != '\0') {
                text = at + 1;
                at = strchrnul(text, ',');
                json_array_append_new(json_object_get(item, "Datacenters"),
                                      json_stringn(text, (size_t)(at - text)));
        }
        return item;
}

json_t *run_variables(struct acl_run *run, const char *flag, size_t i)
{
        const char *text = json_string_value(json_array_get(run_values(run, flag), i));

        if (text == NULL)
                return json_null();
        if (strncasecmp(text, "name:", 5) == 0 || strncasecmp(text, "name=", 5) == 0)
                return run_keep(run, json_pack("{ss}", "Name", text + 5));
        run_fail("Malformed -%s argument: \"%s\": the only variable is name", flag, text);
        return NULL;
}

// The @i-th of a block that may be repeated; NULL after the last.
static json_t *block_at(json_t *blocks, size_t i)
{
        if (json_is_array(blocks))
                return json_array_get(blocks, i);
        return i == 0 ? blocks : NULL;
}

// @block  template names to their variables, which the agent checks.
static bool add_templated(json_t *block, json_t *items)
{
        json_t *uses, *variables;
        const char *name;

        json_object_foreach(block, name, uses)
        {
                for (size_t i = 0; (variables = block_at(uses, i)) != NULL; i++)
                        json_array_append_new(items, json_pack("{sssO}", "TemplateName", name,
                                                               "TemplateVariables", variables));
        }
        return json_object_size(block) > 0;
}

bool run_load_templated(struct acl_run *run, const char *path, json_t *items)
{
        const char *text =
            run_load(run, run_format(run, "@%s", path), "Error loading templated policies: ");
        struct hcl_error error;
        json_t *file, *blocks;
        bool is_valid;

        if (text == NULL)
                return false;
        if (text[strspn(text, " \t\r\n")] == '{') {
                json_error_t json_error;

                file = run_keep(run, json_read(text, strlen(text), JSON_READ_LOCATE, &json_error));
                if (file == NULL)
                        return run_fail("%s:%d: %s", path, json_error.line, json_error.text);
        } else {
                file = run_keep(run, hcl_read(text, strlen(text), &error));
                if (file == NULL)
                        return run_fail("%s:%u: %s", path, error.line, error.text);
        }
        blocks = json_object_get(file, "TemplatedPolicy");
        is_valid = json_object_size(file) == 1 && block_at(blocks, 0) != NULL;
        for (size_t i = 0; is_valid && block_at(blocks, i) != NULL; i++)
                is_valid = add_templated(block_at(blocks, i), items);
        return is_valid || run_fail("%s: expected only blocks such as TemplatedPolicy "
                                    "\"builtin/service\" { Name = \"web\" }",
                                    path);
}

// The item that the @i-th value of a flag stands for.
static json_t *parse_item(struct acl_run *run, const char *flag, const char *text, size_t i)
{
        enum acl_kind kind = *flag == 'r' ? ACL_ROLES : ACL_POLICIES;
        const char *colon = strchr(text, ':'), *ending = strchr(flag, '-');
        bool is_node = strcmp(flag, "node-identity") == 0;
        json_t *item;

        if (strcmp(ending, "-name") == 0)
                return run_keep(run, json_pack("{ss}", "Name", text));
        if (strcmp(ending, "-id") == 0)
                return run_keep(
                    run, json_pack("{ss}", "ID",
                                   run_complete_id(run, kind, text,
                                                   run_format(run, "Error resolving %s ID %s",
                                                              acl_kinds[kind].noun, text))));
        if (colon != strrchr(text, ':') || (is_node && colon == NULL)) {
                run_fail("Malformed -%s argument: \"%s\"", flag, text);
                return NULL;
        }
        if (is_node)
                return run_keep(run, json_pack("{ss%ss}", "NodeName", text, (size_t)(colon - text),
                                               "Datacenter", colon + 1));
        if (strcmp(flag, "service-identity") == 0)
                return parse_scoped(run, "ServiceName", text);
        item = parse_scoped(run, "TemplateName", text);
        return json_object_set(item, "TemplateVariables", run_variables(run, "var", i)) == 0 ? item
                                                                                             : NULL;
}

static bool parse_items(struct acl_run *run, const char *prefix, const char *const flags[],
                        json_t *items)
{
        for (; *flags != NULL; flags++) {
                const json_t *values = run_values(run, run_format(run, "%s%s", prefix, *flags));

                for (size_t i = 0; i < json_array_size(values); i++) {
                        const char *text = json_string_value(json_array_get(values, i));
                        bool is_added =
                            strcmp(*flags, "templated-policy-file") == 0
                                ? run_load_templated(run, text, items)
                                : json_array_append(items, parse_item(run, *flags, text, i)) == 0;

                        if (!is_added)
                                return false;
                }
        }
        return true;
}

static const struct list {
        const char *member, *flags[3], *merge, *noun;
        bool is_cleared; // by a token's update that does not name it, as in Consul
} lists[] = {
    {"ServiceIdentities",
     {"service-identity"},
     "merge-service-identities",
     "service identities",
     true},
    {"NodeIdentities", {"node-identity"}, "merge-node-identities", "node identities", true},
    {"Policies", {"policy-name", "policy-id"}, "merge-policies", "policies", false},
    {"Roles", {"role-name", "role-id"}, "merge-roles", "roles", false},
    {"TemplatedPolicies",
     {"templated-policy", "templated-policy-file"},
     "",
     "templated policies",
     false},
};

static bool refuse_both(const struct list *list)
{
        const char *name = list->flags[0], *id = list->flags[1];

        if (id == NULL)
                return run_fail(
                    "Cannot combine the use of %1$s flag with append-%1$s. To set or overwrite "
                    "existing %2$s, use -%1$s. To append to existing %2$s, use -append-%1$s.",
                    name, list->noun);
        return run_fail("Cannot combine the use of %1$s/%2$s flags with append- variants. To set "
                        "or overwrite existing %3$s, use -%1$s or -%2$s. To append to existing "
                        "%3$s, use -append-%1$s or -append-%2$s.",
                        id, name, list->noun);
}

static bool edit_list(struct acl_run *run, json_t *object, const struct list *list)
{
        json_t *given = run_keep(run, json_array()), *added = run_keep(run, json_array());
        json_t *old = json_object_get(object, list->member);
        bool keeps_old, replaces;

        if (!parse_items(run, "replace-", list->flags, given))
                return false;
        replaces = json_array_size(given) > 0;
        if (!parse_items(run, "", list->flags, given) ||
            !parse_items(run, "append-", list->flags, added))
                return false;
        if (json_array_size(given) > 0 && json_array_size(added) > 0)
                return refuse_both(list);
        if (run_has(run, list->merge) && !list->is_cleared)
                fprintf(stderr,
                        "%s is deprecated and will be removed in a future Consul version. Use "
                        "`append-%s` or `append-%s` instead.\n",
                        list->merge, list->flags[0], list->flags[1]);
        keeps_old = (run->kind == ACL_ROLES && !replaces) || run_has(run, list->merge) ||
                    json_array_size(added) > 0 ||
                    (json_array_size(given) == 0 && !list->is_cleared);
        json_array_extend(given, added);
        for (size_t i = json_array_size(old); keeps_old && i-- > 0;) {
                const char *service = json_text(json_array_get(old, i), "ServiceName");

                // A service identity that is given again gets the new datacenters only.
                if (*service == '\0' || acl_list_find(given, "ServiceName", service) == NULL)
                        json_array_insert(given, 0, json_array_get(old, i));
        }
        if (old != NULL || json_array_size(given) > 0)
                json_object_set(object, list->member, given);
        return true;
}

// --- The other kinds.

static bool edit_kubernetes(struct acl_run *run, json_t *method, bool merges)
{
        static const char *const settings[][2] = {
            {"kubernetes-host", "Host"},
            {"kubernetes-ca-cert", "CACert"},
            {"kubernetes-service-account-jwt", "ServiceAccountJWT"}};
        bool has_config = *run_flag(run, "config") != '\0';
        bool needs_all =
            !merges && !has_config && strcmp(json_text(method, "Type"), "kubernetes") == 0;

        for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
                const char *flag = settings[i][0], *value = run_flag(run, flag);

                if (needs_all && !run_require(run, flag))
                        return false;
                if (*value == '\0')
                        continue;
                if (has_config)
                        return run_fail("Cannot use command line arguments with '-config' flags");
                value = run_load(run, value, run_format(run, "Invalid '-%s' value: ", flag));
                if (json_object_update_recursive(
                        method,
                        run_keep(run, json_pack("{s{ss}}", "Config", settings[i][1], value))) < 0)
                        return false;
        }
        return true;
}

static bool edit_config(struct acl_run *run, json_t *method)
{
        const char *text =
            run_load(run, run_flag(run, "config"), "Error loading configuration file: ");
        json_error_t error;

        if (text == NULL || *run_flag(run, "config") == '\0')
                return text != NULL;
        return json_object_set_new(method, "Config",
                                   json_read(text, strlen(text), JSON_READ_LOCATE, &error)) == 0 ||
               run_fail("Error parsing JSON configuration file: %s", error.text);
}

static bool edit_rule(struct acl_run *run, json_t *rule, bool merges)
{
        if (!merges && !run_require(run, "bind-name"))
                return false;
        if (json_object_get(rule, "BindType") == NULL)
                json_object_set_new(rule, "BindType", json_string("service"));
        if (run_values(run, "bind-vars") != NULL)
                return json_object_set(rule, "BindVars", run_variables(run, "bind-vars", 0)) == 0;
        if (strcmp(json_text(rule, "BindType"), "templated-policy") != 0)
                json_object_del(rule, "BindVars");
        return true;
}

static size_t count_of(const struct acl_run *run, const char *flag)
{
        return json_array_size(run_values(run, flag));
}

bool run_edit(struct acl_run *run, json_t *object, bool merges)
{
        set_texts(run, object);
        if (run->kind == ACL_AUTH_METHODS)
                return edit_kubernetes(run, object, merges) && edit_config(run, object);
        if (run->kind == ACL_BINDING_RULES)
                return edit_rule(run, object, merges);
        if (run->kind == ACL_POLICIES) {
                json_object_set(object, "Datacenters", run_values(run, "valid-datacenter"));
                return run_values(run, "rules") == NULL ||
                       json_object_set_new(
                           object, "Rules",
                           json_string(run_load(run, run_flag(run, "rules"),
                                                merges ? "Error loading data source: "
                                                       : "Error loading rules: "))) == 0;
        }
        if (count_of(run, "var") > count_of(run, "templated-policy") +
                                       count_of(run, "append-templated-policy") +
                                       count_of(run, "replace-templated-policy"))
                return run_fail("Each -var needs a -templated-policy");
        if (run_has(run, "local"))
                json_object_set_new(object, "Local", json_true());
        for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
                if (!edit_list(run, object, &lists[i]))
                        return false;
        }
        return true;
}
