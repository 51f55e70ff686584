// Lictor's servers answer ACL.TokenRead with the whole grant. Consul's give the token, and its
// roles and policies take a call each.

#include "control/agent/acl/resolver_internal.h"
#include "control/base/bytes/ascii.h"

#define ATTEMPTS_MAX 3

static void on_answer(struct task *task);

static void ask(struct task *task, const char *method, json_t *take_args)
{
        json_object_set(take_args, "Token", task_var(task, "Secret"));
        json_object_set_new(take_args, "AllowStale", json_true());
        acl_await(task, acl_method_find(method), take_args, on_answer);
}

// Asks for what the grant lacks. returns  false when it has all of the kind.
static bool ask_linked(struct task *task, enum acl_kind kind, const char *method)
{
        json_t *grant = task_var(task, "Grant"), *ids;

        if (json_object_get(grant, acl_kinds[kind].many) != NULL)
                return false;
        json_object_set_new(grant, acl_kinds[kind].many, json_null());
        ids = acl_grant_links(grant, kind);
        if (json_array_size(ids) == 0) {
                json_decref(ids);
                return false;
        }
        ask(task, method, json_pack("{so}", acl_kinds[kind].ids_arg, ids));
        return true;
}

static bool is_valid_in(const json_t *grant, const char *datacenter)
{
        const json_t *token = json_object_get(grant, "Token");

        return json_is_object(token) &&
               (!json_schema_bool(token, "Local") ||
                text_equal_fold(json_text(grant, "SourceDatacenter"), datacenter));
}

static void on_answer(struct task *task)
{
        json_t *grant = task_var(task, "Grant");

        json_object_update(grant, task->result);
        if (!is_valid_in(grant, task->agent->config->datacenter))
                task_fail_with(task, error_of(ERROR_ACL_NOT_FOUND));
        else if (!ask_linked(task, ACL_ROLES, "ACL.RoleResolve") &&
                 !ask_linked(task, ACL_POLICIES, "ACL.PolicyResolve"))
                task_finish(task, json_incref(grant));
}

// A link is refused when the token has changed between two calls.
static void on_refused(struct task *task)
{
        if (task->error.code == ERROR_ACL_DENIED && task_int(task, "Attempts") < ATTEMPTS_MAX)
                grant_fetch(task);
        else
                task_return(task);
}

void grant_fetch(struct task *task)
{
        task->on_error = on_refused;
        json_object_update_new(
            task->vars, json_pack("{sIs{}}", "Attempts", task_int(task, "Attempts") + 1, "Grant"));
        ask(task, "ACL.TokenRead",
            json_pack("{sOsssb}", "TokenID", task_var(task, "Secret"), "TokenIDType", "secret",
                      "Grant", true));
}
