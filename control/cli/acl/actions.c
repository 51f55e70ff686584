// acl bootstrap, set-agent-token and templated-policy.

#include "control/cli/acl/acl_internal.h"
#include "control/config/blocks/acl.h"

bool acl_run_bootstrap(struct acl_run *run)
{
        const char *secret = "";

        if (run->arg_count > 1)
                return run_fail("This command takes up to one argument");
        if (run->arg_count == 1)
                secret = run_load_secret(run, run->args[0], "Error reading provided token: ");
        return secret != NULL &&
               run_print(run, run_ask(run, "PUT", "/v1/acl/bootstrap",
                                      run_keep(run, json_pack("{ss}", "BootstrapSecret", secret)),
                                      "Failed ACL bootstrapping"));
}

bool acl_run_set_agent_token(struct acl_run *run)
{
        const char *type = run->arg_count > 0 ? run->args[0] : "", *secret;
        enum own_token which =
            strcmp(type, "recovery") == 0 ? OWN_TOKEN_RECOVERY : config_token_parse(type);

        if (run->arg_count == 0)
                return run_fail("Error! Missing TYPE and TOKEN arguments");
        if (run->arg_count == 1)
                return run_fail("Error! %s argument",
                                which != OWN_TOKEN_COUNT ? "Missing TOKEN" : "MISSING TYPE");
        if (run->arg_count > 2)
                return run_fail("Error! Too many arguments: expected 2 got %d", run->arg_count);
        if (which == OWN_TOKEN_COUNT)
                return run_fail("Unknown token type");
        secret = run->args[1];
        if (*secret == '@' || strcmp(secret, "-") == 0)
                secret = run_load_secret(run, secret + (*secret == '@'), "Error! ");
        if (secret == NULL ||
            run_ask(run, "PUT", run_format(run, "/v1/agent/token/%s", config_token_name(which)),
                    run_keep(run, json_pack("{ss}", "Token", secret)),
                    run_format(run, "Failed to set ACL token \"%s\"", type)) == NULL)
                return false;
        printf("ACL token \"%s\" set successfully\n", type);
        return true;
}

static bool printed_as_json(const struct acl_run *run, const json_t *value)
{
        bool wants_json = strcmp(run_flag(run, "format"), "json") == 0;

        if (wants_json)
                run_print_json(value);
        return wants_json;
}

bool acl_run_list_templates(struct acl_run *run)
{
        json_t *all = run_ask(run, "GET", "/v1/acl/templated-policies", NULL,
                              "Failed to retrieve the templated policies list");

        if (all != NULL && !printed_as_json(run, all)) {
                for (void *it = json_object_iter(all); it != NULL;
                     it = json_object_iter_next(all, it))
                        puts(json_object_iter_key(it));
        }
        return all != NULL;
}

static json_t *ask_template(struct acl_run *run, const char *name, const json_t *variables)
{
        if (*name == '\0') {
                run_fail("Must specify the -name parameter");
                return NULL;
        }
        return run_ask(run, variables != NULL ? "POST" : "GET",
                       run_format(run, "/v1/acl/templated-policy/%s/%s",
                                  variables != NULL ? "preview" : "name", run_escape(run, name)),
                       variables, run_format(run, "Error reading templated policy \"%s\"", name));
}

bool acl_run_read_template(struct acl_run *run)
{
        const json_t *found = ask_template(run, run_flag(run, "name"), NULL);
        const char *name = json_text(found, "TemplateName"), *schema = json_text(found, "Schema");

        if (found == NULL || printed_as_json(run, found))
                return found != NULL;
        printf("Name:            %s\nDescription:     %s\nInput variables:%s\n", name,
               json_text(found, "Description"),
               *schema != '\0' ? "\n\tName: String - Required" : " None");
        printf("Example usage:\n\tlictor acl token create -templated-policy %s%s\n", name,
               *schema != '\0' ? " -var name:api" : "");
        if (run_has(run, "meta"))
                printf("Schema:\n%s\n\nRaw Template:%s\n", schema, json_text(found, "Template"));
        return true;
}

static bool preview_file(struct acl_run *run)
{
        json_t *items = run_keep(run, json_array()), *item;

        if (run_values(run, "name") != NULL || run_values(run, "var") != NULL)
                return run_fail("Cannot combine -file with -name or -var");
        if (!run_load_templated(run, run_flag(run, "file"), items))
                return false;
        if (json_array_size(items) != 1)
                return run_fail("Can only preview a single templated policy at a time");
        item = json_array_get(items, 0);
        return run_print(run, ask_template(run, json_text(item, "TemplateName"),
                                           json_object_get(item, "TemplateVariables")));
}

bool acl_run_preview(struct acl_run *run)
{
        const json_t *variables = run_values(run, "var") != NULL ? run_variables(run, "var", 0)
                                                                 : run_keep(run, json_object());

        if (run_values(run, "file") != NULL)
                return preview_file(run);
        return variables != NULL &&
               run_print(run, ask_template(run, run_flag(run, "name"), variables));
}
