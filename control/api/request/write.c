#include "control/api/request/write.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/limits/request_limits.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/cluster/consul_client/client.h"
#include "control/local/services/local.h"
#include "control/state/acl/command_check.h"

struct api_pending {
        struct api *api;
        struct http_request *request; // NULL once its client has gone
        // Of a proposed command:
        api_answer_fn answer;
        const char *prefix; // of a refusal by the log
        char id[37];        // of the created row, or ""
};

static void forget_request(void *arg)
{
        struct api_pending *pending = arg;

        pending->request = NULL;
}

struct api_pending *api_pending_create(struct api *api, struct http_request *request)
{
        struct api_pending *pending = calloc(1, sizeof(*pending));

        if (pending == NULL) {
                http_reply_text(request, 500, "out of memory");
                return NULL;
        }
        pending->api = api;
        pending->request = request;
        http_request_on_cancel(request, forget_request, pending);
        return pending;
}

struct http_request *api_pending_end(struct api_pending *take_pending, struct api **api)
{
        struct http_request *request = take_pending->request;

        if (api != NULL)
                *api = take_pending->api;
        free(take_pending);
        if (request != NULL)
                http_request_on_cancel(request, NULL, NULL);
        return request;
}

static void answer_id(struct http_request *request, const char *id)
{
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        json_writer_put_string(&w, "ID", id);
        json_writer_end_object(&w);
        http_reply_json(request, 200, &w);
}

static void on_applied(void *arg, const struct fsm_result *result)
{
        const struct api_pending pending = *(struct api_pending *)arg;
        struct http_request *request = api_pending_end(arg, NULL);

        if (request == NULL)
                return;
        if (fsm_result_ok(result) && pending.id[0] != '\0')
                answer_id(request, result->given_id[0] != '\0' ? result->given_id : pending.id);
        else if (error_is_acl_refusal(&result->error))
                api_reply_error(request, &result->error);
        else if (result->error.text[0] != '\0')
                http_reply_text(request, error_http_status(&result->error), "%s%s",
                                result->index > 0 ? pending.prefix : "", result->error.text);
        else
                pending.answer(pending.api, request, result);
}

static const char *prefix_of(const struct command *command)
{
        switch (command->type) {
        case COMMAND_KV:
        case COMMAND_QUERY_SET:
                return "raft apply failed: ";
        default:
                return "";
        }
}

// Consul's servers check the token themselves.
static void propose_to_consul(struct api_pending *pending, const char *datacenter,
                              struct command *command)
{
        const struct agent *agent = pending->api->agent;
        struct consul_client_route route = {.relay = agent->relay,
                                            .via = agent->server != NULL ? datacenter : "",
                                            .datacenter = datacenter,
                                            .secret = api_secret(pending->api, pending->request)};

        propose_command(consul_client_route_proposer(&route), command, on_applied, pending);
}

static void propose(struct api *api, struct http_request *request, const char *datacenter,
                    struct command *command, api_answer_fn answer, const char *id)
{
        struct api_pending *pending = api_pending_create(api, request);

        if (pending == NULL)
                return;
        pending->prefix = prefix_of(command);
        pending->answer = answer;
        snprintf(pending->id, sizeof(pending->id), "%s", id);
        if (agent_asks_consul(api->agent, datacenter))
                propose_to_consul(pending, datacenter, command);
        else
                acl_propose(acl_is_checked_by_endpoint(command) ? NULL : api_identity(request),
                            api->agent->store, request_limits_proposer_of(api->agent, command),
                            command, on_applied, pending);
}

void api_propose(struct api *api, struct http_request *request, struct command *command,
                 api_answer_fn answer)
{
        propose(api, request, api_datacenter(api, request), command, answer, "");
}

void api_propose_for(struct api *api, struct http_request *request, const json_t *body,
                     struct command *command, api_answer_fn answer)
{
        const char *datacenter = json_text(body, "Datacenter");

        propose(api, request, *datacenter != '\0' ? datacenter : api->agent->config->datacenter,
                command, answer, "");
}

void api_propose_with_id(struct api *api, struct http_request *request, struct command *command,
                         const char *id)
{
        propose(api, request, api_datacenter(api, request), command, api_answer_true, id);
}

void api_answer_true(const struct api *api, struct http_request *request,
                     const struct fsm_result *result)
{
        struct json_writer w;

        (void)api;
        (void)result;
        json_writer_init(&w, http_request_pretty(request));
        json_writer_bool(&w, true);
        http_reply_json(request, 200, &w);
}

void api_answer_local(void *pending, const struct local_result *result)
{
        struct http_request *request = api_pending_end(pending, NULL);

        if (request != NULL && result->text[0] != '\0')
                http_reply_text(request, result->status, "%s", result->text);
        else if (request != NULL)
                http_reply_empty(request, result->status);
}

bool api_parse_body(struct http_request *request, const struct schema_field *schema, unsigned flags,
                    bool list, json_t **out)
{
        char error[SCHEMA_ERROR_MAX];
        size_t len;
        const char *body = http_request_body(request, &len);

        if (schema_parse(schema, flags, body, len, list, out, error) == 0)
                return true;
        http_reply_text(request, 400, "Request decode failed: %s", error);
        return false;
}

void api_take_token(const struct http_request *request, json_t *definition)
{
        const char *token = api_sent_secret(request);

        if (*token == '\0' || json_text(definition, "Token")[0] != '\0')
                return;
        // A token that is not UTF-8 cannot be a valid one, and is left out.
        json_object_set_new(definition, "Token", json_string(token));
}
