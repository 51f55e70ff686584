#include <stdlib.h>

#include "control/agent/acl/call.h"
#include "control/agent/acl/resolver.h"
#include "control/api/v1/acl/endpoints_internal.h"
#include "control/base/text/duration.h"

#define NS_PER_MS 1000000

bool acl_http_enabled(const struct api *api, struct http_request *request)
{
        if (acl_resolver_enabled(api->agent->acl_resolver))
                return true;
        http_reply_text(request, 401, ACL_DISABLED_TEXT);
        return false;
}

json_t *acl_http_body(struct http_request *request, const struct schema_field *schema,
                      const char *context)
{
        char error[SCHEMA_ERROR_MAX];
        size_t length;
        const char *body = http_request_body(request, &length);
        json_t *value;

        if (schema_parse(schema, SCHEMA_EMPTY_ITEMS, body, length, false, &value, error) == 0)
                return value;
        http_reply_text(request, 400, "%s: %s%s", context, error,
                        strstr(error, "unknown field \"Namespace\"") != NULL
                            ? " - Namespaces are a Consul Enterprise feature"
                            : "");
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

static void reply_error(const struct acl_exchange *exchange, const char *error)
{
        struct http_request *request = exchange->request;

        if (http_request_method(request) == HTTP_DELETE &&
            strstr(error, ACL_NOT_FOUND_TEXT) != NULL)
                http_reply_text(request, 404, "Cannot find %s to delete",
                                acl_kinds[exchange->method->kind].noun);
        else if (strstr(error, ACL_NO_BOOTSTRAP_TEXT) != NULL)
                http_reply_text(request, 403, ACL_DENIED_TEXT ": %s", error);
        else if (strstr(error, "rate limit exceeded") != NULL)
                http_reply_text(request, 429, "%s", error);
        else
                api_reply_refusal(request, error);
}

static void reply_meta(struct http_request *request, const json_t *answer)
{
        http_reply_header_uint(request, "X-Consul-Index",
                               (uint64_t)json_schema_int(answer, "Index"));
        http_reply_header(request, "X-Consul-KnownLeader",
                          json_schema_bool(answer, "KnownLeader") ? "true" : "false");
        http_reply_header_uint(request, "X-Consul-LastContact",
                               (uint64_t)json_schema_int(answer, "LastContact") / NS_PER_MS);
        http_reply_header(request, "X-Consul-Query-Backend", "blocking-query");
}

static void on_answer(void *arg, json_t *answer, const char *error)
{
        struct acl_exchange *exchange = arg;

        http_request_on_cancel(exchange->request, NULL, NULL);
        if (json_object_get(answer, "Index") != NULL)
                reply_meta(exchange->request, answer);
        if (error != NULL)
                reply_error(exchange, error);
        else
                exchange->reply(exchange, answer);
        free(exchange);
}

static void on_cancel(void *arg)
{
        struct acl_exchange *exchange = arg;

        acl_call_cancel(exchange->call);
        free(exchange);
}

// returns  false when the request has been refused.
static bool add_read_options(struct api *api, struct http_request *request, json_t *args)
{
        const struct query_options *options = api_options(request);
        const uint64_t index = options->min_index, wait_ms = api_wait_ms(api, options->max_wait_ns);

        if (!api_check_consistency(request) || !api_check_wait(request))
                return false;
        json_object_update_new(args, json_pack("{sIsIsbsbsI}", "MinQueryIndex",
                                               (json_int_t)(index < INT64_MAX ? index : INT64_MAX),
                                               "MaxQueryTime", (json_int_t)wait_ms * NS_PER_MS + 1,
                                               "AllowStale", options->stale, "RequireConsistent",
                                               options->consistent, "MaxStaleDuration",
                                               (json_int_t)options->max_stale_ns));
        return true;
}

void acl_http_call(struct api *api, struct http_request *request, const char *method,
                   json_t *take_args, acl_reply_fn *reply)
{
        struct acl_exchange *exchange;

        if (http_request_method(request) == HTTP_GET &&
            !add_read_options(api, request, take_args)) {
                json_decref(take_args);
                return;
        }
        json_object_update_missing_new(
            take_args,
            json_pack("{soso}", "Token", json_string_nocheck(api_secret(api, request)),
                      "Datacenter", json_string_nocheck(api_options(request)->datacenter)));
        exchange = malloc(sizeof(*exchange));
        if (exchange != NULL)
                *exchange = (struct acl_exchange){request, acl_method_find(method), reply,
                                                  acl_call_start(api->agent->acl_resolver, method,
                                                                 json_incref(take_args), on_answer,
                                                                 exchange)};
        json_decref(take_args);
        if (exchange != NULL && exchange->call != NULL) {
                http_request_on_cancel(request, on_cancel, exchange);
                return;
        }
        free(exchange);
        http_reply_text(request, 500, "out of memory");
}
