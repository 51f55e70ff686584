#include <string.h>

#include "control/api/v1/config_entries/endpoints.h"
#include "control/api/v1/config_entries/exchange.h"
#include "control/base/json/schema_fields.h"
#include "control/base/text/strconv.h"
#include "control/state/fsm/virtual_ip.h"
#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/entries/entry.h"

// The Kind and Name at the path's end; the latter is there, perhaps empty, after a slash.
static json_t *named_by(const struct http_request *request)
{
        json_t *path = mesh_string(http_request_rest(request)), *named;
        const char *text = json_string_value(path);
        size_t len;

        if (text == NULL)
                return NULL;
        len = strcspn(text, "/");
        named = json_pack("{ss%ss*}", "Kind", text, len, "Name",
                          text[len] == '/' ? text + len + 1 : NULL);
        json_decref(path);
        return named;
}

static json_t *show_entry(struct http_request *request, const json_t *reply)
{
        const char *path = http_request_rest(request);
        size_t len = strcspn(path, "/");

        if (mesh_has(reply, "Entry"))
                return entry_show(json_object_get(reply, "Entry"));
        http_reply_text(request, 404, "Config entry not found for \"%.*s\" / \"%.200s\"", (int)len,
                        path, path + len + 1);
        return NULL;
}

static json_t *show_entries(const json_t *reply, const json_t *names)
{
        json_t *list = json_array(), *entry;

        (void)names;
        for (size_t i = 0; (entry = mesh_at(reply, "Entries", i)) != NULL; i++)
                json_array_append_new(list, entry_show(entry));
        return list;
}

void api_config_get(struct http_request *request, void *app)
{
        static const struct api_mesh_list entries = {show_entries};
        json_t *args = named_by(request);

        if (mesh_has(args, "Name"))
                api_mesh_ask(app, request, &mesh_entry_get, args, show_entry);
        else
                api_mesh_ask_list(app, request, &mesh_entry_list, args, &entries);
}

static json_t *show_outcome(struct http_request *request, const json_t *reply)
{
        if (http_request_method(request) == HTTP_DELETE && *api_param(request, "cas") == '\0')
                return json_object();
        return json_boolean(mesh_count(reply, "Value Deleted") > 0);
}

static void change(struct api *api, struct http_request *request, const struct mesh_method *method,
                   const char *op, json_t *entry)
{
        const char *cas = api_param(request, "cas");
        uint64_t index = 0;
        const char *fault = *cas != '\0' ? go_parse_uint(cas, &index) : NULL;

        if (fault != NULL) {
                http_reply_text(request, 500, "strconv.ParseUint: parsing \"%.60s\": %s", cas,
                                fault);
                return;
        }
        json_object_set_new(entry, "ModifyIndex",
                            json_integer((json_int_t)(index < INT64_MAX ? index : INT64_MAX)));
        api_mesh_ask(api, request, method,
                     json_pack("{ss+sO}", "Op", op, *cas != '\0' ? "-cas" : "", "Entry", entry),
                     show_outcome);
}

void api_config_put(struct http_request *request, void *app)
{
        struct error error = {0};
        json_t *body = api_mesh_body(request, NULL, SCHEMA_FROM_USER, &error);
        json_t *entry = body != NULL ? entry_decode(body, &error) : NULL;

        if (entry != NULL)
                change(app, request, &mesh_entry_apply, "upsert", entry);
        else
                http_reply_text(request, 400, "Request decoding failed: %s", error.text);
        json_decref(entry);
        json_decref(body);
}

void api_config_delete(struct http_request *request, void *app)
{
        json_t *entry = named_by(request);
        struct error error = {0};

        if (!mesh_has(entry, "Name"))
                http_reply_text(request, 404, "Must provide both a kind and name to delete");
        else if (entry_kind_find(json_text(entry, "Kind"), &error) == NULL)
                http_reply_text(request, 400, "%s", error.text);
        else
                change(app, request, &mesh_entry_delete, "delete", entry);
        json_decref(entry);
}

static json_t *show_chain(struct http_request *request, const json_t *reply)
{
        (void)request;
        return json_pack("{so}", "Chain",
                         schema_show(chain_schema, json_object_get(reply, "Chain")));
}

void api_discovery_chain(struct http_request *request, void *app)
{
        static SCHEMA(overrides, OBJECT("OverrideMeshGateway", mesh_gateway_schema),
                      TEXT("OverrideProtocol"), DURATION("OverrideConnectTimeout"));
        struct error error = {0};
        json_t *args = http_request_method(request) == HTTP_POST
                           ? api_mesh_body(request, overrides, SCHEMA_FROM_ANY, &error)
                           : json_object();
        const json_t *gateway = json_object_get(args, "OverrideMeshGateway");

        mesh_put_text(args, "Name", http_request_rest(request));
        mesh_put_text(args, "EvaluateInDatacenter", api_param(request, "compile-dc"));
        if (*http_request_rest(request) == '\0')
                http_reply_text(request, 400, "Missing chain name");
        else if (args == NULL)
                http_reply_text(request, 400, "Request decoding failed: %s", error.text);
        else if (gateway != NULL && !mesh_is(gateway, "Mode", "none local remote"))
                http_reply_text(request, 400, "Invalid OverrideMeshGateway.Mode parameter");
        else
                api_mesh_ask(app, request, &mesh_chain_get, json_incref(args), show_chain);
        json_decref(args);
}

static json_t *show_linked(struct http_request *request, const json_t *reply)
{
        json_t *shown = schema_show(mesh_gateway_services.reply.schema, reply),
               *list = json_array();

        http_reply_header(request, "X-Consul-Effective-Consistency",
                          query_consistency_name(api_options(request)));
        json_array_extend(list, json_object_get(shown, "Services"));
        json_decref(shown);
        return list;
}

void api_gateway_services(struct http_request *request, void *app)
{
        const char *name = http_request_rest(request);

        if (*name == '\0')
                http_reply_text(request, 400, "Missing gateway name");
        else
                api_mesh_ask(app, request, &mesh_gateway_services,
                             json_pack("{so}", "ServiceName", mesh_string(name)), show_linked);
}

static json_t *show_assigned(struct http_request *request, const json_t *reply)
{
        (void)request;
        return schema_show(mesh_virtual_ip_assign.reply.schema, reply);
}

void api_virtual_ip_assign(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXT("Datacenter"), TEXT("Service"), TEXTS("ManualVIPs"));
        struct error error = {0};
        json_t *args = api_mesh_body(request, schema, SCHEMA_FROM_BODY, &error);

        if (args != NULL)
                api_mesh_ask(app, request, &mesh_virtual_ip_assign, args, show_assigned);
        else
                http_reply_text(request, 400, "Request decode failed: %s", error.text);
}
