// The leader's own changes: built-in objects, expired tokens, and copies from the primary.

#include <stdlib.h>

#include "control/base/text/timestamp.h"
#include "control/state/acl/methods/request_internal.h"
#include "control/state/acl/methods/templates.h"

static void add_missing(struct acl_request *r, enum acl_kind kind, json_t *take_value)
{
        if (acl_model_get(r->model, kind, json_text(take_value, acl_kinds[kind].id)) == NULL) {
                acl_set_hash(kind, take_value);
                acl_put(r, kind, take_value);
        }
        json_decref(take_value);
}

json_t *acl_node_token(const char *secret, const char *node, const char *datacenter)
{
        return json_pack("{ssss+s[{ssss}]}", "SecretID", secret, "Description", "Agent of ", node,
                         "NodeIdentities", "NodeName", node, "Datacenter", datacenter);
}

static json_t *dns_token(const char *secret)
{
        return json_pack("{sssss[{ss}]}", "SecretID", secret, "Description", "DNS of all agents",
                         "TemplatedPolicies", "TemplateName", "builtin/dns");
}

static bool is_missing(const struct acl_request *r, const char *secret)
{
        return *secret != '\0' && acl_model_find(r->model, ACL_TOKENS, secret) == NULL;
}

// The first token of acl.initial_tokens that does not exist; NULL when all do.
static json_t *next_initial_token(const struct acl_request *r)
{
        const json_t *initial = json_object_get(r->args, "Initial");
        const char *node;
        json_t *secret;

        // Only a new cluster gets them, so that one that was deleted stays so.
        if (store_document_get(r->store, ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK) != NULL)
                return NULL;
        if (is_missing(r, json_text(initial, "dns")))
                return dns_token(json_text(initial, "dns"));
        json_object_foreach(json_object_get(initial, "nodes"), node, secret)
        {
                if (is_missing(r, json_string_value(secret)))
                        return acl_node_token(json_string_value(secret), node, r->datacenter);
        }
        return NULL;
}

static enum acl_outcome initialize(struct acl_request *r)
{
        const char *secret = json_text(r->args, "Secret");
        char now[TIMESTAMP_TEXT_MAX];

        add_missing(r, ACL_POLICIES, acl_builtin_policy(true));
        add_missing(r, ACL_POLICIES, acl_builtin_policy(false));
        add_missing(r, ACL_TOKENS,
                    json_pack("{ssssssss}", "AccessorID", ACL_ANONYMOUS_ACCESSOR, "SecretID",
                              ACL_ANONYMOUS_SECRET, "Description", "Anonymous Token", "CreateTime",
                              timestamp_format(r->now, now)));
        r->answer = next_initial_token(r);
        if (r->answer != NULL)
                return acl_create_token(r) == ACL_DONE ? ACL_PARTLY_DONE : ACL_FAILED;
        if (!is_missing(r, secret) || strcmp(secret, ACL_ANONYMOUS_SECRET) == 0)
                return acl_answer(r, json_true());
        return acl_create_manager(r, secret, "Initial Management Token");
}

// Global tokens are reaped in secondary datacenters, too: they are not replicated again.
static enum acl_outcome reap(struct acl_request *r)
{
        const struct timer_heap *expiries = acl_model_expiries(r->model);

        // The heap's first slots hold the earliest ones.
        for (size_t i = 0; i < expiries->count && i < ACL_BATCH_MAX; i++) {
                if (acl_has_expired(expiries->heap[i]->owner, acl_now_ms(r)))
                        acl_remove(r, expiries->heap[i]->owner);
        }
        return r->op_count > 0 ? ACL_PARTLY_DONE : acl_answer(r, json_true());
}

static void copy_object(struct acl_request *r, enum acl_kind kind, const json_t *value)
{
        const struct acl_entry *old =
            acl_model_get(r->model, kind, json_text(value, acl_kinds[kind].id));
        char *text = acl_document_text(kind, value);

        if (old == NULL || text == NULL || strcmp(old->row->document.json, text) != 0)
                acl_put(r, kind, value);
        free(text);
}

static enum acl_outcome replicate(struct acl_request *r)
{
        enum acl_kind kind = (enum acl_kind)json_schema_int(r->args, "Kind");
        const json_t *keep = json_object_get(r->args, "Keep"), *value;
        const struct acl_entry *entry;
        struct store_iter it;
        size_t i;

        store_documents(r->store, acl_kinds[kind].document, &it);
        while (keep != NULL && (entry = acl_next(r, kind, &it)) != NULL) {
                if (!entry->is_local && json_object_get(keep, entry->row->document.name) == NULL)
                        acl_remove(r, entry);
                if (r->op_count >= ACL_BATCH_MAX)
                        return ACL_PARTLY_DONE;
        }
        json_array_foreach(json_object_get(r->args, "Set"), i, value)
        {
                if (strcmp(json_text(value, "SecretID"), ACL_HIDDEN_SECRET) == 0)
                        return acl_fail(r, "failed to retrieve unredacted tokens - replication "
                                           "token in use does not grant acl:write");
                if (!json_schema_bool(value, "Local"))
                        copy_object(r, kind, value);
        }
        return acl_answer(r, json_true());
}

const struct acl_method acl_initialize = {.name = "initialize", .run = initialize};
const struct acl_method acl_reap = {.name = "reap", .run = reap};
const struct acl_method acl_replicate = {.name = "replicate", .run = replicate};
const struct acl_method acl_issue = {.name = "issue", .run = acl_set_token, .kind = ACL_TOKENS};
