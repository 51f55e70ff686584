#include "control/agent/consul_servers.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

#include "control/agent/acl/caller.h"
#include "control/agent/copies.h"
#include "control/agent/rpc_client.h"
#include "control/cluster/consul_mirror/rpc/dump.h"
#include "control/cluster/consul_mirror/rpc/source.h"
#include "control/cluster/feed/feed_client.h"
#include "control/cluster/feed/feed_codec.h"
#include "control/config/query_time.h"
#include "control/gossip/member/members.h"
#include "control/local/services/local.h"
#include "lictor/units.h"

/* The interval between two updates of this agent's coordinate, to which up to half is added. */
#define COORDINATE_MS 15000u
/* The watch of the agent's own node: how long a call blocks, and the pauses between calls. */
#define WATCH_WAIT_MS    300000u
#define WATCH_PAUSE_MS   250u /* after an answer, and a millisecond for each of its rows */
#define WATCH_TICK_MS    1000u
#define WATCH_REFUSED_MS 30000u

struct node_watch {
        uv_timer_t timer;
        struct consul_client_call *call;
        uint64_t index;   // of the last answer
        bool is_filtered; // likewise, by ACLs
        uint64_t token_hash;
};

struct consul_servers {
        struct agent *agent;
        uv_timer_t coordinate_timer;
        struct node_watch watch;
        unsigned open_handle_count;
        struct consul_client *client;
        struct rpc_source *rpc_source;
        struct log_proposer proposer;
        struct local_catalog catalog;
        struct local_store_catalog nodes; // tells of changes in copies_node_store()
        bool in_use;
        bool have_acls;
};

// --- Consul's servers or Lictor's.

bool consul_servers_owns(const struct agent *agent, const struct member_info *info)
{
        if (agent->config->server && strcasecmp(info->datacenter, agent->config->datacenter) == 0)
                return false;
        return agent->config->cluster.consul_rpc || !member_is_ours(info);
}

size_t consul_servers_look(struct consul_servers *servers)
{
        const struct agent *agent = servers->agent;
        const struct serf *serf = members_serf(agent->members, MEMBER_LAN);
        bool was_in_use = servers->in_use;
        size_t alive = 0, ours = 0, theirs = 0, with_acls = 0, too_old = 0;

        for (size_t i = 0; serf != NULL && i < serf_member_count(serf); i++) {
                const struct serf_member *member = serf_member_at(serf, i);
                struct member_info info;

                if (member->status != SERF_ALIVE)
                        continue;
                alive++;
                members_info(member, &info);
                if (info.role != MEMBER_SERVER ||
                    strcasecmp(info.datacenter, agent->config->datacenter) != 0)
                        continue;
                if (consul_servers_owns(agent, &info))
                        theirs++;
                else
                        ours++;
                with_acls += info.acls;
                too_old += member_is_ours(&info) && info.command_version == 0;
        }
        // While no server is alive, nothing changes.
        if (ours + theirs > 0) {
                servers->in_use = ours == 0;
                // A server of 0.1.0 refuses calls with a token, and no token is made beside one.
                servers->have_acls = with_acls > 0 && too_old == 0;
        }
        if (servers->in_use != was_in_use)
                log_info(agent->log, "client", "the servers are %s",
                         servers->in_use ? "Consul's: they are asked by its RPC" : "Lictor's");
        if (servers->in_use)
                rpc_source_wake(servers->rpc_source);
        return alive;
}

bool consul_servers_in_use(const struct consul_servers *servers)
{
        return servers != NULL && servers->in_use;
}

bool consul_servers_have_acls(const struct consul_servers *servers)
{
        return servers != NULL && servers->have_acls;
}

struct consul_client *consul_servers_client(struct consul_servers *servers)
{
        return servers->client;
}

// --- Changes.

