// Create, read, update, delete and list, for all five kinds of objects.

#include "control/cli/acl/acl_internal.h"

static const struct {
        const char *one, *many, *title;
} words[] = {
    [ACL_TOKENS] = {"token", "tokens", "Token"},
    [ACL_POLICIES] = {"policy", "policies", "Policy"},
    [ACL_ROLES] = {"role", "roles", "Role"},
    [ACL_BINDING_RULES] = {"binding-rule", "binding-rules", "Binding rule"},
    [ACL_AUTH_METHODS] = {"auth-method", "auth-methods", "Auth method"},
};

static const char *noun(const struct acl_run *run)
{
        return acl_kinds[run->kind].noun;
}

static const char *path_of(struct acl_run *run, const char *before, const char *id,
                           const char *after)
{
        return run_format(run, "/v1/acl/%s/%s%s%s", words[run->kind].one, before,
                          run_escape(run, id), after);
}

const char *run_complete_id(struct acl_run *run, enum acl_kind kind, const char *prefix,
                            const char *what)
{
        const char *found = NULL, *name = kind == ACL_BINDING_RULES ? "rule" : acl_kinds[kind].noun;
        const json_t *list;

        if (kind == ACL_TOKENS && strcmp(prefix, "anonymous") == 0)
                return ACL_ANONYMOUS_ACCESSOR;
        if (kind == ACL_POLICIES && strcmp(prefix, "global-management") == 0)
                return ACL_MANAGEMENT_ID;
        if (kind == ACL_POLICIES && strcmp(prefix, "builtin/global-read-only") == 0)
                return ACL_READ_ONLY_ID;
        if (strlen(prefix) == strlen(ACL_MANAGEMENT_ID))
                return prefix;
        list = run_ask(run, "GET", run_format(run, "/v1/acl/%s", words[kind].many), NULL, what);
        for (size_t i = 0; i < json_array_size(list); i++) {
                const char *id = json_text(json_array_get(list, i), acl_kinds[kind].id);

                if (strncmp(id, prefix, strlen(prefix)) != 0)
                        continue;
                if (found != NULL) {
                        run_fail("%s: Partial %s ID is not unique", what, name);
                        return NULL;
                }
                found = id;
        }
        if (list != NULL && found == NULL && kind == ACL_BINDING_RULES)
                run_fail("%s: no such rule ID with prefix: %s: " ERROR_ACL_NOT_FOUND_TEXT, what,
                         prefix);
        else if (list != NULL && found == NULL)
                run_fail("%s: No such %s ID with prefix: %s", what, name, prefix);
        return found;
}

// The wording differs from verb to verb as that of Consul does.
enum verb { READ, DELETE, UPDATE, CLONE };

static void ask_for_id(const struct acl_run *run, enum verb verb)
{
        bool updates = verb >= UPDATE;
        const char *flag = run->kind == ACL_TOKENS         ? "accessor-id"
                           : run->kind == ACL_AUTH_METHODS ? "name"
                                                           : "id";

        if (run->kind == ACL_POLICIES || (run->kind == ACL_ROLES && !updates))
                run_fail("Must specify %sthe -id or -name parameters",
                         run->kind == ACL_ROLES && verb == DELETE ? "" : "either ");
        else if (updates)
                run_fail("Cannot update %s %s without specifying the -%s parameter",
                         run->kind == ACL_AUTH_METHODS ? "an" : "a", noun(run), flag);
        else
                run_fail("Must specify the -%s parameter%s", flag,
                         run->kind == ACL_BINDING_RULES && verb == READ ? "." : "");
}

// The ID of the object that the flags name.
static const char *find_id(struct acl_run *run, enum verb verb)
{
        const char *id = run_flag(run, "id"), *name = run_flag(run, "name");
        const char *what = run_format(run, "Error determining %s ID", noun(run));
        const json_t *object;

        if (*run_flag(run, "accessor-id") != '\0')
                id = run_flag(run, "accessor-id");
        else if (run->kind == ACL_TOKENS && *id != '\0')
                run_fail(
                    "%s%s",
                    verb == CLONE
                        ? "The -id parameter is deprecated. Use the -accessor-id parameter instead."
                        : "Use the -accessor-id parameter to specify token by Accessor ID",
                    verb == DELETE ? "." : "");
        if (*id != '\0')
                return run_complete_id(run, run->kind, id, what);
        if (*name == '\0' || (run->kind == ACL_ROLES && verb == UPDATE)) {
                ask_for_id(run, verb);
                return NULL;
        }
        if (run->kind == ACL_AUTH_METHODS)
                return name;
        object = run_ask(run, "GET", path_of(run, "name/", name, ""), NULL, what);
        if (json_is_null(object))
                run_fail("%s: No such %s with name%s %s", what, noun(run),
                         run->kind == ACL_POLICIES ? ":" : "", name);
        return json_string_value(json_object_get(object, "ID"));
}

