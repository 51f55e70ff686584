#include "control/api/request/forward.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/state/query/mesh_rules.h"
#include "control/state/requests/decode.h"

static bool check_mesh(struct http_request *request, const json_t *service)
{
        char error[MESH_RULES_ERROR_MAX];

        if (mesh_rules_check(service, error))
                return true;
        http_reply_text(request, 500, "%s", error);
        return false;
}

void api_catalog_register(struct http_request *request, void *app)
{
        struct api *api = app;
        struct arena arena = ARENA_INIT;
        struct command command;
        json_t *body;

        if (!api_parse_body(request, api_register_schema, SCHEMA_EXPLAIN_NAMESPACE, false, &body))
                return;
        if (api_registers_import(body))
                http_reply_text(request, 500, API_PEER_TEXT);
        else if (api_is_own_datacenter(api, request, body) &&
                 check_mesh(request, json_object_get(body, "Service"))) {
                if (api_decode_register(body, api->agent->config->datacenter, &arena, &command) < 0)
                        http_reply_text(request, 500, "out of memory");
                else
                        api_propose_for(api, request, body, &command, api_answer_true);
        }
        arena_fini(&arena);
        json_decref(body);
}

void api_catalog_deregister(struct http_request *request, void *app)
{
        struct command command = {.type = COMMAND_DEREGISTER};
        struct api *api = app;
        json_t *body;

        if (!api_parse_body(request, api_deregister_schema, SCHEMA_EXPLAIN_NAMESPACE, false, &body))
                return;
        command.dereg.node = json_text(body, "Node");
        command.dereg.service_id = json_text(body, "ServiceID");
        command.dereg.check_id = json_text(body, "CheckID");
        // Nothing is imported, and what is unknown is deregistered without an error.
        if (json_text(body, "PeerName")[0] != '\0')
                api_answer_true(api, request, NULL);
        else if (api_is_own_datacenter(api, request, body))
                api_propose_for(api, request, body, &command, api_answer_true);
        json_decref(body);
}
