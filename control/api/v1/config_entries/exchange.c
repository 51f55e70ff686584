#include "control/api/v1/config_entries/exchange.h"

#include <stdlib.h>
#include <string.h>

#include "control/agent/call.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/cache.h"
#include "control/api/request/call.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/text/duration.h"

struct exchange {
        struct api *api;
        struct http_request *request;
        const struct mesh_method *method;
        api_mesh_show_fn show; // or
        const struct api_mesh_list *list;
        struct task *call;
};

static void refuse(const struct exchange *exchange, const struct error *error)
{
        bool gets_intention = exchange->method == &mesh_intention_get;

        if (gets_intention && error->code == ERROR_NO_INTENTION)
                http_reply_text(exchange->request, 404, "%s", error->text);
        else if (gets_intention && error->code == ERROR_BAD_ID)
                http_reply_text(exchange->request, 400, "%s", error->text);
        else
                api_reply_error(exchange->request, error);
}

static void put_headers(const struct api *api, struct http_request *request, const json_t *reply)
{
        api_call_reply_meta(request, reply);
        if (mesh_has(reply, "ResultsFilteredByACLs"))
                http_reply_header(request, "X-Consul-Results-Filtered-By-ACLs", "true");
        if (api_route_of(request)->rules & RENEWED) {
                http_reply_header(request, "X-Consul-Effective-Consistency",
                                  query_consistency_name(api_options(request)));
                api_reply_cached(api, request);
        }
}

static void write_list(struct json_writer *w, const json_t *reply, const json_t *names,
                       const void *list)
{
        json_t *body = ((const struct api_mesh_list *)list)->show(reply, names);

        mesh_write(w, body);
        json_decref(body);
}

static json_t *names_of(const struct http_request *request)
{
        json_t *names = json_array();
        const char *name;

        for (size_t i = 0; (name = http_request_param_at(request, "name", i)) != NULL; i++)
                json_array_append_new(names, json_string_nocheck(name));
        return names;
}

static void on_done(void *arg, const struct error *error, json_t *reply)
{
        const struct exchange exchange = *(struct exchange *)arg;
        struct http_request *request = exchange.request;
        struct json_writer w;
        json_t *body;

        free(arg);
        http_request_on_cancel(request, NULL, NULL);
        if (error != NULL) {
                refuse(&exchange, error);
                return;
        }
        if (exchange.method->flags & MESH_BLOCKS)
                put_headers(exchange.api, request, reply);
        if (exchange.list != NULL) {
                api_call_reply(exchange.api, request, write_list, reply, names_of(request),
                               exchange.list);
                return;
        }
        body = exchange.show(request, reply);
        if (body == NULL)
                return;
        json_writer_init(&w, http_request_pretty(request));
        mesh_write(&w, body);
        json_decref(body);
        http_reply_json(request, 200, &w);
}

static void on_cancelled(void *arg)
{
        struct exchange *exchange = arg;

        task_cancel(exchange->call);
        free(exchange);
}

static void ask(struct api *api, struct http_request *request, const struct mesh_method *method,
                json_t *take_args, api_mesh_show_fn show, const struct api_mesh_list *list)
{
        struct exchange *exchange;

        if (!(method->flags & MESH_WRITES) && !api_call_add_options(api, request, take_args)) {
                json_decref(take_args);
                return;
        }
        if (!(method->flags & MESH_WRITES))
                mesh_put_text(take_args, "Filter", api_options(request)->filter);
        mesh_put_text(take_args, "Datacenter", api_options(request)->datacenter);
        mesh_put_text(take_args, "Token", api_secret(api, request));
        exchange = memory_get(sizeof(*exchange));
        *exchange = (struct exchange){
            api,
            request,
            method,
            show,
            list,
            call_for(api_caller_hash(request),
                     mesh_call(api->agent, method, take_args, on_done, exchange))};
        http_request_on_cancel(request, on_cancelled, exchange);
}

void api_mesh_ask(struct api *api, struct http_request *request, const struct mesh_method *method,
                  json_t *take_args, api_mesh_show_fn show)
{
        ask(api, request, method, take_args, show, NULL);
}

void api_mesh_ask_list(struct api *api, struct http_request *request,
                       const struct mesh_method *method, json_t *take_args,
                       const struct api_mesh_list *list)
{
        ask(api, request, method, take_args, NULL, list);
}

json_t *api_mesh_body(const struct http_request *request, const struct schema_field *schema,
                      enum schema_source source, struct error *error)
{
        static const struct schema_field no_fields[] = {{0}};
        size_t len;
        const char *text = http_request_body(request, &len);
        json_t *body = json_read(text, len, JSON_DISABLE_EOF_CHECK, NULL), *decoded = NULL;

        if (!json_is_object(body)) {
                // The schema's parser has Go's words for what is wrong.
                if (schema_parse(no_fields, SCHEMA_IGNORE_UNKNOWN, text, len, false, &decoded,
                                 error->text) == 0)
                        mesh_fail(error, "the body is no JSON object");
                json_decref(decoded);
                json_decref(body);
                return NULL;
        }
        if (schema == NULL)
                return body;
        decoded = schema_decode(schema, body, source, error);
        json_decref(body);
        return decoded;
}
