// Grants for heartbeats: PUT gives one, DELETE revokes it.

#include <stdlib.h>

#include "control/api/request/acl/local_state.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/base/json/json_schema.h"
#include "control/base/json/schema_fields.h"
#include "control/local/heartbeats/heartbeats.h"

// A grant holds a secret, so without ACLs it is given over loopback only.
static struct api_pending *admit(struct api *api, struct http_request *request)
{
        if (api_identity(request) != NULL || api_is_from_loopback(request))
                return api_pending_create(api, request);
        http_reply_text(request, 403, "Heartbeat keys are managed over loopback only");
        return NULL;
}

static struct api_pending *admit_check(struct api *api, struct http_request *request)
{
        return api_may_change_check(api, request, http_request_rest(request)) ? admit(api, request)
                                                                              : NULL;
}

// The names of hosts belong to the node: a new list under a name ends the grant that had it.
static struct api_pending *admit_host(struct api *api, struct http_request *request,
                                      const json_t *check_ids)
{
        for (size_t i = 0; i < json_array_size(check_ids); i++) {
                const char *id = json_string_value(json_array_get(check_ids, i));

                if (id != NULL && !api_may_change_check(api, request, id))
                        return NULL;
        }
        return api_may_change_service(api, request, "") ? admit(api, request) : NULL;
}

static void answer(void *pending, const struct local_result *result, const json_t *grant)
{
        struct http_request *request;
        struct json_writer w;
        char *text;

        if (grant == NULL) {
                api_answer_local(pending, result);
                return;
        }
        request = api_pending_end(pending, NULL);
        if (request == NULL)
                return;
        text = json_dumps(grant, http_request_pretty(request) ? JSON_INDENT(4) : JSON_COMPACT);
        if (text == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        json_writer_init(&w, http_request_pretty(request));
        json_writer_raw(&w, text, strlen(text));
        free(text);
        http_reply_json(request, 200, &w);
}

void api_agent_beat_check(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending = admit_check(api, request);

        if (pending != NULL)
                heartbeats_grant_check(api->agent->heartbeats, http_request_rest(request), answer,
                                       pending);
}

void api_agent_beat_check_revoke(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending = admit_check(api, request);

        if (pending != NULL)
                heartbeats_revoke_check(api->agent->heartbeats, http_request_rest(request), answer,
                                        pending);
}

void api_agent_beat_host(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXTS("Checks"));
        struct api_pending *pending;
        struct api *api = app;
        json_t *body;

        if (!api_parse_body(request, schema, 0, false, &body))
                return;
        pending = admit_host(api, request, json_object_get(body, "Checks"));
        if (pending != NULL)
                heartbeats_grant_host(api->agent->heartbeats, http_request_rest(request),
                                      json_object_get(body, "Checks"), answer, pending);
        json_decref(body);
}

void api_agent_beat_host_revoke(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending = admit_host(api, request, NULL);

        if (pending != NULL)
                heartbeats_revoke_host(api->agent->heartbeats, http_request_rest(request), answer,
                                       pending);
}