static json_t *fetch(struct acl_run *run, bool by_name, const char *id, const char *what)
{
        json_t *object = run_ask(run, "GET",
                                 path_of(run, by_name ? "name/" : "", id,
                                         run_has(run, "expanded") ? "?expanded=true" : ""),
                                 NULL, what);

        if (!json_is_null(object))
                return object;
        if (run->kind != ACL_POLICIES)
                run_fail("%s not found with %s \"%s\"", words[run->kind].title,
                         by_name || run->kind == ACL_AUTH_METHODS ? "name" : "ID", id);
        else if (by_name)
                run_fail("Error policy not found: %s", id);
        else
                run_fail("%s: Unexpected response code: 404 (Requested policy does not "
                         "exist: " ERROR_ACL_NOT_FOUND_TEXT ")",
                         what);
        return NULL;
}

bool acl_run_read(struct acl_run *run)
{
        const char *name = run_flag(run, "name"), *id, *label = "";
        bool by_name =
            run->kind != ACL_AUTH_METHODS && *name != '\0' && *run_flag(run, "id") == '\0';

        if (run_has(run, "self") && run_has(run, "expanded"))
                return run_fail("Cannot use both -expanded and -self. Instead, use -expanded and "
                                "-accessor-id=<accessor id>.");
        if (run_has(run, "self"))
                return run_print(run, fetch(run, false, "self", "Error reading token"));
        id = by_name ? name : find_id(run, READ);
        if (run->kind == ACL_POLICIES)
                label = by_name ? "name:" : "id:";
        return id != NULL && run_print(run, fetch(run, by_name, id,
                                                  run_format(run, "Error reading %s \"%s%s\"",
                                                             noun(run), label, id)));
}

bool acl_run_list(struct acl_run *run)
{
        const char *method = run_escape(run, run_flag(run, "method"));
        const char *path = run_format(run, "/v1/acl/%s%s%s", words[run->kind].many,
                                      *method != '\0' ? "?authmethod=" : "", method);

        return run_print(run,
                         run_ask(run, "GET", path, NULL,
                                 run_format(run, "Failed to retrieve the %s list", noun(run))));
}

static bool has_what_it_needs(const struct acl_run *run)
{
        static const char *const links[] = {
            "policy-id",        "policy-name",   "role-id",          "role-name",
            "service-identity", "node-identity", "templated-policy", "templated-policy-file"};
        bool has_links = run->kind == ACL_POLICIES;

        if (run->kind == ACL_AUTH_METHODS)
                return run_require(run, "type") && run_require(run, "name");
        if (run->kind == ACL_BINDING_RULES)
                return run_require(run, "method");
        if (run->kind != ACL_TOKENS && *run_flag(run, "name") == '\0')
                return run_fail("Missing require '-name' flag");
        for (size_t i = 0; i < ARRAY_LEN(links); i++)
                has_links |= run_values(run, links[i]) != NULL;
        return has_links ||
               run_fail("Cannot create a %s without specifying -policy-name, -policy-id, "
                        "%s-service-identity, or -node-identity at least once",
                        noun(run), run->kind == ACL_TOKENS ? "-role-name, -role-id, " : "");
}

bool acl_run_create(struct acl_run *run)
{
        json_t *object = run_keep(run, json_object());

        return has_what_it_needs(run) && run_edit(run, object, false) &&
               run_print(run,
                         run_ask(run, "PUT", run_format(run, "/v1/acl/%s", words[run->kind].one),
                                 object, run_format(run, "Failed to create new %s", noun(run))));
}

bool acl_run_update(struct acl_run *run)
{
        const char *id = find_id(run, UPDATE), *what;
        bool merges = !run_has(run, "no-merge");
        json_t *object;

        if (id == NULL)
                return false;
        what = run->kind == ACL_POLICIES
                   ? run_format(run, "Error reading policy \"%s\"", id)
                   : run_format(run, "Error when retrieving current %s", noun(run));
        object = fetch(run, false, id, what);
        if (object == NULL)
                return false;
        if (!merges)
                object = run_keep(run, json_pack("{sO*}", "Type", json_object_get(object, "Type")));
        what = run->kind == ACL_TOKENS ? run_format(run, "Failed to update token %s", id)
                                       : run_format(run, "Error updating %s \"%s\"", noun(run), id);
        return run_edit(run, object, merges) &&
               run_print(run, run_ask(run, "PUT", path_of(run, "", id, ""), object, what));
}

bool acl_run_clone(struct acl_run *run)
{
        const json_t *body =
            run_keep(run, json_pack("{ss}", "Description", run_flag(run, "description")));
        const char *id = find_id(run, CLONE);

        return id != NULL && run_print(run, run_ask(run, "PUT", path_of(run, "", id, "/clone"),
                                                    body, "Error cloning token"));
}

bool acl_run_delete(struct acl_run *run)
{
        const char *id = find_id(run, DELETE);

        if (id == NULL ||
            run_ask(run, "DELETE", path_of(run, "", id, ""), NULL,
                    run_format(run, "Error deleting %s \"%s\"", noun(run), id)) == NULL)
                return false;
        printf("%s \"%s\" deleted successfully\n", words[run->kind].title, id);
        return true;
}
