// GET /v1/acl/why?operation=service:write&name=web[&accessor=ID]: which rule decides.

#include "control/agent/rights/rights.h"
#include "control/api/handlers.h"
#include "control/api/read.h"
#include "control/api/relay.h"
#include "control/state/acl/explain.h"

// returns  NULL when the request has been refused.
static const struct acl_identity *subject_of(const struct api *api, struct http_request *request)
{
        const char *accessor = api_param(request, "accessor"), *secret, *error = NULL;
        const struct acl_identity *identity = NULL;

        if (*accessor == '\0')
                return api_identity(request);
        if (!api_require(request, ACL_ACL, ACL_READ, ""))
                return NULL;
        secret = tokens_secret_of(api->agent->tokens, accessor);
        if (secret != NULL)
                identity = tokens_resolve(api->agent->tokens, secret, &error);
        if (identity == NULL)
                http_reply_text(request, 404,
                                "no valid token of this datacenter has that accessor ID");
        return identity;
}

void api_acl_why(struct http_request *request, void *app)
{
        const struct acl_identity *subject;
        enum acl_resource resource;
        enum acl_access access;
        json_t *answer;

        if (api_identity(request) == NULL) {
                http_reply_text(request, 401, "ACL support disabled");
                return;
        }
        if (!acl_operation_parse(api_param(request, "operation"), &resource, &access)) {
                http_reply_text(request, 400,
                                "operation must be RESOURCE:read, RESOURCE:write or key:list");
                return;
        }
        subject = api_check_read(app, request) ? subject_of(app, request) : NULL;
        if (subject == NULL)
                return;
        answer = acl_explain(subject, resource, access, api_param(request, "name"));
        if (json_object_set_new(answer, "AccessorID",
                                json_string(acl_identity_accessor(subject))) == 0) {
                api_reply_value(request, answer);
                return;
        }
        json_decref(answer);
        http_reply_text(request, 400, "name must be UTF-8");
}