static int propose(struct log_proposer *self, const struct command *command, propose_done_fn done,
                   void *arg)
{
        struct consul_servers *servers =
            (struct consul_servers *)((char *)self - offsetof(struct consul_servers, proposer));
        struct log_proposer *to = servers->in_use ? consul_client_proposer(servers->client)
                                                  : relay_proposer(servers->agent->relay);

        if (!servers->in_use && acl_need_tokens(servers->agent))
                return relay_propose_with_token(servers->agent->relay, command, done, arg);
        return propose_prepared(to, command, done, arg);
}

struct log_proposer *consul_servers_proposer(struct consul_servers *servers)
{
        return &servers->proposer;
}

// --- The agent's coordinate, which Lictor's servers take from gossip and Consul's are sent.

static void on_coordinate(uv_timer_t *timer)
{
        struct consul_servers *servers = timer->data;
        const struct agent *agent = servers->agent;
        const struct serf *serf = members_serf(agent->members, MEMBER_LAN);
        struct catalog_coordinate update = {.node = agent->config->node_name,
                                            .segment = agent->config->gossip.segment};
        struct command command = {.type = COMMAND_COORDINATES, .coordinates = {&update, 1}};
        bool disabled = json_is_true(json_object_get(agent->config->merged, "disable_coordinates"));

        uv_timer_start(timer, on_coordinate, COORDINATE_MS + uv_hrtime() % (COORDINATE_MS / 2), 0);
        if (!servers->in_use || disabled || serf == NULL)
                return;
        update.at = *serf_coordinate(serf);
        command.token = acl_own_secret(agent, OWN_TOKEN_AGENT);
        // A failure does not matter, as the next update follows soon.
        propose_command(&servers->proposer, &command, NULL, NULL);
}

// --- The catalog's view of a node.

// A call for a node.
struct reading {
        local_catalog_fn done;
        void *arg;
        const char *datacenter;
};

static void tell_node(const struct reading *reading, const struct consul_dump *dump)
{
        static const struct consul_node nobody = {.node = {.name = NULL}};
        const struct consul_node *from = dump->node_count > 0 ? &dump->nodes[0] : &nobody;
        const struct catalog_service **services =
            calloc(from->service_count + 1, sizeof(const struct catalog_service *));
        const struct catalog_check **checks =
            calloc(from->check_count + 1, sizeof(const struct catalog_check *));
        const struct local_catalog_view view = {.node =
                                                    from->node.name != NULL ? &from->node : NULL,
                                                .services = services,
                                                .service_count = from->service_count,
                                                .checks = checks,
                                                .check_count = from->check_count};

        for (size_t i = 0; services != NULL && i < from->service_count; i++)
                services[i] = &from->services[i];
        for (size_t i = 0; checks != NULL && i < from->check_count; i++)
                checks[i] = &from->checks[i];
        if (services != NULL && checks != NULL)
                reading->done(reading->arg, 0, &view);
        else
                reading->done(reading->arg, -ENOMEM, NULL);
        free(services);
        free(checks);
}

static void on_node(void *arg, const struct error *error, struct pack_slice body)
{
        struct reading *reading = arg;
        struct arena arena = ARENA_INIT;
        struct consul_dump dump;

        if (error != NULL)
                reading->done(reading->arg,
                              error_is_acl_refusal(error)  ? -EACCES
                              : error_is_rate_limit(error) ? -EBUSY
                                                           : -EAGAIN,
                              NULL);
        else if (consul_dump_get(body, reading->datacenter, &arena, &dump) < 0)
                reading->done(reading->arg, -EBADMSG, NULL);
        else
                tell_node(reading, &dump);
        arena_fini(&arena);
        free(reading);
}

static struct consul_servers *servers_of(struct local_catalog *self)
{
        return (struct consul_servers *)((char *)self - offsetof(struct consul_servers, catalog));
}

// With ACLs the copy has only what the DNS token may read.
static bool has_whole_copy(const struct consul_servers *servers)
{
        return !servers->in_use && !acl_need_tokens(servers->agent) &&
               !servers->agent->config->cluster.copies_on_demand;
}

