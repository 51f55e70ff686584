// The endpoints that tokens, policies, roles, binding rules and auth methods have alike.

#include <stdio.h>

#include "control/api/request/call.h"
#include "control/api/v1/acl/endpoints_internal.h"
#include "control/base/text/timestamp.h"

#define CLONE "/clone"

static const struct wording {
        const char *path; // what its paths begin with
        const char *missing, *mismatch;
} wordings[] = {
    [ACL_TOKENS] = {"/v1/acl/token", "token AccessorID", "Token Accessor ID"},
    [ACL_POLICIES] = {"/v1/acl/polic", "policy ID", "Policy ID"},
    [ACL_ROLES] = {"/v1/acl/role", "role ID", "Role ID"},
    [ACL_BINDING_RULES] = {"/v1/acl/binding-rule", "binding rule ID", "BindingRule ID"},
    [ACL_AUTH_METHODS] = {"/v1/acl/auth-method", "auth method name", "AuthMethod Name"},
};

static enum acl_kind kind_of(const struct http_request *request)
{
        enum acl_kind kind = ACL_TOKENS;

        while (kind < ACL_AUTH_METHODS &&
               strstr(http_request_route(request)->pattern, wordings[kind].path) == NULL)
                kind++;
        return kind;
}

// @verb  "Read" for ACL.PolicyRead.
static void call(struct api *api, struct http_request *request, const char *verb, json_t *take_args,
                 acl_reply_fn *reply)
{
        char method[48];

        snprintf(method, sizeof(method), "ACL.%s%s", acl_kinds[kind_of(request)].one, verb);
        acl_http_call(api, request, method, take_args, reply);
}

// --- Reads.

// returns  a new array, or NULL for an empty list.
static json_t *shape_all(enum acl_kind kind, const json_t *list,
                         json_t *(*shape)(enum acl_kind kind, const json_t *value))
{
        json_t *shaped = json_array_size(list) > 0 ? json_array() : NULL;

        for (size_t i = 0; i < json_array_size(list); i++)
                json_array_append_new(shaped, shape(kind, json_array_get(list, i)));
        return shaped;
}

static json_t *expansion_of(const json_t *answer)
{
        return json_pack(
            "{so?so?snsnssssss}", "ExpandedPolicies",
            shape_all(ACL_POLICIES, json_object_get(answer, "ExpandedPolicies"), acl_render),
            "ExpandedRoles",
            shape_all(ACL_ROLES, json_object_get(answer, "ExpandedRoles"), acl_render),
            "NamespaceDefaultPolicyIDs", "NamespaceDefaultRoleIDs", "AgentACLDefaultPolicy",
            json_text(answer, "AgentACLDefaultPolicy"), "AgentACLDownPolicy",
            json_text(answer, "AgentACLDownPolicy"), "ResolvedByAgent",
            json_text(answer, "ResolvedByAgent"));
}

static void reply_one(const struct acl_exchange *exchange, json_t *answer)
{
        enum acl_kind kind = exchange->method->kind;
        json_t *value = json_object_get(answer, acl_kinds[kind].one);

        if (!json_is_object(value)) {
                http_reply_text(exchange->request, 404,
                                "Requested %s does not exist: " ERROR_ACL_NOT_FOUND_TEXT,
                                acl_kinds[kind].noun);
                return;
        }
        value = acl_render(kind, value);
        if (*json_text(answer, "ResolvedByAgent") != '\0')
                json_object_update_new(value, expansion_of(answer));
        api_reply_value(exchange->request, value);
}

static void write_list(struct json_writer *w, const json_t *answer, const json_t *names,
                       const void *method)
{
        const enum acl_kind kind = ((const struct acl_method *)method)->kind;
        const json_t *text = json_object_get(answer, "Text");
        json_t *list;

        (void)names;
        if (json_string_length(text) > 0) {
                json_writer_raw(w, json_string_value(text), json_string_length(text));
                return;
        }
        list = shape_all(kind, json_object_get(answer, acl_kinds[kind].many), acl_render_item);
        api_write_value(w, list != NULL ? list : json_array());
}

static void reply_list(const struct acl_exchange *exchange, json_t *answer)
{
        api_call_reply(exchange->api, exchange->request, write_list, answer, NULL,
                       exchange->method);
}

void api_acl_list(struct http_request *request, void *app)
{
        static const struct {
                enum acl_kind kind;
                const char *param, *argument;
        } filters[] = {
            {ACL_TOKENS, "policy", "Policy"},
            {ACL_TOKENS, "role", "Role"},
            {ACL_TOKENS, "authmethod", "AuthMethod"},
            {ACL_TOKENS, "servicename", "ServiceName"},
            {ACL_ROLES, "policy", "Policy"},
            {ACL_BINDING_RULES, "authmethod", "AuthMethod"},
        };
        json_t *args;

        if (!acl_http_enabled(app, request))
                return;
        if (kind_of(request) == ACL_TOKENS && *api_param(request, "authmethod-ns") != '\0') {
                http_reply_text(request, 400,
                                "Invalid query parameter: \"authmethod-ns\" - Namespaces are a "
                                "Consul Enterprise feature");
                return;
        }
        args = json_pack("{sbsbsb}", "IncludeLocal", true, "IncludeGlobal", true, "Text",
                         !http_request_pretty(request));
        for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
                if (filters[i].kind == kind_of(request))
                        json_object_set_new(
                            args, filters[i].argument,
                            json_string_nocheck(api_param(request, filters[i].param)));
        }
        call(app, request, "List", args, reply_list);
}

