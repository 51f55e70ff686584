// Reads which datacenters the followed Consul knows, then its settings. Neither can be waited for.

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "control/agent/follow/follow_internal.h"
#include "control/base/dlopen/dlopen.h"

#define INTERVAL_MS 10000u
#define RETRY_MS    500u
#define TIMEOUT_MS  10000u

bool survey_lists(const json_t *list, const char *name)
{
        for (size_t i = 0; i < json_array_size(list); i++) {
                if (strcasecmp(json_string_value(json_array_get(list, i)), name) == 0)
                        return true;
        }
        return false;
}

// @error  "" after a success.
static void finish(struct front *front, const char *error)
{
        if (*error != '\0' && *front->error == '\0')
                log_warn(front->agent->log, "agent.follow",
                         "cannot read Consul's datacenters and DNS settings: error=\"%.255s\"",
                         error);
        snprintf(front->error, sizeof(front->error), "%s", error);
        front->survey_ms =
            uv_now(&front->agent->loop) + (front->learned != NULL ? INTERVAL_MS : RETRY_MS);
}

static void adopt(struct front *front, json_t *take_learned, const char *remark)
{
        struct config *config = front->agent->config;
        char error[sizeof(front->error)] = "out of memory";

        if (json_equal(take_learned, front->learned)) {
                finish(front, remark);
        } else if (take_learned == NULL ||
                   config_follow_adopt(config, take_learned, error, sizeof(error)) < 0) {
                finish(front, error);
        } else {
                json_decref(front->learned);
                front->learned = json_incref(take_learned);
                log_info(front->agent->log, "agent.follow",
                         "answering for: datacenter=%s domain=%s", config->datacenter,
                         config->domain);
                front_apply(front);
                *front->error = '\0';
                finish(front, remark);
        }
        json_decref(take_learned);
}

static void on_self(void *arg, const struct consul_reply *reply)
{
        struct front *front = arg;

        front->survey = NULL;
        if (reply->error == NULL)
                adopt(front, config_follow_learn(reply->body), "");
        // Without agent:read this agent's own settings apply. The nearest datacenter is listed
        // first.
        else if (front->learned == NULL && (reply->status == 403 || reply->status == 404))
                adopt(front,
                      json_pack("{s:O}", "datacenter", json_array_get(front->datacenters, 0)),
                      reply->error);
        else
                finish(front, reply->error);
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
        struct front *front = arg;

        front->survey = NULL;
        // Consul answers 429 to connections beyond its limit, which too many watches would cause.
        if (reply->status == 200 || (reply->status == 429 && front->is_multiplexed))
                front_fit_watches(front, reply->is_multiplexed);
        if (!are_datacenters(reply->body)) {
                finish(front,
                       reply->error != NULL ? reply->error : "the answer lists no datacenters");
                return;
        }
        json_decref(front->datacenters);
        front->datacenters = json_incref(reply->body);
        front->survey = consul_get_start(front->http, TIMEOUT_MS, on_self, front, "/v1/agent/self");
}

void survey_tick(struct front *front)
{
        if (front->survey != NULL || uv_now(&front->agent->loop) < front->survey_ms)
                return;
        front->survey = consul_get_start(front->http, TIMEOUT_MS, on_datacenters, front,
                                         "/v1/catalog/datacenters");
        if (front->survey == NULL)
                finish(front, late_curl_error());
}