static void read_node_as(struct local_catalog *self, const char *token, const char *node,
                         local_catalog_fn done, void *arg)
{
        struct consul_servers *servers = servers_of(self);
        struct local_catalog *own = &servers->agent->local_catalog.catalog;
        struct consul_query query = CONSUL_QUERY_INIT;
        struct consul_client_question question = {.method = "Internal.NodeInfo",
                                                  .repeatable = true,
                                                  .timeout_ms = CONSUL_CLIENT_ANSWER_MS,
                                                  .done = on_node};
        struct reading *reading;

        if (has_whole_copy(servers)) {
                own->read_node_as(own, token, node, done, arg);
                return;
        }
        copies_want_node(servers->agent->copies, node);
        reading = malloc(sizeof(*reading));
        if (reading != NULL) {
                *reading = (struct reading){done, arg, consul_client_datacenter(servers->client)};
                question.arg = reading;
                query.options.datacenter = reading->datacenter;
                query.node = node;
                query.token = token;
                if (rpc_client_read(servers->agent, &query, &question) != NULL)
                        return;
        }
        free(reading);
        done(arg, -ENOMEM, NULL);
}

static void read_node(struct local_catalog *self, const char *node, local_catalog_fn done,
                      void *arg)
{
        struct agent *agent = servers_of(self)->agent;

        if (has_whole_copy(servers_of(self)))
                agent->local_catalog.catalog.read_node(&agent->local_catalog.catalog, node, done,
                                                       arg);
        else
                read_node_as(self, acl_own_secret(agent, OWN_TOKEN_AGENT), node, done, arg);
}

static void listen_store(struct local_catalog *self, local_catalog_change_fn fn, void *arg)
{
        struct consul_servers *servers = servers_of(self);
        struct local_catalog *own = &servers->agent->local_catalog.catalog;

        own->listen(own, fn, arg);
        if (servers->nodes.store != servers->agent->store)
                servers->nodes.catalog.listen(&servers->nodes.catalog, fn, arg);
}

struct local_catalog *consul_servers_catalog(struct consul_servers *servers)
{
        return &servers->catalog;
}

// --- A blocking query for the agent's own rows, while the DNS token hides some from the copy.

static void on_watch_timer(uv_timer_t *timer);

static void review(void *arg, int error, const struct local_catalog_view *view)
{
        struct consul_servers *servers = arg;

        if (error < 0)
                return;
        local_review(servers->agent->local, view, servers->watch.is_filtered);
        uv_timer_start(&servers->watch.timer, on_watch_timer,
                       WATCH_PAUSE_MS + view->service_count + view->check_count, WATCH_TICK_MS);
}

static void on_watched(void *arg, const struct error *error, struct pack_slice body)
{
        struct consul_servers *servers = arg;
        const struct reading reading = {review, servers, consul_client_datacenter(servers->client)};
        struct arena arena = ARENA_INIT;
        struct consul_dump dump;

        servers->watch.call = NULL;
        if (error == NULL && consul_dump_get(body, reading.datacenter, &arena, &dump) == 0) {
                servers->watch.index = dump.meta.index;
                servers->watch.is_filtered = dump.meta.is_filtered;
                tell_node(&reading, &dump);
        } else if (error != NULL && error_is_acl_refusal(error)) {
                uv_timer_start(&servers->watch.timer, on_watch_timer, WATCH_REFUSED_MS,
                               WATCH_TICK_MS);
        }
        arena_fini(&arena);
}

// At Consul's servers the index of this query moves with every node, so they are not asked.
static bool needs_watch(const struct consul_servers *servers)
{
        const struct agent *agent = servers->agent;
        struct feed_client_state state;

        if (agent->local == NULL || agent->feed_client == NULL || servers->in_use ||
            !acl_need_tokens(servers->agent))
                return false;
        feed_client_state(agent->feed_client, &state);
        return !(state.flags & FEED_SEES_ALL);
}

static void stop_watching(struct node_watch *watch)
{
        if (watch->call != NULL)
                consul_client_cancel(watch->call);
        watch->call = NULL;
        watch->index = 0;
}

