#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/state/acl/methods/request_internal.h"
#include "lictor/bytes.h"

static const struct acl_method methods[] = {
    {"ACL.TokenRead", acl_read_token, ACL_TOKENS, ACL_WITH_TOKENS, ACL_READ, .reads = true},
    {"ACL.TokenList", acl_read_list, ACL_TOKENS, ACL_WITH_TOKENS, ACL_READ, .reads = true,
     .is_list = true},
    {"ACL.TokenBatchRead", acl_read_batch, ACL_TOKENS, ACL_WITH_TOKENS, ACL_READ, .reads = true,
     .is_list = true},
    {"ACL.TokenSet", acl_set_token, ACL_TOKENS, ACL_IN_ANY, .right = ACL_WRITE},
    {"ACL.TokenClone", acl_clone_token, ACL_TOKENS, ACL_WITH_TOKENS, .right = ACL_WRITE},
    {"ACL.TokenDelete", acl_delete_token, ACL_TOKENS, ACL_WITH_TOKENS, .right = ACL_WRITE},
    {"ACL.BootstrapTokens", acl_bootstrap, ACL_TOKENS, ACL_IN_ANY, .on_leader = true},
    {"ACL.Login", acl_login, ACL_TOKENS, .place = ACL_WITH_LOGINS},
    {"ACL.Logout", acl_logout, ACL_TOKENS, .place = ACL_WITH_LOGINS},

    {"ACL.PolicyRead", acl_read, ACL_POLICIES, ACL_IN_ANY, ACL_READ, .reads = true},
    {"ACL.PolicyList", acl_read_list, ACL_POLICIES, ACL_IN_ANY, ACL_READ, .reads = true,
     .is_list = true},
    {"ACL.PolicyBatchRead", acl_read_batch, ACL_POLICIES, ACL_IN_ANY, ACL_READ, .reads = true,
     .is_list = true},
    {"ACL.PolicyResolve", acl_read_linked, ACL_POLICIES, ACL_WITH_SECRET, .reads = true},
    {"ACL.PolicySet", acl_set_policy, ACL_POLICIES, ACL_IN_PRIMARY, .right = ACL_WRITE},
    {"ACL.PolicyDelete", acl_delete, ACL_POLICIES, ACL_IN_PRIMARY, .right = ACL_WRITE},

    {"ACL.RoleRead", acl_read, ACL_ROLES, ACL_IN_ANY, ACL_READ, .reads = true},
    {"ACL.RoleList", acl_read_list, ACL_ROLES, ACL_IN_ANY, ACL_READ, .reads = true,
     .is_list = true},
    {"ACL.RoleBatchRead", acl_read_batch, ACL_ROLES, ACL_IN_ANY, ACL_READ, .reads = true,
     .is_list = true},
    {"ACL.RoleResolve", acl_read_linked, ACL_ROLES, ACL_WITH_SECRET, .reads = true},
    {"ACL.RoleSet", acl_set_role, ACL_ROLES, ACL_IN_PRIMARY, .right = ACL_WRITE},
    {"ACL.RoleDelete", acl_delete, ACL_ROLES, ACL_IN_PRIMARY, .right = ACL_WRITE},

    {"ACL.BindingRuleRead", acl_read, ACL_BINDING_RULES, ACL_WITH_LOGINS, ACL_READ, .reads = true},
    {"ACL.BindingRuleList", acl_read_list, ACL_BINDING_RULES, ACL_WITH_LOGINS, ACL_READ,
     .reads = true, .is_list = true},
    {"ACL.BindingRuleSet", acl_set_binding_rule, ACL_BINDING_RULES, ACL_WITH_LOGINS,
     .right = ACL_WRITE},
    {"ACL.BindingRuleDelete", acl_delete, ACL_BINDING_RULES, ACL_WITH_LOGINS, .right = ACL_WRITE},

    {"ACL.AuthMethodRead", acl_read, ACL_AUTH_METHODS, ACL_WITH_LOGINS, ACL_READ, .reads = true},
    {"ACL.AuthMethodList", acl_read_list, ACL_AUTH_METHODS, ACL_WITH_LOGINS, ACL_READ,
     .reads = true, .is_list = true},
    {"ACL.AuthMethodSet", acl_set_auth_method, ACL_AUTH_METHODS, ACL_WITH_LOGINS,
     .right = ACL_WRITE},
    {"ACL.AuthMethodDelete", acl_delete, ACL_AUTH_METHODS, ACL_WITH_LOGINS, .right = ACL_WRITE},

    {"ACL.ReplicationStatus", acl_read_status, .on_leader = true},
    {"ACL.Authorize", acl_read_rights, .reads = true, .needs_identity = true},
    // Lictor's own: tells agents which of their cached tokens are outdated.
    {"ACL.Changes", acl_read_changes, .place = ACL_WITH_SECRET, .reads = true},
};

