// The node's side of the transport.

#include <stdio.h>
#include <string.h>

#include "raft/node/node_internal.h"

static uint64_t cluster_id(void *arg)
{
        const struct raft_node *node = arg;

        return raft_configuration(node->raft)->cluster_id;
}

// Let in servers of the same cluster, or of any while this server belongs to none. Membership is
// not required: a new leader may not be in this server's log yet.
static const char *admit(void *arg, const struct codec_hello *hello)
{
        const struct raft_node *node = arg;
        const struct raft_configuration *ours = raft_configuration(node->raft);

        if (hello->from == node->id)
                return "claims to be this server";
        if (hello->cluster_id == ours->cluster_id && ours->cluster_id != 0)
                return NULL;
        if (hello->cluster_id == 0 && configuration_find(ours, hello->from) != NULL)
                return NULL;
        if (ours->cluster_id == 0 && hello->cluster_id != 0)
                return NULL;
        return "belongs to another cluster";
}

// Only the leader's configuration is sure to name every server.
static bool is_stranger(const struct raft_node *node, raft_server_id from)
{
        struct raft_status status;

        raft_status(node->raft, &status);
        return status.role == RAFT_LEADER &&
               configuration_find(raft_configuration(node->raft), from) == NULL;
}

// A server without a log may have had its disk emptied: it does not know how it voted, nor what it
// helped to commit. It votes again once a leader has sent it all of that.
static bool may_vote(struct raft_node *node, const struct raft_message *message)
{
        struct raft_status status;

        if (message->type != RAFT_PRE_VOTE_REQUEST && message->type != RAFT_VOTE_REQUEST)
                return true;
        raft_status(node->raft, &status);
        if (!status.is_rejoining)
                return true;
        if (!node->vote_withheld)
                node_log(node, RAFT_LOG_WARN,
                         "not voting: this server came without a log, and a leader has to bring "
                         "it first; "
                         "if none can be elected, restore the data_dir this server had");
        node->vote_withheld = true;
        return false;
}

static bool receive(void *arg, const struct raft_message *message)
{
        struct raft_node *node = arg;
        struct raft_snapshot_chunk chunk;

        if (node->failed || node->closing)
                return true;
        if (is_stranger(node, message->from))
                return false;
        if (!may_vote(node, message) || !disk_space_admit(node, message))
                return true;
        if (raft_step(node->raft, message, node_now_ms(), &chunk) != 0)
                return true; // without memory it is as if the message had been lost
        if (message->type == RAFT_APPEND_REQUEST || message->type == RAFT_SNAPSHOT_REQUEST) {
                node->heard_leader = true;
                disk_mark_rejoining(node);
        }
        if (message->type == RAFT_APPEND_RESPONSE)
                round_trips_end(node, message);
        if (chunk.index != 0)
                snapshots_take_chunk(node, &chunk);
        node_wake(node);
        return true;
}

static void warn(void *arg, const char *text)
{
        node_log(arg, RAFT_LOG_WARN, "%s", text);
}

int peers_open(struct raft_node *node)
{
        uint32_t dead_after_ms = 2 * node->options.election_timeout_ms;
        struct raft_transport_options options = {
            .loop = node->options.loop,
            .id = node->id,
            .address = node->address,
            .first_byte = RAFT_CONNECTION_BYTE,
            .dead_after_ms = dead_after_ms > 1000 ? dead_after_ms : 1000,
            .seed = node->options.seed,
            .arg = node,
            .admit = admit,
            .receive = receive,
            .cluster_id = cluster_id,
            .warn = warn,
            .streams = node->options.streams,
        };
        int ret = raft_transport_create(&options, &node->transport);

        node->transport_open = ret == 0;
        return ret;
}

static const struct whereabouts *find_whereabouts(const struct raft_node *node, raft_server_id id)
{
        for (unsigned i = 0; i < node->whereabouts_count; i++)
                if (node->whereabouts[i].id == id)
                        return &node->whereabouts[i];
        return NULL;
}

void peers_find(const struct raft_node *node, struct raft_server *server)
{
        const struct whereabouts *known = find_whereabouts(node, server->id);

        if (server->id == node->id)
                memcpy(server->address, node->address, sizeof(server->address));
        else if (known != NULL)
                memcpy(server->address, known->address, sizeof(server->address));
}

void peers_set_servers(struct raft_node *node)
{
        struct raft_configuration servers = node->configuration;

        for (unsigned i = 0; i < servers.server_count; i++)
                peers_find(node, &servers.servers[i]);
        raft_transport_set_servers(node->transport, &servers);
}

// Servers that the configuration does not name any more make room for others.
static struct whereabouts *make_room(struct raft_node *node)
{
        if (node->whereabouts_count < RAFT_SERVER_MAX)
                return &node->whereabouts[node->whereabouts_count++];
        for (unsigned i = 0; i < RAFT_SERVER_MAX; i++)
                if (configuration_find(&node->configuration, node->whereabouts[i].id) == NULL)
                        return &node->whereabouts[i];
        return &node->whereabouts[0];
}

void raft_node_locate(struct raft_node *node, const char *node_id, const char *address)
{
        raft_server_id id = raft_server_id_of(node_id);
        struct whereabouts *known = (struct whereabouts *)find_whereabouts(node, id);

        if (id == RAFT_NO_SERVER || id == node->id || strlen(address) >= RAFT_ADDRESS_MAX ||
            node->closing || (known != NULL && strcmp(known->address, address) == 0))
                return;
        if (known == NULL)
                known = make_room(node);
        known->id = id;
        snprintf(known->address, sizeof(known->address), "%s", address);
        peers_set_servers(node);
}

void node_send(struct raft_node *node, const struct raft_message *message)
{
        if (node->closing || node->failed)
                return;
        if (message->type == RAFT_APPEND_REQUEST || message->type == RAFT_SNAPSHOT_REQUEST)
                round_trips_begin(node, message);
        if (message->type == RAFT_SNAPSHOT_REQUEST)
                snapshots_send(node, message);
        else
                raft_transport_send(node->transport, message);
}

void raft_node_accept(struct raft_node *node, uv_tcp_t *take_connection)
{
        raft_transport_accept(node->transport, take_connection);
}

void raft_node_set_binder(struct raft_node *node, raft_bind_fn binder)
{
        raft_transport_set_binder(node->transport, binder);
}
