#include "control/agent/agent_loads.h"

#include <string.h>

#include "control/agent/remote.h"
#include "control/cluster/loads/loads.h"
#include "control/cluster/server/server.h"
#include "control/dns/publisher/publisher.h"
#include "control/gossip/member/members.h"

// The announcement is a user event for no node, which agents that do not know it pass on unseen.
#define EVENT_NAME "_lictor-loads"
#define NO_NODE    "^$"

static void on_changed(void *arg, const char *node, const char *service_id, uint8_t load)
{
        const struct agent *agent = arg;

        publisher_set_load(agent->publisher, node, service_id, load);
}

static void flush(void *arg)
{
        const struct agent *agent = arg;

        publisher_flush_loads(agent->publisher);
}

static void tell_parents(void *arg, const char *datacenter, relay_server_fn tell, void *tell_arg)
{
        const struct agent *agent = arg;

        if (agent->server == NULL)
                remote_tell_servers(arg, datacenter, tell, tell_arg);
        else if (*agent_leader_address(agent) != '\0')
                tell(tell_arg, agent_leader_address(agent));
}

static bool leads(void *arg)
{
        const struct agent *agent = arg;

        return agent->server != NULL && server_leads(agent->server);
}

static void announce(void *arg)
{
        const struct agent *agent = arg;
        const struct event event = {.id = agent->node_id,
                                    .name = EVENT_NAME,
                                    .node_filter = NO_NODE,
                                    .service_filter = "",
                                    .tag_filter = ""};

        (void)members_fire(agent->members, &event);
}

static bool start(struct agent *agent)
{
        const struct loads_options options = {.loop = &agent->loop,
                                              .arg = agent,
                                              .changed = on_changed,
                                              .flush = flush,
                                              .parents = tell_parents,
                                              .leads = leads,
                                              .announce = announce,
                                              .tls = agent->tls};

        if (agent->loads == NULL && !agent->stopping)
                agent->loads = loads_create(&options);
        return agent->loads != NULL;
}

void agent_loads_set(void *arg, const char *service_id, uint8_t load)
{
        struct agent *agent = arg;

        if (start(agent))
                loads_set(agent->loads, agent->config->node_name, service_id, load);
}

bool agent_loads_hear(struct agent *agent, const struct event *event)
{
        if (strcmp(event->name, EVENT_NAME) != 0 || strcmp(event->node_filter, NO_NODE) != 0)
                return false;
        if (start(agent))
                loads_wake(agent->loads);
        return true;
}

void agent_loads_serve(struct agent *agent, struct relay_incoming *take_incoming,
                       const uint8_t *bytes, size_t len)
{
        struct byte_buffer answer = BYTE_BUFFER_INIT;

        if (start(agent))
                loads_serve(agent->loads, bytes, len, &answer);
        relay_incoming_answer(take_incoming, &answer);
}
