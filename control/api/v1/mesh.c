#include <string.h>

#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/config/blocks/connect.h"

// Endpoints about gateways and Envoy, neither of which runs here.

static bool require_name(struct http_request *request, const char *refusal)
{
        if (*http_request_rest(request) != '\0')
                return true;
        http_reply_text(request, 400, "%s", refusal);
        return false;
}

// --- Empty lists. They depend on no table, so their index is always 1.

static void write_empty_list(struct api_writing *writing)
{
        json_writer_begin_array(&writing->w);
        json_writer_end_array(&writing->w);
}

static void write_empty_map(struct api_writing *writing)
{
        json_writer_begin_object(&writing->w);
        json_writer_end_object(&writing->w);
}

static void reply_missing(const struct api_read *read)
{
        api_reply_index(read);
        http_reply_empty(read->request, 404);
}

void api_health_ingress(struct http_request *request, void *app)
{
        static const struct api_query query = {{.rows = ROWS_INSTANCES,
                                                .missing = "Missing service name",
                                                .permits = read_permits_destination,
                                                .shows_consistency = true},
                                               .write = write_empty_list};

        api_read(app, request, &query, http_request_rest(request));
}

void api_gateway_list(struct http_request *request, void *app)
{
        static const struct api_query query = {{.missing = "Missing gateway name",
                                                .permits = read_permits_service,
                                                .shows_consistency = true},
                                               .write = write_empty_list};

        api_read(app, request, &query, http_request_rest(request));
}

// Federation states list the mesh gateways of datacenters; none are kept.
void api_federation_states(struct http_request *request, void *app)
{
        static const struct api_query query = {.write = write_empty_list};

        api_read(app, request, &query, "");
}

void api_federation_gateways(struct http_request *request, void *app)
{
        static const struct api_query query = {.write = write_empty_map};

        api_read(app, request, &query, "");
}

void api_federation_state(struct http_request *request, void *app)
{
        static const struct api_query query = {{.missing = "Missing datacenter name"},
                                               .reply = reply_missing};

        api_read(app, request, &query, http_request_rest(request));
}

void api_service_topology(struct http_request *request, void *app)
{
        const char *name = http_request_rest(request);
        const char *kind = http_request_param(request, "kind");
        const struct api *api = app;

        if (!require_name(request, "Missing service name"))
                return;
        if (kind == NULL)
                http_reply_text(request, 400, "Missing service kind");
        else if (*kind != '\0' && strcmp(kind, "ingress-gateway") != 0)
                http_reply_text(request, 400, "Unsupported service kind \"%.60s\"", kind);
        else if (config_connect_enabled(api->agent->config))
                api_ui_topology(request, app);
        else if (api_require(request, ACL_SERVICE, ACL_READ, name))
                http_reply_text(request, 500,
                                "failed to get sources for discovery chain target \"%.128s\": "
                                "failed to fetch discovery chain for \"%.128s\": no cluster ca "
                                "config setup",
                                name, name);
}

void api_metrics_proxy(struct http_request *request, void *app)
{
        const struct api *api = app;

        http_reply_text(request, 404, "%s",
                        *api->agent->config->ui_path == '\0' ? "UI is not enabled"
                                                             : "Metrics proxy is not enabled");
}
