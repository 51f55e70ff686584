#include <errno.h>
#include <string.h>

#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/gossip/member/members.h"

static void on_joined(void *arg, unsigned joined, const char *error)
{
        struct http_request *request = api_pending_end(arg, NULL);

        if (request == NULL)
                return;
        if (joined > 0)
                http_reply_empty(request, 200);
        else
                http_reply_text(request, 500, "%s", error);
}

void api_agent_join(struct http_request *request, void *app)
{
        const char *address = http_request_rest(request);
        bool wan = *api_param(request, "wan") != '\0';
        struct api *api = app;
        struct api_pending *pending;
        int ret;

        if (address[0] == '\0') {
                http_reply_text(request, 400, "Missing address to join");
                return;
        }
        pending = api_pending_create(api, request);
        if (pending == NULL)
                return;
        ret = members_join(api->agent->members, wan ? MEMBER_WAN : MEMBER_LAN, &address, 1,
                           on_joined, pending);
        if (ret == 0)
                return;
        (void)api_pending_end(pending, NULL);
        if (ret == -ENOENT)
                http_reply_text(request, 500, "Must be a server to join WAN cluster");
        else
                http_reply_text(request, 500, "%s", strerror(-ret));
}

void api_agent_force_leave(struct http_request *request, void *app)
{
        const char *name = http_request_rest(request);
        const struct api *api = app;

        if (members_force_leave(api->agent->members, name,
                                http_request_param(request, "prune") != NULL,
                                http_request_param(request, "wan") != NULL) == 0)
                http_reply_empty(request, 200);
        else if (api->agent->server == NULL && http_request_param(request, "wan") != NULL)
                http_reply_text(request, 500,
                                "Must be a server to force-leave a node from the WAN cluster");
        else
                http_reply_text(request, 500, "agent: No node found with name '%.200s'", name);
}

static void on_left(void *arg)
{
        struct http_request *request = api_pending_end(arg, NULL);

        if (request != NULL)
                http_reply_empty(request, 200);
}

void api_agent_leave(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending = api_pending_create(api, request);

        if (pending == NULL)
                return;
        log_info(api->agent->log, "agent", "Gracefully shutting down agent...");
        if (api->agent->control->leave(api->agent, on_left, pending) < 0) {
                (void)api_pending_end(pending, NULL);
                http_reply_text(request, 500, "the agent is leaving already");
        }
}
