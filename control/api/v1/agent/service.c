#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "control/api/request/acl/check_token.h"
#include "control/api/request/acl/local_state.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/agent/listing.h"
#include "control/api/v1/handlers.h"
#include "control/base/filter/filter.h"
#include "control/base/json/json_read.h"
#include "control/base/text/strconv.h"
#include "control/local/services/definition/definition.h"
#include "control/local/services/definition/sidecar.h"
#include "control/local/services/local.h"
#include "control/state/query/mesh_rules.h"

// Whether a service speaks the mesh's protocol itself, without a proxy.
static bool is_native(const struct catalog_service *service)
{
        json_t *connect =
            service->connect_json[0] != '\0' ? json_read_text(service->connect_json) : NULL;
        bool native = json_schema_bool(connect, "Native");

        json_decref(connect);
        return native;
}

void api_write_agent_service(const struct api_view *view, struct json_writer *w,
                             const struct catalog_service *service, const char *hash)
{
        json_writer_begin_object(w);
        if (service->kind[0] != '\0')
                json_writer_put_string(w, "Kind", service->kind);
        json_writer_put_string(w, "ID", service->id);
        json_writer_put_string(w, "Service", service->name);
        api_put_list(w, "Tags", &service->tags);
        api_put_map(w, "Meta", &service->meta, false);
        json_writer_put_int(w, "Port", service->port);
        json_writer_put_string(w, "Address", service->address);
        if (service->socket_path[0] != '\0')
                json_writer_put_string(w, "SocketPath", service->socket_path);
        api_put_service_addresses(w, "TaggedAddresses", &service->tagged_addresses);
        api_put_weights(w, "Weights", service);
        json_writer_put_bool(w, "EnableTagOverride", service->enable_tag_override);
        if (service->kind[0] != '\0' && strcmp(service->kind, "typical") != 0)
                api_put_json(w, "Proxy", service->proxy_json, "{}");
        if (is_native(service))
                api_put_json(w, "Connect", "", "{\"Native\":true}");
        if (hash != NULL)
                json_writer_put_string(w, "ContentHash", hash);
        json_writer_put_string(w, "Datacenter", view->datacenter);
        // Unlike the catalog, the agent shows an empty region or zone.
        if (*service->locality.region != '\0' || *service->locality.zone != '\0') {
                json_writer_key(w, "Locality");
                json_writer_begin_object(w);
                json_writer_put_string(w, "Region", service->locality.region);
                json_writer_put_string(w, "Zone", service->locality.zone);
                json_writer_end_object(w);
        }
        json_writer_end_object(w);
}

static void write_services(struct api_writing *writing)
{
        const struct listed_rows *rows = &((const struct agent_listing *)writing->given)->services;
        struct selection *found = &writing->found;

        found->is_barred = !acl_allows_any(writing->read.identity, ACL_SERVICE, ACL_READ);
        json_writer_begin_object(&writing->w);
        for (size_t i = 0;
             i < rows->count && selection_wants_more(found) && api_writing_goes_on(writing, 0);
             i++) {
                const struct catalog_service *service =
                    &((const struct service_record *)rows->records[i])->service;

                if (!selection_may_list(found, ACL_SERVICE, service->name) ||
                    !read_row_passes(&writing->read, rows->records[i]))
                        continue;
                json_writer_key(&writing->w, service->id);
                api_write_agent_service(&writing->view, &writing->w, service, NULL);
        }
        json_writer_end_object(&writing->w);
}

static bool takes_any(const struct catalog_service *service, const char *name)
{
        (void)service, (void)name;
        return true;
}

void api_agent_services(struct http_request *request, void *app)
{
        static const struct listing_query query = {{{.rows = ROWS_NODE_SERVICE_MAP},
                                                    .write = write_services,
                                                    .release = agent_listing_release,
                                                    .is_own = true},
                                                   .takes_service = takes_any};

        agent_listing_start(app, request, &query, false);
}

// A hash of the service's JSON, so that it changes with anything shown.
static void content_hash(const struct api *api, const struct catalog_service *service, char out[17])
{
        struct json_writer w;
        char *text;
        size_t len = 0;

        json_writer_init(&w, false);
        api_write_agent_service(&api->view, &w, service, NULL);
        text = json_writer_take(&w, &len);
        snprintf(out, 17, "%016llx", (unsigned long long)XXH3_64bits(text, text != NULL ? len : 0));
        free(text);
}

static void watch_own_service(const struct api_read *read, struct watch_set *set)
{
        struct watch_hub *hub = local_watches(read->api->agent->local);

        watch_add(hub, watch_set_next(set, hub), LOCAL_WATCH_SERVICE, WATCH_EXACT, read->base.name,
                  strlen(read->base.name));
}

static bool has_other_hash(const struct api_read *read)
{
        const struct catalog_service *service =
            local_service(read->api->agent->local, read->base.name);
        char hash[17];

        if (service == NULL)
                return true;
        content_hash(read->api, service, hash);
        return strcmp(hash, read->base.options.hash) != 0;
}

