#include <errno.h>
#include <string.h>

#include "control/agent/agent_loads.h"
#include "control/agent/lb_health/bfd_sessions.h"
#include "control/agent/rpc_client.h"
#include "control/cluster/server/server.h"
#include "control/gossip/member/members.h"
#include "control/local/event/events.h"
#include "control/local/services/local.h"
#include "control/start/start_internal.h"
#include "control/start/upgrade/upgrade.h"
#include "control/wire/server_port/dial.h"

/* How long the agent goes on so that the client that asked it to leave gets its answer. */
#define ANSWER_MS       50u
#define ROUTERS_LOOK_MS 20u

void agent_on_failed(void *arg, const char *text)
{
        struct agent *agent = arg;

        log_error(agent->log, "agent", "shutting down: reason=\"%s\"", text);
        agent_shutdown(agent, 1);
}

static void on_members_changed(void *arg, enum member_pool pool)
{
        struct agent *agent = arg;
        size_t alive_count;

        if (pool != MEMBER_LAN)
                return;
        alive_count = agent->server != NULL ? server_members_changed(agent->server)
                                            : rpc_client_members_changed(agent);
        if (agent->local != NULL)
                local_set_cluster_size(agent->local, alive_count);
}

static void on_joined(void *arg, enum member_pool pool)
{
        struct agent *agent = arg;

        if (pool != MEMBER_LAN || agent->joined)
                return;
        agent->joined = true;
        agent_tell_ready(agent);
}

static void on_event_heard(void *arg, const struct event *event)
{
        struct agent *agent = arg;

        if (!agent_loads_hear(agent, event) && agent->events != NULL)
                events_receive(agent->events, event);
}

// A pool that gossips from another address may have members that bind_addr has no route to.
void agent_set_source(const struct agent *agent)
{
        const struct config *config = agent->config;

        dial_set_source(config->bind_address,
                        strcmp(config->gossip.lan.bind, config->bind_address) == 0,
                        strcmp(config->gossip.wan.bind, config->bind_address) == 0);
}

int agent_start_members(struct agent *agent, char *error, size_t error_size)
{
        const struct members_options options = {
            .loop = &agent->loop,
            .hosts = agent->hosts,
            .log = agent->log,
            .config = agent->config,
            .node_id = agent->node_id,
            .inherited_keys = successor_state("GossipKeys"),
            .arg = agent,
            .changed = on_members_changed,
            .joined = on_joined,
            .event = on_event_heard,
            .failed = agent_on_failed,
        };

        if (agent->config->follow.url != NULL)
                return 0;
        return members_create(&agent->members, &options, error, error_size);
}

void agent_carry_event(void *arg, const struct event *event)
{
        struct agent *agent = arg;

        if (members_fire(agent->members, event) < 0)
                log_warn(agent->log, "agent", "cannot send an event: name=%s", event->name);
}

static void on_end(uv_timer_t *timer)
{
        agent_shutdown(timer->data, 0);
}

static void on_left(void *arg)
{
        struct agent *agent = arg;

        if (agent->stopping)
                return;
        if (agent->left != NULL)
                agent->left(agent->left_arg);
        uv_timer_start(&agent->end_timer, on_end, agent->left != NULL ? ANSWER_MS : 0, 0);
}

// Routers move their traffic first, while the agent answers as ever.
static bool awaits_routers(struct agent *agent, uv_timer_cb again)
{
        if (bfd_sessions_withdraw(agent, BFD_WITHDRAWAL_LEAVING))
                return false;
        uv_timer_start(&agent->end_timer, again, ROUTERS_LOOK_MS, 0);
        return true;
}

static void leave_cluster(uv_timer_t *timer)
{
        struct agent *agent = timer->data;

        if (awaits_routers(agent, leave_cluster))
                return;
        if (agent->local != NULL)
                local_stop_repairs(agent->local);
        if (agent->server != NULL)
                server_leave(agent->server, on_left, agent);
        else if (agent->members == NULL)
                on_left(agent);
        else
                members_leave(agent->members, on_left, agent);
}

int agent_leave(struct agent *agent, void (*left)(void *arg), void *arg)
{
        if (agent->leaving)
                return -EALREADY;
        agent->leaving = true;
        agent->left = left;
        agent->left_arg = arg;
        leave_cluster(&agent->end_timer);
        return 0;
}

static void end_as_member(uv_timer_t *timer)
{
        struct agent *agent = timer->data;

        if (!awaits_routers(agent, end_as_member))
                agent_shutdown(agent, agent->exit_status);
}

void agent_end(struct agent *agent, int exit_status)
{
        if (agent->leaving) {
                agent_shutdown(agent, exit_status);
                return;
        }
        agent->leaving = true;
        agent->exit_status = exit_status;
        end_as_member(&agent->end_timer);
}
