// Reads which datacenters the followed Consul knows, then its settings. Neither can be waited for.

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "control/agent/follow/follow_internal.h"
#include "control/base/dlopen/dlopen.h"

#define INTERVAL_MS 10000u
#define RETRY_MS    500u
#define TIMEOUT_MS  10000u

bool remote_settings_lists(const json_t *list, const char *name)
{
        for (size_t i = 0; i < json_array_size(list); i++) {
                if (strcasecmp(json_string_value(json_array_get(list, i)), name) == 0)
                        return true;
        }
        return false;
}

// @error  "" after a success.
static void finish(struct follow *follow, const char *error)
{
        if (*error != '\0' && *follow->error == '\0')
                log_warn(follow->agent->log, "agent.follow",
                         "cannot read Consul's datacenters and DNS settings: error=\"%.255s\"",
                         error);
        snprintf(follow->error, sizeof(follow->error), "%s", error);
        follow->survey_ms =
            uv_now(&follow->agent->loop) + (follow->learned != NULL ? INTERVAL_MS : RETRY_MS);
}

static void adopt(struct follow *follow, json_t *take_learned, const char *remark)
{
        struct config *config = follow->agent->config;
        char error[sizeof(follow->error)] = "out of memory";

        if (json_equal(take_learned, follow->learned)) {
                finish(follow, remark);
        } else if (take_learned == NULL ||
                   config_follow_adopt(config, take_learned, error, sizeof(error)) < 0) {
                finish(follow, error);
        } else {
                json_decref(follow->learned);
                follow->learned = json_incref(take_learned);
                log_info(follow->agent->log, "agent.follow",
                         "answering for: datacenter=%s domain=%s", config->datacenter,
                         config->domain);
                follow_apply(follow);
                *follow->error = '\0';
                finish(follow, remark);
        }
        json_decref(take_learned);
}

static void on_self(void *arg, const struct consul_reply *reply)
{
        struct follow *follow = arg;

        follow->survey = NULL;
        if (reply->error == NULL)
                adopt(follow, config_follow_learn(reply->body), "");
        // Without agent:read this agent's own settings apply. The nearest datacenter is listed
        // first.
        else if (follow->learned == NULL && (reply->status == 403 || reply->status == 404))
                adopt(follow,
                      json_pack("{s:O}", "datacenter", json_array_get(follow->datacenters, 0)),
                      reply->error);
        else
                finish(follow, reply->error);
}

static bool are_datacenters(const json_t *list)
{
        for (size_t i = 0; i < json_array_size(list); i++) {
                if (!json_is_string(json_array_get(list, i)))
                        return false;
        }
        return json_array_size(list) > 0;
}

static void on_datacenters(void *arg, const struct consul_reply *reply)
{
        struct follow *follow = arg;

        follow->survey = NULL;
        // Consul answers 429 to connections beyond its limit, which too many watches would cause.
        if (reply->status == 200 || (reply->status == 429 && follow->is_multiplexed))
                follow_fit_watches(follow, reply->is_multiplexed);
        if (!are_datacenters(reply->body)) {
                finish(follow,
                       reply->error != NULL ? reply->error : "the answer lists no datacenters");
                return;
        }
        json_decref(follow->datacenters);
        follow->datacenters = json_incref(reply->body);
        follow->survey =
            consul_get_start(follow->http, TIMEOUT_MS, on_self, follow, "/v1/agent/self");
}

void remote_settings_tick(struct follow *follow)
{
        if (follow->survey != NULL || uv_now(&follow->agent->loop) < follow->survey_ms)
                return;
        follow->survey = consul_get_start(follow->http, TIMEOUT_MS, on_datacenters, follow,
                                          "/v1/catalog/datacenters");
        if (follow->survey == NULL)
                finish(follow, dlopen_curl_error());
}