const struct acl_method *acl_method_find(const char *name)
{
        for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
                if (strcmp(methods[i].name, name) == 0)
                        return &methods[i];
        }
        return NULL;
}

void acl_request_fini(struct acl_request *request)
{
        json_decref(request->answer);
        free(request->ops);
        arena_fini(&request->arena);
}

enum acl_outcome acl_fail_as(struct acl_request *r, enum error_code code, const char *format, ...)
{
        va_list args;

        va_start(args, format);
        vsnprintf(r->error.text, sizeof(r->error.text), format, args);
        va_end(args);
        r->error.code = code;
        return ACL_FAILED;
}

enum acl_outcome acl_answer(struct acl_request *r, json_t *take_answer)
{
        json_decref(r->answer);
        r->answer = take_answer;
        return take_answer != NULL ? ACL_DONE : acl_fail(r, "out of memory");
}

json_t *acl_take_object(struct acl_request *r, const char *argument)
{
        const json_t *given = json_object_get(r->args, argument);
        char error[SCHEMA_ERROR_MAX];
        json_t *object;

        if (schema_apply(acl_schemas[r->method->kind], SCHEMA_IGNORE_UNKNOWN,
                         given != NULL ? given : json_null(), &object, error) < 0)
                acl_fail(r, "%s", error);
        else
                acl_answer(r, object);
        return r->answer;
}

uint64_t acl_now_ms(const struct acl_request *r)
{
        return (uint64_t)r->now.tv_sec * 1000 + (uint64_t)r->now.tv_nsec / 1000000;
}

struct acl_entry *acl_next(struct acl_request *r, enum acl_kind kind, struct store_iter *it)
{
        const struct document_record *row = store_next_document(it);

        return row != NULL ? acl_model_get(r->model, kind, row->document.name) : NULL;
}

void acl_add_op(struct acl_request *r, struct document_op op)
{
        op.document.name = arena_text(&r->arena, op.document.name, strlen(op.document.name));
        op.document.json = arena_text(&r->arena, op.document.json, strlen(op.document.json));
        ARRAY_RESERVE(r->ops, r->op_count, r->op_capacity);
        r->ops[r->op_count++] = op;
}

void acl_guard(struct acl_request *r, enum acl_kind kind, const char *id)
{
        const struct acl_entry *entry = acl_model_get(r->model, kind, id);

        acl_add_op(r, (struct document_op){DOCUMENT_CHECK,
                                           {acl_kinds[kind].document, id, ""},
                                           entry != NULL ? entry->row->head.modify_index : 0});
}

void acl_guard_kind(struct acl_request *r, enum acl_kind kind)
{
        const char *name = acl_kinds[kind].document;

        acl_add_op(r, (struct document_op){DOCUMENT_CHECK_KIND,
                                           {name, "", ""},
                                           store_documents_index(r->store, name)});
}

bool acl_put(struct acl_request *r, enum acl_kind kind, const json_t *value)
{
        const char *id = json_text(value, acl_kinds[kind].id);
        char *text = acl_document_text(kind, value);

        if (text == NULL)
                return false;
        acl_guard(r, kind, id);
        acl_add_op(r, (struct document_op){DOCUMENT_SET, {acl_kinds[kind].document, id, text}, 0});
        free(text);
        return true;
}

void acl_remove(struct acl_request *r, const struct acl_entry *entry)
{
        const char *id = entry->row->document.name;

        acl_guard(r, entry->kind, id);
        acl_add_op(
            r, (struct document_op){DOCUMENT_DELETE, {acl_kinds[entry->kind].document, id, ""}, 0});
}

enum acl_outcome acl_store_answer(struct acl_request *r, enum acl_kind kind)
{
        const struct acl_entry *old =
            acl_model_get(r->model, kind, json_text(r->answer, acl_kinds[kind].id));

        if (old != NULL)
                acl_set_text(r->answer, acl_kinds[kind].id, old->row->document.name);
        acl_set_hash(kind, r->answer);
        json_object_set_new(
            r->answer, "CreateIndex",
            json_integer(old != NULL ? (json_int_t)old->row->head.create_index : 0));
        json_object_set_new(r->answer, "ModifyIndex", json_integer(0));
        return acl_answer(r, acl_put(r, kind, r->answer) ? acl_render(kind, r->answer) : NULL);
}
