#include <stdlib.h>

#include "control/agent/acl/call.h"
#include "control/agent/acl/resolver.h"
#include "control/agent/call.h"
#include "control/api/request/call.h"
#include "control/api/request/read.h"
#include "control/api/v1/acl/endpoints_internal.h"
#include "control/base/bytes/memory.h"

bool acl_http_enabled(const struct api *api, struct http_request *request)
{
        if (acl_resolver_enabled(api->agent->acl_resolver))
                return true;
        http_reply_text(request, 401, "%s", error_of(ERROR_ACL_DISABLED)->text);
        return false;
}

json_t *acl_http_body(struct http_request *request, const struct schema_field *schema,
                      const char *context)
{
        char error[SCHEMA_ERROR_MAX];
        size_t length;
        const char *body = http_request_body(request, &length);
        json_t *value;

        if (schema_parse(schema, SCHEMA_EMPTY_ITEMS | SCHEMA_EXPLAIN_NAMESPACE, body, length, false,
                         &value, error) == 0)
                return value;
        http_reply_text(request, 400, "%s: %s", context, error);
        return NULL;
}

void acl_reply_plain(const struct acl_exchange *exchange, json_t *answer)
{
        api_reply_value(exchange->request, json_incref(answer));
}

void acl_reply_object(const struct acl_exchange *exchange, json_t *answer)
{
        api_reply_value(exchange->request, acl_render(exchange->method->kind, answer));
}

void acl_reply_true(const struct acl_exchange *exchange, json_t *answer)
{
        struct json_writer w;

        (void)answer;
        json_writer_init(&w, http_request_pretty(exchange->request));
        json_writer_bool(&w, true);
        http_reply_json(exchange->request, 200, &w);
}

static void reply_error(const struct acl_exchange *exchange, const struct error *error)
{
        struct http_request *request = exchange->request;

        if (http_request_method(request) == HTTP_DELETE && error->code == ERROR_ACL_NOT_FOUND)
                http_reply_text(request, 404, "Cannot find %s to delete",
                                acl_kinds[exchange->method->kind].noun);
        else if (error->code == ERROR_ACL_NO_BOOTSTRAP)
                http_reply_text(request, 403, ERROR_ACL_DENIED_TEXT ": %s", error->text);
        else if (error_is_rate_limit(error))
                http_reply_text(request, 429, "%s", error->text);
        else
                api_reply_error(request, error);
}

static void on_answer(void *arg, const struct error *error, json_t *answer)
{
        struct acl_exchange *exchange = arg;

        http_request_on_cancel(exchange->request, NULL, NULL);
        if (json_object_get(answer, "Index") != NULL)
                api_call_reply_meta(exchange->request, answer);
        if (error != NULL)
                reply_error(exchange, error);
        else
                exchange->reply(exchange, answer);
        free(exchange);
}

static void on_cancel(void *arg)
{
        struct acl_exchange *exchange = arg;

        task_cancel(exchange->call);
        free(exchange);
}

void acl_http_call(struct api *api, struct http_request *request, const char *method,
                   json_t *take_args, acl_reply_fn *reply)
{
        struct acl_exchange *exchange;

        if (http_request_method(request) == HTTP_GET &&
            !api_call_add_options(api, request, take_args)) {
                json_decref(take_args);
                return;
        }
        json_object_update_missing_new(
            take_args,
            json_pack("{soso}", "Token", json_string_nocheck(api_secret(api, request)),
                      "Datacenter", json_string_nocheck(api_options(request)->datacenter)));
        exchange = memory_get(sizeof(*exchange));
        *exchange = (struct acl_exchange){api, request, acl_method_find(method), reply, NULL};
        exchange->call =
            call_for(api_caller_hash(request),
                     acl_call(api->agent, exchange->method, take_args, on_answer, exchange));
        http_request_on_cancel(request, on_cancel, exchange);
}
