#include "control/agent/rpc_client.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/acl/caller.h"
#include "control/agent/acl/local_tokens.h"
#include "control/agent/consul_servers.h"
#include "control/agent/copies.h"
#include "control/agent/dns/max_stale.h"
#include "control/agent/follow/follow.h"
#include "control/cluster/consul_client/client.h"
#include "control/cluster/feed/feed_client.h"
#include "control/cluster/loads/loads.h"
#include "control/cluster/server/discovery.h"
#include "control/cluster/server/server.h"
#include "control/dns/publisher/publisher.h"
#include "control/gossip/member/members.h"
#include "control/gossip/serf/serf.h"
#include "control/local/services/local.h"
#include "control/wire/relay/relay.h"
#include "lictor/bytes.h"

static bool is_own_datacenter(const struct agent *agent, const char *datacenter)
{
        return *datacenter == '\0' || strcasecmp(datacenter, agent->config->datacenter) == 0;
}

/* After a partition healed, gossip may spread false deaths until they are refuted: when no
   server is alive, those that failed this recently are asked. */
#define LATELY_US 10000000u

static bool is_there(const struct serf_member *member)
{
        return member->status == SERF_ALIVE || member->status == SERF_LEAVING;
}

static bool failed_lately(const struct serf_member *member)
{
        return member->status == SERF_FAILED &&
               uv_hrtime() / 1000 - member->gone_since_us < LATELY_US;
}

// Get the address of a member's server port. returns  false for members that are not to be asked.
static bool server_address(const struct agent *agent, const struct serf_member *member,
                           const char *datacenter, bool consul, char out[SERVER_ADDRESS_MAX])
{
        struct swim_address address = member->address;
        struct member_info info;

        members_info(member, &info);
        if (info.role != MEMBER_SERVER || info.port == 0 ||
            strcasecmp(info.datacenter, datacenter) != 0 ||
            consul_servers_owns(agent, &info) != consul)
                return false;
        address.port = info.port;
        member_address_text(&address, out);
        return true;
}

// Report the wanted servers of a datacenter. @consul  Consul's, otherwise Lictor's.
static size_t tell_those(const struct agent *agent, const char *datacenter, bool consul,
                         bool (*wanted)(const struct serf_member *member), relay_server_fn tell,
                         void *tell_arg)
{
        bool is_own = is_own_datacenter(agent, datacenter);
        const struct serf *serf = members_serf(agent->members, is_own ? MEMBER_LAN : MEMBER_WAN);
        char address[SERVER_ADDRESS_MAX];
        size_t told = 0;

        for (size_t i = 0; serf != NULL && i < serf_member_count(serf); i++) {
                const struct serf_member *member = serf_member_at(serf, i);

                if (member == serf_self(serf) || !wanted(member) ||
                    !server_address(agent, member, is_own ? agent->config->datacenter : datacenter,
                                    consul, address))
                        continue;
                tell(tell_arg, address);
                told++;
        }
        return told;
}

void rpc_client_tell_servers(void *arg, const char *datacenter, relay_server_fn tell,
                             void *tell_arg)
{
        if (tell_those(arg, datacenter, false, is_there, tell, tell_arg) == 0)
                tell_those(arg, datacenter, false, failed_lately, tell, tell_arg);
}

void rpc_client_tell_consul_servers(void *arg, const char *datacenter, relay_server_fn tell,
                                    void *tell_arg)
{
        if (tell_those(arg, datacenter, true, is_there, tell, tell_arg) == 0)
                tell_those(arg, datacenter, true, failed_lately, tell, tell_arg);
}

static void tell_servers_or_leader(void *arg, const char *datacenter, relay_server_fn tell,
                                   void *tell_arg)
{
        if (strcmp(datacenter, RELAY_LEADER) != 0)
                rpc_client_tell_servers(arg, datacenter, tell, tell_arg);
        else if (*agent_leader_address(arg) != '\0')
                tell(tell_arg, agent_leader_address(arg));
}

static bool has_not_left(const struct serf_member *member)
{
        return member->status != SERF_LEFT;
}

static void note_server(void *arg, const char *address)
{
        bool *known = arg;

        (void)address;
        *known = true;
}