static void on_watch_timer(uv_timer_t *timer)
{
        struct consul_servers *servers = timer->data;
        struct node_watch *watch = &servers->watch;
        struct consul_query query = CONSUL_QUERY_INIT;
        const struct consul_client_question question = {
            .method = "Internal.NodeInfo",
            .repeatable = true,
            .unlimited = true,
            .timeout_ms =
                WATCH_WAIT_MS + WATCH_WAIT_MS / WAIT_JITTER_DIVISOR + CONSUL_CLIENT_ANSWER_MS,
            .done = on_watched,
            .arg = servers};

        if (!needs_watch(servers)) {
                stop_watching(watch);
                return;
        }
        query.token = acl_own_secret(servers->agent, OWN_TOKEN_AGENT);
        if (watch->token_hash != XXH3_64bits(query.token, strlen(query.token)))
                stop_watching(watch);
        if (watch->call != NULL)
                return;
        watch->token_hash = XXH3_64bits(query.token, strlen(query.token));
        query.node = servers->agent->config->node_name;
        query.options.datacenter = consul_client_datacenter(servers->client);
        query.options.min_index = watch->index;
        query.options.max_wait_ns = (int64_t)WATCH_WAIT_MS * NS_PER_MS;
        watch->call = rpc_client_read(servers->agent, &query, &question);
}

// --- The copy.

static const char *dns_token(void *arg)
{
        const struct agent *agent = arg;

        return acl_own_secret(agent, OWN_TOKEN_DNS);
}

void consul_servers_wait(struct consul_servers *servers, local_catalog_ready_fn done, void *arg)
{
        rpc_source_wait(servers->rpc_source, done, arg);
}

void consul_servers_state(const struct consul_servers *servers, struct feed_client_state *out)
{
        rpc_source_state(servers->rpc_source, out);
}

// --- Life.

struct consul_servers *consul_servers_create(struct agent *agent, const struct relay_options *calls,
                                             const struct feed_client_options *following)
{
        struct consul_servers *servers = calloc(1, sizeof(*servers));
        struct rpc_source_options options = {.loop = following->loop,
                                             .log = following->log,
                                             .store = following->store,
                                             .tls = calls->tls,
                                             .token = dns_token,
                                             .token_arg = agent,
                                             .arg = following->arg,
                                             .synced = following->synced,
                                             .lost = following->lost};

        if (servers == NULL)
                return NULL;
        servers->agent = agent;
        servers->proposer.take = propose;
        servers->catalog = (struct local_catalog){
            .read_node = read_node, .listen = listen_store, .read_node_as = read_node_as};
        local_store_catalog_init(&servers->nodes, copies_node_store(agent), NULL, NULL);
        servers->client = consul_client_create(calls, agent->config->datacenter);
        options.client = servers->client;
        if (servers->client != NULL)
                servers->rpc_source = rpc_source_create(&options);
        if (servers->rpc_source != NULL) {
                uv_timer_init(following->loop, &servers->coordinate_timer);
                servers->coordinate_timer.data = servers;
                uv_timer_start(&servers->coordinate_timer, on_coordinate, COORDINATE_MS, 0);
                uv_timer_init(following->loop, &servers->watch.timer);
                servers->watch.timer.data = servers;
                uv_timer_start(&servers->watch.timer, on_watch_timer, WATCH_TICK_MS, WATCH_TICK_MS);
                servers->open_handle_count = 2;
                consul_servers_look(servers);
                return servers;
        }
        consul_client_close(servers->client);
        free(servers);
        return NULL;
}

static void on_closed(uv_handle_t *handle)
{
        struct consul_servers *servers = handle->data;

        if (--servers->open_handle_count == 0)
                free(servers);
}

void consul_servers_destroy(struct consul_servers *take_servers)
{
        if (take_servers == NULL)
                return;
        stop_watching(&take_servers->watch);
        uv_close((uv_handle_t *)&take_servers->watch.timer, on_closed);
        rpc_source_destroy(take_servers->rpc_source);
        consul_client_close(take_servers->client);
        uv_close((uv_handle_t *)&take_servers->coordinate_timer, on_closed);
}
