#include "control/agent/agent_loads.h"

#include <gnutls/gnutls.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/agent/rpc_client.h"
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
                rpc_client_tell_servers(arg, datacenter, tell, tell_arg);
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

// Servers have no ACL token for each other. They authenticate with the Raft cluster ID.
static const char *server_token(const struct agent *agent, char out[LOADS_TOKEN_SIZE])
{
        struct raft_node_status status;

        raft_node_status(server_raft_node(agent->server), &status);
        snprintf(out, LOADS_TOKEN_SIZE, "server:%016" PRIx64, status.cluster_id);
        return status.cluster_id != 0 ? out : "";
}

bool agent_loads_is_server_token(const struct agent *agent, const char *token)
{
        char room[LOADS_TOKEN_SIZE];
        const char *own = server_token(agent, room);

        return *own != '\0' && strlen(token) == strlen(own) &&
               gnutls_memcmp(token, own, strlen(own)) == 0;
}

static const char *token_for_parent(void *arg, char room[LOADS_TOKEN_SIZE])
{
        const struct agent *agent = arg;
        const char *reporter = acl_relay_secret(agent, OWN_TOKEN_AGENT);
        // Loads weigh DNS answers, and the usual agent token cannot read other nodes.
        const char *reader = acl_relay_secret(agent, OWN_TOKEN_DNS);

        if (agent->server != NULL && acl_enforced(agent))
                return server_token(agent, room);
        if (strcmp(reporter, reader) == 0)
                return reporter;
        snprintf(room, LOADS_TOKEN_SIZE, "%s%c%s", reporter, AGENT_LOADS_SEPARATOR, reader);
        return room;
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
                                              .token = token_for_parent,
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

struct child {
        const struct store *store;
        const struct acl_identity *reporter, *reader;
};

static bool allows_child(const void *arg, bool is_write, const char *node, const char *service_id)
{
        const struct child *child = arg;
        const struct service_record *record = store_service_get(child->store, node, service_id);

        if (is_write)
                return acl_allows(child->reporter, ACL_NODE, ACL_WRITE,
                                  record != NULL ? record->service.node : node);
        return record != NULL &&
               acl_allows(child->reader, ACL_NODE, ACL_READ, record->service.node) &&
               acl_allows(child->reader, ACL_SERVICE, ACL_READ, record->service.name);
}

void agent_loads_serve(struct agent *agent, struct relay_incoming *take_incoming,
                       const uint8_t *bytes, size_t len, const struct acl_identity *reporter,
                       const struct acl_identity *reader)
{
        const struct child child = {agent->store, reporter, reader};
        const struct load_guard guard = {allows_child, &child};
        struct byte_buffer answer = BYTE_BUFFER_INIT;

        if (start(agent))
                loads_serve(agent->loads, bytes, len, reporter != NULL ? &guard : NULL, &answer);
        relay_incoming_answer(take_incoming, &answer);
}
