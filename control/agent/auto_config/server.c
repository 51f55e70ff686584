#include "control/agent/auto_config/server.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "control/agent/acl/login.h"
#include "control/agent/connect/connect.h"
#include "control/base/pattern/pattern.h"
#include "control/config/settings.h"
#include "control/state/acl/auth_methods/auth_type.h"
#include "control/state/acl/identity.h"

#define AUTHORIZER      "auto_config.authorization.static"
#define NAME_LENGTH_MAX 255

// The block has the keys of a JWT auth method, in the files' spelling. returns  a new reference.
static json_t *method_of(const struct config *config, char error[SCHEMA_ERROR_MAX])
{
        const json_t *block = setting_get(config->merged, AUTHORIZER);
        json_t *settings;

        if (schema_apply(auth_jwt.schema, SCHEMA_SNAKE_CASE | SCHEMA_IGNORE_UNKNOWN,
                         block != NULL ? block : json_null(), &settings, error) < 0)
                return NULL;
        return json_pack("{ss ss so}", "Name", "Auto Config Authorizer", "Type", "jwt", "Config",
                         settings);
}

// returns  1 if all assertions hold, 0 if not, or -EINVAL and @error.
static int assert_claims(const struct config *config, const json_t *method, const json_t *claims,
                         const char *node, struct error *error)
{
        const json_t *assertions = setting_get(config->merged, AUTHORIZER ".claim_assertions");
        json_t *variables =
            json_pack("{ss ss ss}", "node", node, "segment", "", "partition", "default");
        json_t *fields = auth_complete_fields(method, claims, "");
        struct arena arena = ARENA_INIT;
        struct pattern_budget budget = PATTERN_BUDGET(PATTERN_REQUEST_STEPS);
        int verdict = 1;

        for (size_t i = 0; verdict >= 0 && i < json_array_size(assertions); i++) {
                const char *selector =
                    auth_interpolate(json_string_value(json_array_get(assertions, i)), variables,
                                     true, &arena, error);
                int holds = selector != NULL
                                ? auth_selects_within(method, selector, fields, &budget, error)
                                : -EINVAL;

                if (holds < verdict)
                        verdict = holds;
        }
        arena_fini(&arena);
        json_decref(fields);
        json_decref(variables);
        return verdict;
}

int auto_config_check(const struct config *config, char *error, size_t error_size)
{
        struct error why;
        json_t *method;
        int ret = 0;

        if (!setting_bool(config->merged, "auto_config.authorization.enabled", false))
                return 0;
        method = method_of(config, why.text);
        if (method == NULL || !auth_method_check(method, &why))
                ret = error_set(error, error_size, AUTHORIZER " has invalid configuration: %s",
                                why.text);
        else if (assert_claims(config, method, NULL, "fake", &why) < 0)
                ret = error_set(error, error_size, AUTHORIZER ".claim_assertion is invalid: %s",
                                why.text);
        json_decref(method);
        return ret;
}

// The name is pasted into assertions, so it must not be able to change their syntax.
static bool is_plain_name(const char *name)
{
        size_t len = 0;

        while (isalnum((unsigned char)name[len]) ||
               (name[len] != '\0' && strchr("-_.", name[len]) != NULL))
                len++;
        return len <= NAME_LENGTH_MAX && name[len] == '\0';
}

static void on_claims(struct task *task)
{
        const char *node = task_text(task, "Node"), *partition = task_text(task, "Partition");
        struct error error;

        if (*node == '\0')
                task_fail(task, "Cannot generate auto config response without a node name");
        else if (!is_plain_name(node))
                task_fail(task, "Invalid request field. node = `%.200s`", node);
        else if (*task_text(task, "Segment") != '\0' ||
                 (*partition != '\0' && strcmp(partition, "default") != 0))
                task_fail(task, "Segments and partitions are a Consul Enterprise feature");
        else if (assert_claims(task->agent->config, task_var(task, "Method"), task->result, node,
                               &error) != 1)
                task_fail_with(task, &(const struct error){.text = ERROR_ACL_DENIED_TEXT
                                                           ": Failed JWT claim assertion",
                                                           .code = ERROR_ACL_DENIED});
        else
                task_finish(task, json_null());
}

static void on_login(void *arg, const struct error *error, json_t *fields)
{
        struct error refusal;

        error_raise(&refusal, ERROR_ACL_DENIED,
                    ERROR_ACL_DENIED_TEXT ": Failed JWT authorization: %s",
                    error != NULL ? error->text : "");
        task_resume(arg, &refusal, json_incref(fields));
}

static void abandon_login(struct task *task)
{
        login_cancel(task->awaited);
}

void auto_config_verify(struct task *task)
{
        char error[SCHEMA_ERROR_MAX];

        task_suspend(task, abandon_login, on_claims);
        if (json_object_set_new(task->vars, "Method", method_of(task->agent->config, error)) == 0)
                task->awaited = login_start(task->agent->acl_resolver, task_var(task, "Method"),
                                            task_text(task, "JWT"), on_login, task);
        if (task->awaited == NULL)
                task_resume(task, error_of(ERROR_CA_RATE), NULL);
}