static void reply_service(const struct api_read *read)
{
        const struct api *api = read->api;
        const struct catalog_service *service = local_service(api->agent->local, read->base.name);
        struct http_request *request = read->request;
        struct json_writer w;
        char hash[17];

        if (service == NULL) {
                http_reply_text(request, 404, "unknown service ID: %s", read->base.name);
                return;
        }
        content_hash(api, service, hash);
        json_writer_init(&w, http_request_pretty(request));
        api_write_agent_service(&api->view, &w, service, hash);
        http_reply_header(request, "X-Consul-ContentHash", hash);
        http_reply_json(request, 200, &w);
}

static bool permits_service(const struct api_read *read)
{
        const struct catalog_service *service =
            local_service(read->api->agent->local, read->base.name);

        return service == NULL || api_require(read->request, ACL_SERVICE, ACL_READ, service->name);
}

void api_agent_service(struct http_request *request, void *app)
{
        static const struct api_query query = {.watch = watch_own_service,
                                               .has_changed = has_other_hash,
                                               .reply = reply_service,
                                               .permits = permits_service};

        api_read(app, request, &query, http_request_rest(request));
}

// A sidecar with a token of its own is judged by that, in a second run of the handler.
static bool may_register(struct api *api, struct http_request *request, const json_t *service,
                         const json_t *sidecar)
{
        if (!api_has_assumed_token(request) && !api_may_register_service(api, request, service))
                return false;
        return sidecar == NULL || ((api_has_assumed_token(request) ||
                                    api_assume_token(api, request, json_text(sidecar, "Token"))) &&
                                   api_may_register_service(api, request, sidecar));
}

static void register_service(struct api *api, struct http_request *request, const json_t *service,
                             const json_t *sidecar)
{
        const char *replace = http_request_param(request, "replace-existing-checks");
        bool replaces =
            replace != NULL && strcmp(replace, "false") != 0 && strcmp(replace, "0") != 0;
        struct api_pending *pending;

        if (strstr(json_text(service, "Kind"), "-gateway") != NULL)
                http_reply_header(request, "Warning", "299 - \"" GATEWAY_WARNING "\"");
        pending = api_pending_create(api, request);
        if (pending != NULL)
                local_register_with_sidecar(api->agent->local, service, sidecar, replaces,
                                            api_answer_local, pending);
}

void api_agent_service_register(struct http_request *request, void *app)
{
        struct api *api = app;
        const struct sidecar_context context = {
            .local = api->agent->local, .config = api->agent->config, .source = DEFINITION_REMOTE};
        char error[MESH_RULES_ERROR_MAX];
        json_t *body, *sidecar = NULL;
        struct local_result refusal;

        if (!api_parse_body(request, service_body_schema, 0, false, &body))
                return;
        api_take_token(request, body);
        if (*json_text(body, "Name") != '\0' && !mesh_rules_check(body, error))
                http_reply_text(request, 400, "Validation failed: %s", error);
        else if (sidecar_split(body, &context, &sidecar, &refusal) < 0)
                http_reply_text(request, refusal.status, "%s", refusal.text);
        else if (may_register(api, request, body, sidecar))
                register_service(api, request, body, sidecar);
        json_decref(sidecar);
        json_decref(body);
}

// @id  "" for the node. returns  NULL when the request has been refused.
static struct api_pending *begin_change(struct api *api, struct http_request *request,
                                        const char *id)
{
        return api_may_change_service(api, request, id) ? api_pending_create(api, request) : NULL;
}

void api_agent_service_deregister(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending = begin_change(api, request, http_request_rest(request));

        if (pending != NULL)
                local_deregister_service(api->agent->local, http_request_rest(request),
                                         api_answer_local, pending);
}

// ?enable as Go's ParseBool reads it. false when the request has been refused.
static bool parse_enable(struct http_request *request, bool *enable)
{
        const char *text = http_request_param(request, "enable");

        if (text == NULL) {
                http_reply_text(request, 400, "Missing value for enable");
                return false;
        }
        if (go_parse_bool(text, enable))
                return true;
        http_reply_text(request, 400, "Invalid value for enable: \"%.60s\"", text);
        return false;
}

static void set_maintenance(struct http_request *request, struct api *api, const char *service_id,
                            bool enable)
{
        const char *reason = http_request_param(request, "reason");
        struct api_pending *pending = begin_change(api, request, service_id);

        if (pending != NULL)
                local_set_maintenance(api->agent->local, service_id, enable,
                                      reason != NULL ? reason : "", api_sent_secret(request),
                                      api_answer_local, pending);
}

void api_agent_service_maintenance(struct http_request *request, void *app)
{
        const char *id = http_request_rest(request);
        bool enable;

        if (id[0] == '\0')
                http_reply_text(request, 400, "Missing service ID");
        else if (parse_enable(request, &enable))
                set_maintenance(request, app, id, enable);
}

void api_agent_maintenance(struct http_request *request, void *app)
{
        bool enable;

        if (parse_enable(request, &enable))
                set_maintenance(request, app, "", enable);
}
