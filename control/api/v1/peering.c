#include "control/api/v1/peering.h"

#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/base/json/json_schema.h"
#include "control/base/json/schema_fields.h"
#include "control/config/settings.h"

// Cluster peering: these servers answer as ones without peerings, and refuse to make any.

static bool check_enabled(const struct api *api, struct http_request *request)
{
        if (setting_bool(api->agent->config->merged, "peering.enabled", true))
                return true;
        http_reply_text(request, 500,
                        "rpc error: code = FailedPrecondition desc = peering must be enabled to "
                        "use this endpoint");
        return false;
}

static void write_none(struct api_writing *writing)
{
        json_writer_begin_array(&writing->w);
        json_writer_end_array(&writing->w);
}

static void reply_unknown(const struct api_read *read)
{
        http_reply_text(read->request, 404, "Peering not found for \"%.200s\"", read->base.name);
}

static const struct api_query none = {.write = write_none};

void api_peering_list(struct http_request *request, void *app)
{
        if (check_enabled(app, request))
                api_read(app, request, &none, "");
}

void api_peering(struct http_request *request, void *app)
{
        static const struct api_query unknown = {.reply = reply_unknown};

        if (*http_request_rest(request) == '\0')
                http_reply_text(request, 400, "Must specify a name to fetch.");
        else if (!check_enabled(app, request))
                return;
        else if (http_request_method(request) == HTTP_DELETE)
                http_reply_empty(request, 200);
        else
                api_read(app, request, &unknown, http_request_rest(request));
}

json_t *api_peering_body(struct http_request *request, bool establishes)
{
        static SCHEMA(schema, TEXT("PeerName"), TEXT("PeeringToken"), TEXT("Partition"),
                      TEXT_MAP("Meta"), TEXTS("ServerExternalAddresses"));
        const char *doing =
            establishes ? "establishing a peering" : "generating a new peering token";
        char error[SCHEMA_ERROR_MAX];
        json_t *body = NULL;
        size_t len;
        const char *text = http_request_body(request, &len);

        if (schema_parse(schema, 0, text, len, 0, &body, error) < 0)
                http_reply_text(request, 400, "Body decoding failed: %s", error);
        else if (*json_text(body, "PeerName") == '\0')
                http_reply_text(request, 400, "PeerName is required in the payload when %s.",
                                doing);
        else if (establishes && *json_text(body, "PeeringToken") == '\0')
                http_reply_text(request, 400, "PeeringToken is required in the payload when %s.",
                                doing);
        else
                return body;
        json_decref(body);
        return NULL;
}

static void refuse_new(const struct api *api, struct http_request *request, bool establishes)
{
        json_t *body = api_peering_body(request, establishes);

        if (body != NULL && check_enabled(api, request))
                http_reply_text(request, 501,
                                "Cluster peering is not supported by Lictor: join the datacenters "
                                "over the WAN instead");
        json_decref(body);
}

void api_peering_token(struct http_request *request, void *app)
{
        refuse_new(app, request, false);
}

void api_peering_establish(struct http_request *request, void *app)
{
        refuse_new(app, request, true);
}

void api_ui_exported_services(struct http_request *request, void *app)
{
        if (*api_options(request)->peer == '\0')
                http_reply_text(request, 500, "must provide PeerName");
        else
                api_read(app, request, &none, "");
}
