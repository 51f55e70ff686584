#include "control/api/request/follow_mode.h"

#include <string.h>

#include "control/agent/follow/follow.h"
#include "control/api/request/acl/require.h"
#include "control/api/routes.h"
#include "control/state/acl/methods/model.h"
#include "lictor/bytes.h"

// This agent cannot resolve tokens, so its own is the only one that it knows.
static bool is_operator(const struct api *api, const struct http_request *request)
{
        const char *token = api->agent->config->follow.token;

        return api_is_from_loopback(request) ||
               (*token != '\0' && acl_secrets_equal(api_sent_secret(request), token));
}

bool api_follow_refuses(const struct api *api, struct http_request *request)
{
        static const struct {
                const char *pattern;
                bool is_public;
        } served[] = {
            {"/v1/agent/follow", true},   {"/v1/agent/self", true},
            {"/v1/agent/host", true},     {"/v1/agent/version", true},
            {"/v1/agent/metrics", true},  {"/v1/agent/metrics/stream", true},
            {"/v1/lictor/dns", true},     {"/v1/lictor/workers", true},
            {"/v1/agent/monitor", false}, {"/v1/agent/reload", false},
            {"/v1/agent/leave", false},   {"/v1/lictor/why/", false},
            {"/v1/lictor/doctor", false}, {"/v1/lictor/capture", false},
            {"/v1/lictor/top", false},
        };

        if (api->agent->follow == NULL)
                return false;
        for (size_t i = 0; i < ARRAY_LEN(served); i++) {
                if (strcmp(api_route_of(request)->pattern, served[i].pattern) != 0)
                        continue;
                if (served[i].is_public || is_operator(api, request))
                        return false;
                http_reply_text(request, 403,
                                ERROR_ACL_DENIED_TEXT
                                ": ask over loopback, or with the token of -follow");
                return true;
        }
        http_reply_text(request, 501, "This agent answers DNS only; the API is at %s",
                        api->agent->config->follow.url);
        return true;
}

static void write_copy(struct json_writer *w, const struct follow_state *state)
{
        json_writer_begin_object(w);
        json_writer_put_string(w, "Datacenter", state->datacenter);
        json_writer_put_bool(w, "Answering", state->is_answering);
        json_writer_put_bool(w, "Following", state->copy.following);
        json_writer_put_bool(w, "KnownLeader", state->copy.known_leader);
        json_writer_key(w, "AgeMilliseconds");
        if (state->copy.age_ms != UINT64_MAX)
                json_writer_uint(w, state->copy.age_ms);
        else
                json_writer_null(w);
        json_writer_put_uint(w, "Index", state->copy.index);
        json_writer_put_uint(w, "Nodes", state->nodes);
        json_writer_put_uint(w, "Instances", state->instances);
        json_writer_put_uint(w, "Services", state->stats.services);
        json_writer_put_uint(w, "WatchedServices", state->stats.watched);
        json_writer_put_string(w, "Error", state->stats.error);
        json_writer_end_object(w);
}

void api_agent_follow(struct http_request *request, void *app)
{
        struct follow_state states[FOLLOW_STATES_MAX];
        const struct api *api = app;
        struct json_writer w;
        size_t count;

        if (api->agent->follow == NULL) {
                http_reply_text(request, 404, "This agent was not started with -follow");
                return;
        }
        count = follow_states(api->agent->follow, states);
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        json_writer_put_string(&w, "URL", api->agent->config->follow.url);
        json_writer_key(&w, "Datacenters");
        json_writer_begin_array(&w);
        for (size_t i = 0; i < count; i++)
                write_copy(&w, &states[i]);
        json_writer_end_array(&w);
        json_writer_end_object(&w);
        http_reply_json(request, states[0].is_answering ? 200 : 503, &w);
}
