// The forms of ACL objects: as stored, as shown, and as items of lists.

#include <gnutls/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/base/text/base64.h"
#include "control/base/text/timestamp.h"
#include "control/state/acl/methods/model.h"

// "?Name" is omitted when empty, "!Name" is a boolean, the others are texts.
#define INDEXES    "?CreateIndex", "?ModifyIndex", NULL
#define IDENTITIES "?ServiceIdentities", "?NodeIdentities", "?TemplatedPolicies"

static const char *const token_fields[] = {
    "AccessorID", "SecretID",    "Description",     "?Policies",  "?Roles", IDENTITIES,
    "!Local",     "?AuthMethod", "?ExpirationTime", "CreateTime", "Hash",   INDEXES};
static const char *const policy_fields[] = {"ID",           "Name", "Description", "Rules",
                                            "?Datacenters", "Hash", INDEXES};
static const char *const role_fields[] = {"ID",       "Name", "Description", "?Policies",
                                          IDENTITIES, "Hash", INDEXES};
static const char *const rule_fields[] = {"ID",       "Description", "AuthMethod", "Selector",
                                          "BindType", "BindName",    "?BindVars",  INDEXES};
static const char *const method_fields[] = {"?MaxTokenTTL", "Name",         "Type",
                                            "?DisplayName", "?Description", "?TokenLocality",
                                            "?Config",      INDEXES};

const struct acl_kind_info acl_kinds[ACL_KIND_COUNT] = {
    [ACL_TOKENS] = {"acl-token", "token", "AccessorID", "SecretID", "Token", "Tokens", "TokenID",
                    "AccessorIDs", token_fields},
    [ACL_POLICIES] = {"acl-policy", "policy", "ID", "Name", "Policy", "Policies", "PolicyID",
                      "PolicyIDs", policy_fields},
    [ACL_ROLES] = {"acl-role", "role", "ID", "Name", "Role", "Roles", "RoleID", "RoleIDs",
                   role_fields},
    [ACL_BINDING_RULES] = {"acl-binding-rule", "binding rule", "ID", "ID", "BindingRule",
                           "BindingRules", "BindingRuleID", NULL, rule_fields},
    [ACL_AUTH_METHODS] = {"acl-auth-method", "auth method", "Name", "Name", "AuthMethod",
                          "AuthMethods", "AuthMethodName", NULL, method_fields},
};

json_t *acl_parse(const struct document_record *row)
{
        json_error_t error;
        json_t *value =
            json_read(row->document.json, strlen(row->document.json), JSON_ALLOW_NUL, &error);

        // A policy that was taken for missing might be one that denies.
        if (value == NULL && json_error_code(&error) == json_error_out_of_memory)
                abort();
        return value;
}

static bool is_empty(const json_t *value)
{
        return !json_is_number(value) &&
               json_string_length(value) + json_array_size(value) + json_object_size(value) == 0;
}

json_t *acl_render(enum acl_kind kind, const json_t *value)
{
        json_t *out = json_object(), *identity;
        size_t i;

        for (const char *const *field = acl_kinds[kind].fields; *field != NULL; field++) {
                const char *name = *field + (**field == '?' || **field == '!');
                const json_t *member = json_object_get(value, name);

                if (**field == '!')
                        json_object_set_new(out, name, json_boolean(json_is_true(member)));
                else if (**field != '?')
                        json_object_set_new(out, name, json_string(json_text(value, name)));
                else if (!is_empty(member))
                        json_object_set_new(out, name, json_deep_copy(member));
        }
        json_array_foreach(json_object_get(out, "ServiceIdentities"), i, identity)
        {
                if (is_empty(json_object_get(identity, "Datacenters")))
                        json_object_del(identity, "Datacenters");
        }
        return out;
}

json_t *acl_render_item(enum acl_kind kind, const json_t *value)
{
        json_t *item = acl_render(kind, value);

        json_object_del(item, "Rules");
        json_object_del(item, "Config");
        if (kind == ACL_POLICIES && json_object_get(item, "Datacenters") == NULL)
                json_object_set_new(item, "Datacenters", json_null());
        return item;
}

static void name_links(acl_name_fn *name_of, void *arg, json_t *value, enum acl_kind kind)
{
        json_t *links = json_object_get(value, acl_kinds[kind].many);

        for (size_t i = json_array_size(links); i-- > 0;) {
                json_t *link = json_array_get(links, i);
                const char *name = name_of(arg, kind, json_text(link, "ID"));

                if (name != NULL)
                        json_object_set_new(link, "Name", json_string(name));
                else
                        json_array_remove(links, i);
        }
        if (json_array_size(links) == 0)
                json_object_del(value, acl_kinds[kind].many);
}

json_t *acl_show_row(const struct document_record *row, acl_name_fn *name_of, void *arg)
{
        json_t *value = acl_parse(row);

        name_links(name_of, arg, value, ACL_POLICIES);
        name_links(name_of, arg, value, ACL_ROLES);
        json_object_set_new(value, "CreateIndex", json_integer((json_int_t)row->head.create_index));
        json_object_set_new(value, "ModifyIndex", json_integer((json_int_t)row->head.modify_index));
        return value;
}

static const char *name_in_model(void *model, enum acl_kind kind, const char *id)
{
        const struct acl_entry *entry = acl_model_get(model, kind, id);

        return entry != NULL ? entry->key : NULL;
}

json_t *acl_show(struct acl_model *model, const struct acl_entry *entry)
{
        return entry != NULL ? acl_show_row(entry->row, name_in_model, model) : NULL;
}

char *acl_document_text(enum acl_kind kind, const json_t *value)
{
        json_t *stored = acl_render(kind, value), *link;
        char *text;
        size_t i;

        json_object_del(stored, "CreateIndex");
        json_object_del(stored, "ModifyIndex");
        for (enum acl_kind linked = ACL_POLICIES; linked <= ACL_ROLES; linked++) {
                json_array_foreach(json_object_get(stored, acl_kinds[linked].many), i, link)
                {
                        json_object_del(link, "Name");
                }
        }
        text = json_dumps(stored, JSON_COMPACT);
        json_decref(stored);
        return text;
}

void acl_set_hash(enum acl_kind kind, json_t *value)
{
        uint8_t digest[32] = {0};
        char encoded[44], *text;

        json_object_del(value, "Hash");
        text = acl_document_text(kind, value);
        // A hash must not help to guess a secret that an operator chose.
        if (text != NULL) {
                const char *public = kind == ACL_TOKENS ? strstr(text, ",\"Description\":") : text;

                if (public != NULL)
                        gnutls_hash_fast(GNUTLS_DIG_SHA256, public, strlen(public), digest);
        }
        free(text);
        base64_encode(digest, sizeof(digest), encoded);
        json_object_set_new(value, "Hash", json_stringn(encoded, sizeof(encoded)));
}

uint64_t acl_expiry_ms(const json_t *token)
{
        struct timespec at;

        if (!timestamp_parse(json_text(token, "ExpirationTime"), &at) ||
            at.tv_sec == TIMESTAMP_ZERO_S)
                return 0;
        return at.tv_sec > 0 ? (uint64_t)at.tv_sec * 1000 + (uint64_t)at.tv_nsec / 1000000 : 1;
}

json_t *acl_list_find(const json_t *list, const char *member, const char *text)
{
        json_t *item;
        size_t i;

        json_array_foreach(list, i, item)
        {
                const char *own =
                    member != NULL ? json_text(item, member) : json_string_value(item);

                if (own != NULL && strcmp(own, text) == 0)
                        return item;
        }
        return NULL;
}
