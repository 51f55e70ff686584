// GET /v1/acl/why?operation=service:write&name=web[&accessor=ID]: which rule decides.

#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/call.h"
#include "control/agent/acl/caller.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_text.h"
#include "control/state/acl/explain.h"
#include "control/state/acl/methods/grant.h"
#include "control/state/acl/methods/request.h"

struct inquiry {
        struct agent *agent;
        struct http_request *request;
        enum acl_resource resource;
        enum acl_access access;
        struct task *call;
};

static bool is_about_tree(const struct inquiry *inquiry)
{
        return strcmp(api_param(inquiry->request, "operation"), ACL_OPERATION_TREE) == 0;
}

static bool is_allowed(const struct inquiry *inquiry, const struct acl_identity *subject)
{
        return (is_about_tree(inquiry) ? acl_allows_all : acl_allows)(
            subject, inquiry->resource, inquiry->access, api_param(inquiry->request, "name"));
}

// @grant  the subject's, or NULL.
static void reply(const struct inquiry *inquiry, const struct acl_identity *subject,
                  const json_t *grant)
{
        const char *name = api_param(inquiry->request, "name");
        json_t *answer = is_about_tree(inquiry)
                             ? acl_explain_tree(subject, name)
                             : acl_explain(subject, inquiry->resource, inquiry->access, name);

        if (json_object_set_new(answer, "AccessorID", json_string(acl_identity_accessor(subject))) <
            0) {
                json_decref(answer);
                http_reply_text(inquiry->request, 400, "name must be UTF-8");
                return;
        }
        if (grant != NULL)
                json_object_update_new(answer,
                                       acl_grant_fault(grant, inquiry->agent->config->datacenter));
        json_object_set_new(
            answer, "Skipped",
            acl_grant_skipped(grant, inquiry->agent->config->datacenter, inquiry->resource, name));
        api_reply_value(inquiry->request, answer);
}

static bool is_local_elsewhere(const struct agent *agent, const json_t *answer)
{
        return json_is_true(json_object_get(json_object_get(answer, "Token"), "Local")) &&
               !text_equal_fold(json_text(answer, "SourceDatacenter"), agent->config->datacenter);
}

static bool is_unknown(const struct error *error)
{
        return error->code == ERROR_ACL_NOT_FOUND || error->code == ERROR_BAD_ID;
}

static void on_token(void *take_inquiry, const struct error *error, json_t *answer)
{
        struct inquiry *inquiry = take_inquiry;
        struct http_request *request = inquiry->request;
        json_t *grant = acl_grant_of_expanded(answer);

        http_request_on_cancel(request, NULL, NULL);
        if (*api_param(request, "accessor") == '\0') {
                reply(inquiry, api_identity(request), grant);
        } else if (error != NULL && !is_unknown(error)) {
                api_reply_error(request, error);
        } else if (grant == NULL || is_local_elsewhere(inquiry->agent, answer)) {
                http_reply_text(request, 404,
                                "no valid token of this datacenter has that accessor ID");
        } else {
                struct acl_identity *subject =
                    acl_resolver_compile(inquiry->agent->acl_resolver, grant);

                reply(inquiry, subject, grant);
                acl_identity_release(subject);
        }
        json_decref(grant);
        free(inquiry);
}

static void on_cancelled(void *take_inquiry)
{
        struct inquiry *inquiry = take_inquiry;

        task_cancel(inquiry->call);
        free(inquiry);
}

// By a call, because a secondary datacenter may not store the token.
static void read_token(const struct inquiry *asked, const char *secret)
{
        const char *accessor = api_param(asked->request, "accessor"),
                   *own = *secret != '\0' ? secret : ACL_ANONYMOUS_SECRET;
        const bool is_self = *accessor == '\0';
        struct inquiry *inquiry = memory_get(sizeof(*inquiry));

        *inquiry = *asked;
        inquiry->call = acl_call(asked->agent, acl_method_find("ACL.TokenRead"),
                                 json_pack("{sososssbsb}", "Token", json_string_nocheck(secret),
                                           "TokenID", json_string_nocheck(is_self ? own : accessor),
                                           "TokenIDType", is_self ? "secret" : "accessor",
                                           "Expanded", true, "AllowStale", true),
                                 on_token, inquiry);
        http_request_on_cancel(asked->request, on_cancelled, inquiry);
}

void api_acl_why(struct http_request *request, void *app)
{
        const struct api *api = app;
        const bool is_self = *api_param(request, "accessor") == '\0';
        struct inquiry inquiry = {.agent = api->agent, .request = request};

        if (api_identity(request) == NULL) {
                http_reply_text(request, 401, "ACL support disabled");
                return;
        }
        if (!acl_operation_parse(api_param(request, "operation"), &inquiry.resource,
                                 &inquiry.access)) {
                http_reply_text(request, 400,
                                "operation must be RESOURCE:read, RESOURCE:write, key:list "
                                "or " ACL_OPERATION_TREE);
                return;
        }
        if (!api_check_read(app, request) ||
            (!is_self && !api_require(request, ACL_ACL, ACL_READ, "")))
                return;
        if (is_self && is_allowed(&inquiry, api_identity(request)))
                reply(&inquiry, api_identity(request), NULL);
        else
                read_token(&inquiry, api_secret(api, request));
}
