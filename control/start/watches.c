#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/api/api.h"
#include "control/local/event/events.h"
#include "control/local/exec/job.h"
#include "control/local/exec/remote_exec.h"
#include "control/local/watch/watches.h"
#include "control/start/start_internal.h"

// Watches and remote commands: the agent is a client of its own HTTP API.

static void on_order(void *arg, const struct event *event)
{
        struct agent *agent = arg;

        if (!json_is_false(json_object_get(agent->config->merged, "disable_remote_exec")))
                log_info(agent->log, "agent",
                         "ignoring remote exec event, disabled.: event_name=%s event_id=%s",
                         event->name, event->id);
        else
                remote_exec_begin(agent->remote_exec, (const char *)event->payload,
                                  event->payload_len);
}

static bool find_own_api(struct agent *agent)
{
        struct http_target inside = {.url = "http://localhost", .is_abstract = true};
        const struct config *config = agent->config;

        if (config->http_listen.count > 0)
                return http_target_of(&config->http_listen.addresses[0], &agent->own_api) == 0;
        // HTTPS may ask for a client certificate that the agent does not have.
        if (config->https_listen.count == 0 ||
            api_listen_inside(agent->api, inside.unix_path, sizeof(inside.unix_path)) < 0)
                return false;
        agent->own_api = inside;
        return true;
}

static const char *exec_token(void *agent)
{
        return acl_own_secret(agent, OWN_TOKEN_AGENT);
}

int agent_start_own(struct agent *agent, char *error, size_t error_size)
{
        bool served = find_own_api(agent);
        struct watches_options watching = {
            .loop = &agent->loop, .log = agent->log, .own = served ? &agent->own_api : NULL};
        struct remote_exec_options executing = {.loop = &agent->loop,
                                                .log = agent->log,
                                                .own = watching.own,
                                                .node_name = agent->config->node_name,
                                                .token = exec_token,
                                                .arg = agent};
        int ret = http_client_create(&agent->loop, agent->hosts, &agent->http_client);

        watching.http_client = agent->http_client;
        if (ret == 0)
                ret = watches_create(&watching, &agent->watches);
        executing.http_client = agent->http_client;
        if (ret == 0)
                ret = remote_exec_create(&executing, &agent->remote_exec);
        if (ret < 0) {
                snprintf(error, error_size, "cannot set up watches and remote commands: %s",
                         strerror(-ret));
                return ret;
        }
        events_set_orders(agent->events, EXEC_EVENT, on_order, agent);
        return agent_watch(agent, error, error_size);
}

int agent_watch(struct agent *agent, char *error, size_t error_size)
{
        return watches_configure(agent->watches, json_object_get(agent->config->merged, "watches"),
                                 error, error_size);
}

void agent_stop_own(struct agent *agent)
{
        if (agent->remote_exec != NULL)
                events_set_orders(agent->events, NULL, NULL, NULL);
        remote_exec_destroy(agent->remote_exec);
        watches_destroy(agent->watches);
        http_client_destroy(agent->http_client);
        agent->remote_exec = NULL;
        agent->watches = NULL;
        agent->http_client = NULL;
}
