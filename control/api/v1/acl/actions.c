// The ACL endpoints that are not about one kind of stored object.

#include "control/agent/acl/resolver.h"
#include "control/api/request/write.h"
#include "control/api/v1/acl/endpoints_internal.h"
#include "control/base/json/schema_fields.h"
#include "control/state/acl/methods/templates.h"

#define QUESTIONS_MAX 64
#define DECODE_FAILED "Failed to decode request body"

static void reply_bootstrap(const struct acl_exchange *exchange, json_t *answer)
{
        json_t *value = json_pack("{ss}", "ID", json_text(answer, "SecretID"));

        json_object_update_new(value, acl_render(ACL_TOKENS, answer));
        api_reply_value(exchange->request, value);
}

void api_acl_bootstrap(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXT("BootstrapSecret"));
        json_t *args;
        size_t length;

        if (!acl_http_enabled(app, request))
                return;
        http_request_body(request, &length);
        args =
            length > 0 ? acl_http_body(request, schema, "Request decoding failed") : json_object();
        // Whoever reaches one datacenter must not be able to claim another.
        json_object_set_new(args, "Datacenter", json_string(""));
        if (args != NULL || length == 0)
                acl_http_call(app, request, "ACL.BootstrapTokens", args, reply_bootstrap);
}

void api_acl_login(struct http_request *request, void *app)
{
        json_t *auth = acl_http_enabled(app, request)
                           ? acl_http_body(request, acl_login_schema, DECODE_FAILED)
                           : NULL;

        if (auth != NULL)
                acl_http_call(app, request, "ACL.Login",
                              json_pack("{soss}", "Auth", auth, "Token", ""), acl_reply_object);
}

void api_acl_logout(struct http_request *request, void *app)
{
        if (!acl_http_enabled(app, request))
                return;
        if (*api_secret(app, request) == '\0')
                http_reply_text(request, 401, "Supplied token does not exist");
        else
                acl_http_call(app, request, "ACL.Logout", json_object(), acl_reply_true);
}

void api_acl_replication(struct http_request *request, void *app)
{
        if (acl_http_enabled(app, request))
                acl_http_call(app, request, "ACL.ReplicationStatus", json_object(),
                              acl_reply_plain);
}

static void authorize_here(struct http_request *request, const json_t *questions)
{
        struct error error;
        json_t *answers = acl_authorize(api_identity(request), questions, &error);

        if (answers != NULL)
                api_reply_value(request, answers);
        else
                http_reply_text(request, 400, "%s", error.text);
}

void api_acl_authorize(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXT("Resource"), TEXT("Segment"), TEXT("Access"));
        char error[SCHEMA_ERROR_MAX];
        size_t length;
        const char *body = http_request_body(request, &length);
        json_t *questions;

        if (!acl_http_enabled(app, request))
                return;
        if (schema_parse(schema, 0, body, length, true, &questions, error) < 0) {
                http_reply_text(request, 400, DECODE_FAILED ": %s", error);
                return;
        }
        if (json_array_size(questions) > QUESTIONS_MAX)
                http_reply_text(request, 400,
                                "Refusing to process more than %d authorizations at once",
                                QUESTIONS_MAX);
        else if (api_is_elsewhere(app, api_options(request)->datacenter))
                acl_http_call(app, request, "ACL.Authorize",
                              json_pack("{sOsb}", "Requests", questions, "AllowStale", true),
                              acl_reply_plain);
        else
                authorize_here(request, questions);
        json_decref(questions);
}

static void preview(struct http_request *request, const char *name)
{
        json_t *variables = acl_http_body(request, acl_variables_schema, DECODE_FAILED);
        const char *variable = json_text(variables, "name"),
                   *fault = acl_template_check(name, variable);

        if (variables != NULL && fault != NULL)
                http_reply_text(request, 400, "validation error for templated policy: \"%s\": %s",
                                name, fault);
        else if (variables != NULL)
                api_reply_value(request, acl_template_policy(name, variable));
        json_decref(variables);
}

void api_acl_templates(struct http_request *request, void *app)
{
        const char *name = http_request_rest(request);
        json_t *all;

        if (!acl_http_enabled(app, request))
                return;
        all = acl_templates();
        if (strstr(http_request_route(request)->pattern, "policies") != NULL)
                api_reply_value(request, json_incref(all));
        else if (*name == '\0')
                http_reply_text(request, 400, "Missing templated policy Name");
        else if (acl_template_id(name) == NULL)
                http_reply_text(request, 400, "Invalid templated policy Name: %.200s", name);
        else if (http_request_method(request) == HTTP_POST)
                preview(request, name);
        else
                api_reply_value(request, json_incref(json_object_get(all, name)));
        json_decref(all);
}

static void on_token_set(void *pending, const char *error)
{
        struct http_request *request = api_pending_end(pending, NULL);

        if (request != NULL && error != NULL)
                http_reply_text(request, 500, "%s", error);
        else if (request != NULL)
                http_reply_empty(request, 200);
}

void api_agent_token(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXT("Token"));
        enum own_token which = config_token_parse(http_request_rest(request));
        struct api_pending *pending = NULL;
        struct api *api = app;
        json_t *body;

        if (!acl_http_enabled(api, request) || !api_parse_body(request, schema, 0, false, &body))
                return;
        if (which == OWN_TOKEN_COUNT)
                http_reply_text(request, 404, "Token \"%.200s\" is unknown",
                                http_request_rest(request));
        else
                pending = api_pending_create(api, request);
        if (pending != NULL)
                acl_set_agent_token(api->agent->acl_resolver, which, json_text(body, "Token"),
                                    on_token_set, pending);
        json_decref(body);
}
