#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/base/text/strconv.h"
#include "control/cluster/server/autopilot/autopilot_json.h"
#include "control/cluster/server/server.h"

static bool check_server(struct api *api, struct http_request *request)
{
        if (!api_check_read(api, request))
                return false;
        if (api->agent->server != NULL || api_asks_consul(api, request))
                return true;
        http_reply_text(request, 500, "No known Consul servers");
        return false;
}

// --- What the leader does.

static void on_operated(void *arg, const struct operator_answer *answer)
{
        struct http_request *request = api_pending_end(arg, NULL);
        struct json_writer w;

        if (request == NULL)
                return;
        if (answer->is_json) {
                // The leader has already formatted it.
                json_writer_init(&w, false);
                json_writer_raw(&w, answer->body, answer->body_len);
                http_reply_json(request, answer->status, &w);
        } else if (answer->status == 200) {
                http_reply_empty(request, answer->status);
        } else {
                http_reply_text(request, answer->status, "%.*s", (int)answer->body_len,
                                answer->body);
        }
}

static void operate(struct api *api, struct http_request *request, enum operator_action action,
                    const char *argument)
{
        struct operator_request wanted = {.action = action, .pretty = http_request_pretty(request)};
        struct api_pending *pending = api_pending_create(api, request);

        if (pending == NULL)
                return;
        snprintf(wanted.argument, sizeof(wanted.argument), "%s", argument);
        if (api_options(request)->stale && action != OPERATOR_TRANSFER)
                server_report_stale(api->agent->server, &wanted, on_operated, pending);
        else
                server_operate(api->agent->server, &wanted, on_operated, pending);
}

void api_operator_raft_peer(struct http_request *request, void *app)
{
        const char *address = http_request_param(request, "address");
        const char *id = http_request_param(request, "id");
        struct api_pending *pending;
        struct api *api = app;

        if (!check_server(api, request))
                return;
        if (address == NULL && id == NULL) {
                http_reply_text(request, 400,
                                "Must specify either ?id with the server's ID or "
                                "?address with IP:port of peer to remove");
        } else if (address != NULL && id != NULL) {
                http_reply_text(request, 400, "Must specify only one of ?id or ?address");
        } else if (api_asks_consul(api, request)) {
                api_write_via_consul(api, request,
                                     id != NULL ? "Operator.RaftRemovePeerByID"
                                                : "Operator.RaftRemovePeerByAddress",
                                     json_pack("{s:s*, s:s*}", "ID", id, "Address", address), NULL);
        } else {
                pending = api_pending_create(api, request);
                if (pending != NULL)
                        server_remove_peer(api->agent->server, id == NULL,
                                           id != NULL ? id : address, on_operated, pending);
        }
}

void api_operator_raft_transfer(struct http_request *request, void *app)
{
        const char *id = http_request_param(request, "id");
        struct api *api = app;

        if (!check_server(api, request))
                return;
        // Consul takes POST alone. Earlier releases took PUT too, so it stays where it can succeed.
        if (http_request_method(request) == HTTP_PUT &&
            raft_node_configuration(server_raft_node(api->agent->server))->server_count == 1) {
                http_reply_header(request, "Allow", "OPTIONS,POST");
                http_reply_text(request, 405, "method PUT not allowed");
                return;
        }
        operate(api, request, OPERATOR_TRANSFER, id != NULL ? id : "");
}

void api_operator_autopilot_health(struct http_request *request, void *app)
{
        struct api *api = app;

        if (check_server(api, request))
                operate(api, request, OPERATOR_HEALTH, "");
}

void api_operator_autopilot_state(struct http_request *request, void *app)
{
        struct api *api = app;

        if (check_server(api, request))
                operate(api, request, OPERATOR_STATE, "");
}

void api_operator_autopilot_configuration(struct http_request *request, void *app)
{
        struct api *api = app;
        struct autopilot_config config;
        const struct setting_record *row;
        struct json_writer w;

        if (!check_server(api, request))
                return;
        server_autopilot_config(api->agent->server, &config);
        row = store_setting_get(api->agent->store, SETTING_AUTOPILOT);
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        autopilot_config_write(&config, &w);
        json_writer_put_uint(&w, "CreateIndex", row != NULL ? row->head.create_index : 0);
        json_writer_put_uint(&w, "ModifyIndex", row != NULL ? row->head.modify_index : 0);
        json_writer_end_object(&w);
        http_reply_json(request, 200, &w);
}

static void answer_set(const struct api *api, struct http_request *request,
                       const struct fsm_result *result)
{
        struct json_writer w;

        (void)api;
        json_writer_init(&w, http_request_pretty(request));
        json_writer_bool(&w, !result->refused);
        http_reply_json(request, 200, &w);
}

static bool parse_cas(struct http_request *request, struct command_setting *out)
{
        const char *text = http_request_param(request, "cas"), *fault;

        out->cas = text != NULL;
        if (text == NULL)
                return true;
        fault = go_parse_uint(text, &out->index);
        if (fault == NULL)
                return true;
        http_reply_text(request, 400,
                        "Error parsing cas value: strconv.ParseUint: parsing "
                        "\"%.60s\": %s",
                        text, fault);
        return false;
}

void api_operator_autopilot_set(struct http_request *request, void *app)
{
        struct command command = {.type = COMMAND_SETTING};
        char error[SCHEMA_ERROR_MAX], *text;
        struct autopilot_config config;
        struct api *api = app;
        const char *body;
        size_t len;

        if (!check_server(api, request))
                return;
        body = http_request_body(request, &len);
        if (autopilot_config_parse(body, len, &config, error) < 0) {
                http_reply_text(request, 400, "Error parsing autopilot config: %s", error);
                return;
        }
        if (!parse_cas(request, &command.setting))
                return;
        text = autopilot_config_text(&config);
        if (text == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        command.setting.setting = (struct catalog_setting){SETTING_AUTOPILOT, text};
        api_propose(api, request, &command, answer_set);
        free(text);
}