void api_acl_by_name(struct http_request *request, void *app)
{
        const struct acl_kind_info *info = &acl_kinds[kind_of(request)];
        const char *name = http_request_rest(request);

        if (!acl_http_enabled(app, request))
                return;
        if (*name == '\0')
                http_reply_text(request, 400, "Missing %s Name", info->noun);
        else
                call(app, request, "Read",
                     json_pack("{s+o}", info->one, "Name", json_string_nocheck(name)), reply_one);
}

void api_acl_token_self(struct http_request *request, void *app)
{
        if (acl_http_enabled(app, request))
                call(app, request, "Read",
                     json_pack("{soss}", "TokenID", json_string_nocheck(api_secret(app, request)),
                               "TokenIDType", "secret"),
                     reply_one);
}

// --- Writes.

// returns  a new reference, or NULL when the request has been refused.
static json_t *read_body(struct http_request *request, enum acl_kind kind)
{
        static const char *const times[] = {"ExpirationTime", "CreateTime", NULL};
        struct timespec at;
        char context[48];
        json_t *value;

        snprintf(context, sizeof(context), "%s decoding failed", acl_kinds[kind].one);
        value = acl_http_body(request, acl_schemas[kind], context);
        if (json_object_get(value, "Config") != NULL &&
            !json_is_object(json_object_get(value, "Config"))) {
                http_reply_text(request, 400,
                                "%s: json: cannot unmarshal into field Config of type object",
                                context);
                json_decref(value);
                return NULL;
        }
        for (const char *const *name = times; *name != NULL; name++) {
                const char *text = json_string_value(json_object_get(value, *name));

                if (text != NULL &&
                    (strlen(text) >= TIMESTAMP_TEXT_MAX || !timestamp_parse(text, &at))) {
                        http_reply_text(
                            request, 400,
                            "%s: parsing time \"%.100s\" as \"2006-01-02T15:04:05Z07:00\"", context,
                            text);
                        json_decref(value);
                        return NULL;
                }
        }
        return value;
}

static void write_object(struct api *api, struct http_request *request, enum acl_kind kind,
                         json_t *value)
{
        const struct acl_kind_info *info = &acl_kinds[kind];
        const char *id = http_request_rest(request), *given = json_text(value, info->id),
                   *last = strrchr(id, '/');
        bool is_new = strrchr(http_request_route(request)->pattern, '/')[1] != '\0';
        bool is_clone = kind == ACL_TOKENS && last != NULL && strcmp(last, CLONE) == 0;
        bool may_name_itself =
            (kind == ACL_TOKENS && is_new) || (kind == ACL_AUTH_METHODS && *id == '\0');
        json_t *args;

        if (is_clone || *given == '\0') {
                json_object_set_new(
                    value, info->id,
                    json_stringn_nocheck(id, strlen(id) - (is_clone ? strlen(CLONE) : 0)));
        } else if (kind == ACL_POLICIES && is_new) {
                http_reply_text(request, 400, "Cannot specify the ID when creating a new policy");
                return;
        } else if (!may_name_itself && strcmp(given, id) != 0) {
                http_reply_text(request, 400, "%s in URL and payload do not match",
                                wordings[kind].mismatch);
                return;
        }
        args = json_pack("{sOsb}", kind == ACL_TOKENS ? "ACLToken" : info->one, value, "Create",
                         is_new || is_clone);
        call(api, request, is_clone ? "Clone" : "Set", args, acl_reply_object);
}

void api_acl_object(struct http_request *request, void *app)
{
        enum acl_kind kind = kind_of(request);
        const char *id = http_request_rest(request), *argument = acl_kinds[kind].id_arg;

        if (!acl_http_enabled(app, request))
                return;
        if (http_request_method(request) == HTTP_PUT) {
                json_t *value = read_body(request, kind);

                if (value != NULL)
                        write_object(app, request, kind, value);
                json_decref(value);
        } else if (*id == '\0') {
                http_reply_text(request, 400, "Missing %s", wordings[kind].missing);
        } else if (http_request_method(request) == HTTP_DELETE) {
                call(app, request, "Delete", json_pack("{so}", argument, json_string_nocheck(id)),
                     acl_reply_true);
        } else {
                call(app, request, "Read",
                     json_pack("{sosssb}", argument, json_string_nocheck(id), "TokenIDType",
                               "accessor", "Expanded",
                               http_request_param(request, "expanded") != NULL),
                     reply_one);
        }
}