bool agent_knows_datacenter(const struct agent *agent, const char *datacenter)
{
        bool known = false;

        rpc_client_tell_servers((void *)(uintptr_t)agent, datacenter, note_server, &known);
        if (!known)
                rpc_client_tell_consul_servers((void *)(uintptr_t)agent, datacenter, note_server,
                                               &known);
        return known;
}

bool agent_remembers_datacenter(const struct agent *agent, const char *datacenter)
{
        bool known = false;

        return tell_those(agent, datacenter, false, has_not_left, note_server, &known) > 0 ||
               tell_those(agent, datacenter, true, has_not_left, note_server, &known) > 0;
}

bool agent_asks_consul(const struct agent *agent, const char *datacenter)
{
        bool theirs = false, ours = false;

        if (!agent->config->server)
                return consul_servers_in_use(agent->consul_servers);
        if (agent->federation == NULL || is_own_datacenter(agent, datacenter))
                return false;
        rpc_client_tell_consul_servers((void *)(uintptr_t)agent, datacenter, note_server, &theirs);
        if (theirs)
                tell_those(agent, datacenter, false, is_there, note_server, &ours);
        return theirs && !ours;
}

static struct relay *divert(void *arg, const struct relay_question *question)
{
        const struct agent *agent = arg;

        if (question->kind != RELAY_CALL || !agent_asks_consul(agent, question->datacenter))
                return NULL;
        return consul_client_relay(agent->config->server
                                       ? agent->federation
                                       : consul_servers_client(agent->consul_servers));
}

struct consul_client_call *rpc_client_call(const struct agent *agent, const char *datacenter,
                                           const struct consul_client_question *question)
{
        struct byte_buffer copy = BYTE_BUFFER_INIT;
        struct consul_client_question asked = *question;
        struct consul_client_call *call;

        if (!is_own_datacenter(agent, datacenter) && strcmp(datacenter, RELAY_LEADER) != 0)
                asked.args = acl_remote_args(agent->acl_resolver, asked.args, &copy);
        call =
            consul_client_start_by(agent->relay, agent->config->server ? datacenter : "", &asked);
        byte_buffer_fini(&copy);
        return call;
}

struct consul_client_call *rpc_client_read(const struct agent *agent,
                                           const struct consul_query *query,
                                           const struct consul_client_question *question)
{
        struct byte_buffer args = BYTE_BUFFER_INIT;
        struct consul_client_question asked = *question;
        struct consul_client_call *call;

        consul_query_put(&args, query);
        asked.args = (struct pack_slice){args.bytes, (uint32_t)args.len};
        call = rpc_client_call(agent, query->options.datacenter, &asked);
        byte_buffer_fini(&args);
        return call;
}

struct consul_client_call *rpc_client_call_json(const struct agent *agent, const char *datacenter,
                                                const char *secret, json_t *take_args,
                                                const struct consul_client_question *question)
{
        struct byte_buffer args = BYTE_BUFFER_INIT;
        struct consul_client_question asked = *question;
        struct consul_client_call *call = NULL;

        if (json_object_set_new(take_args, "Datacenter", json_string_nocheck(datacenter)) == 0 &&
            json_object_set_new(take_args, "Token", json_string_nocheck(secret)) == 0) {
                wire_put_json(&args, take_args);
                asked.args = (struct pack_slice){args.bytes, (uint32_t)args.len};
                call = rpc_client_call(agent, datacenter, &asked);
        }
        byte_buffer_fini(&args);
        json_decref(take_args);
        return call;
}

const char *agent_leader_address(const struct agent *agent)
{
        return agent->server != NULL ? server_leader_address(agent->server) : "";
}

void rpc_client_on_copied(struct agent *agent)
{
        publisher_set_ready(agent->publisher);
        uv_timer_stop(&agent->catch_up_timer);
        dns_max_stale_check(agent->dns_max_stale);
}

// Services that could not be registered without a server are registered now.
static void on_synced(void *arg)
{
        struct agent *agent = arg;

        if (agent->local != NULL)
                local_sync(agent->local);
        if (consul_servers_in_use(agent->consul_servers))
                rpc_client_on_copied(agent);
        else
                dns_max_stale_check(agent->dns_max_stale);
}

static int follow_servers(struct agent *agent, struct relay_options calls,
                          struct feed_client_options options)
{
        if (copies_start(agent, on_synced) < 0)
                return -ENOMEM;
        calls.servers = rpc_client_tell_consul_servers;
        agent->consul_servers = consul_servers_create(agent, &calls, &options);
        if (agent->consul_servers == NULL)
                return -ENOMEM;
        agent->proposer = consul_servers_proposer(agent->consul_servers);
        return 0;
}

static int federate(struct agent *agent, struct relay_options calls)
{
        calls.servers = rpc_client_tell_consul_servers;
        agent->federation = consul_client_create(&calls, agent->config->datacenter);
        return agent->federation != NULL ? 0 : -ENOMEM;
}

void rpc_client_stop(struct agent *agent)
{
        follow_destroy(agent->follow);
        loads_destroy(agent->loads);
        agent->loads = NULL;
        consul_servers_destroy(agent->consul_servers);
        agent->consul_servers = NULL;
        consul_client_close(agent->federation);
        agent->federation = NULL;
        copies_stop(agent->copies);
        if (agent->relay != NULL)
                relay_close(agent->relay, NULL, NULL);
}

void rpc_client_wait(void *arg, local_catalog_ready_fn done, void *done_arg)
{
        const struct agent *agent = arg;

        if (agent->server != NULL)
                server_read(agent->server, SERVER_READ_DEFAULT, done, done_arg);
        else if (agent->follow != NULL)
                follow_wait(agent->follow, done, done_arg);
        else if (consul_servers_in_use(agent->consul_servers))
                consul_servers_wait(agent->consul_servers, done, done_arg);
        else
                feed_client_wait(agent->feed_client, done, done_arg);
}

void rpc_client_copy_state(const struct agent *agent, struct feed_client_state *out)
{
        if (agent->follow != NULL)
                follow_copy_state(agent->follow, out);
        else if (consul_servers_in_use(agent->consul_servers))
                consul_servers_state(agent->consul_servers, out);
        else
                feed_client_state(agent->feed_client, out);
}

void rpc_client_call_stats(const struct agent *agent, struct relay_stats *out)
{
        relay_stats(consul_servers_in_use(agent->consul_servers)
                        ? consul_client_relay(consul_servers_client(agent->consul_servers))
                        : agent->relay,
                    out);
}

size_t rpc_client_members_changed(struct agent *agent)
{
        const bool needed_tokens = acl_need_tokens(agent);
        size_t alive;

        if (agent->consul_servers == NULL)
                return 0;
        copies_wake(agent->copies);
        alive = consul_servers_look(agent->consul_servers);
        agent_identity_refresh(agent->agent_identity);
        if (acl_need_tokens(agent) != needed_tokens)
                agent_identity_follow_servers(agent);
        return alive;
}

void rpc_client_set_limit(struct agent *agent)
{
        const struct config_cluster *cluster = &agent->config->cluster;
        struct relay *const relays[] = {
            agent->relay, consul_client_relay(consul_servers_client(agent->consul_servers))};

        for (size_t i = 0; i < ARRAY_LEN(relays); i++) {
                relay_set_limit(relays[i], cluster->rpc_rate, cluster->rpc_max_burst);
                relay_set_timeout(relays[i], cluster->rpc_client_timeout_ms);
        }
}

int rpc_client_start(struct agent *agent)
{
        const struct config *config = agent->config;
        const struct relay_options options = {
            .loop = &agent->loop,
            .log = agent->log,
            .hold_ms = config->cluster.rpc_hold_timeout_ms,
            .rate = config->server ? 0 : config->cluster.rpc_rate,
            .burst = config->cluster.rpc_max_burst,
            .arg = agent,
            .servers = tell_servers_or_leader,
            .tls = agent->tls,
            .crosses_datacenters = config->server,
            .divert = divert,
        };

        const struct feed_client_options following = {.loop = &agent->loop,
                                                      .log = agent->log,
                                                      .store = agent->store,
                                                      .arg = agent,
                                                      .synced = on_synced};

        agent->relay = relay_create(&options);
        if (agent->relay == NULL)
                return -ENOMEM;
        if (config->server)
                return federate(agent, options);
        if (config->follow.url == NULL)
                return follow_servers(agent, options, following);
        agent->follow = follow_create(agent);
        if (agent->follow == NULL)
                return -ENOMEM;
        agent->proposer = follow_proposer(agent->follow);
        return 0;
}
