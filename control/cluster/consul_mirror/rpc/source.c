#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/cluster/consul_mirror/rpc/source_internal.h"

#define TICK_MS           1000u
#define LEADER_TIMEOUT_MS 10000u
#define WAIT_MS           300000u
#define OPENING_MS        30000u /* of silence in the snapshots of streams */
#define REFUSED_AGAIN_MS  60000u /* until a server that gave no stream is asked again */
/* Half of the calls that a connection to a server carries. */
#define WATCHES_MAX 65536u

struct grpc_stream *replica_subscribe(struct replica *replica, const char *service,
                                      const struct grpc_stream_events *events)
{
        struct grpc_client *client = stream_link_client(replica->link);
        struct byte_buffer request = BYTE_BUFFER_INIT;
        struct grpc_stream *stream;

        if (client == NULL || replica->lacks_streams)
                return NULL;
        stream_request_put(&request, service, upstream_datacenter(replica->options.upstream),
                           replica->token);
        stream = grpc_stream_open(client, STREAM_SUBSCRIBE_PATH, &request, events);
        byte_buffer_fini(&request);
        return stream;
}

// --- The stream of names.

static void on_names_ended(void *arg, int code, const char *text)
{
        struct replica *replica = arg;

        log_debug(replica->options.log, "client", "new services are not streamed: %s: %s",
                  grpc_code_name(code), text);
        replica->names = NULL;
        mirror_set_names_streamed(replica->mirror, false);
}

static void on_names(void *arg, const uint8_t *bytes, size_t len)
{
        struct stream_events events = {.index = 0};
        struct replica *replica = arg;

        if (stream_events_add(&events, bytes, len) < 0) {
                grpc_stream_cancel(replica->names);
                on_names_ended(replica, GRPC_INTERNAL, "an event cannot be read");
                stream_events_clear(&events);
                return;
        }
        for (size_t i = 0; i < events.name_count; i++)
                mirror_add_service(replica->mirror, events.names[i], events.index);
        if (events.ends_snapshot) {
                replica->names_again_ms = 0;
                mirror_set_names_streamed(replica->mirror, true);
        }
        stream_events_clear(&events);
}

// --- The connection.

static void close_link(struct replica *replica, const char *why)
{
        stream_link_close(replica->link, why);
        replica->link = NULL;
}

// Streams come from the leader: other servers apply changes later, and may be cut off unnoticed.
static void keep_link(struct replica *replica, const char *leader)
{
        uint64_t now_ms = uv_now(replica->options.loop);

        if (strcmp(leader, replica->leader) != 0 ||
            (stream_link_client(replica->link) == NULL && now_ms >= replica->link_again_ms)) {
                close_link(replica, "another server leads");
                snprintf(replica->leader, sizeof(replica->leader), "%s", leader);
                replica->link =
                    stream_link_open(replica->options.loop, replica->options.tls, leader);
                replica->link_again_ms = now_ms + REFUSED_AGAIN_MS;
                replica->lacks_streams = false;
                replica->names_again_ms = 0;
        }
        if (replica->names == NULL && now_ms >= replica->names_again_ms) {
                replica->names_again_ms = now_ms + REFUSED_AGAIN_MS;
                replica->names = replica_subscribe(
                    replica, NULL, &(struct grpc_stream_events){replica, on_names, on_names_ended});
        }
}

static void on_leader(void *arg, const char *error, struct pack_slice body)
{
        struct replica *replica = arg;
        struct arena arena = ARENA_INIT;
        struct msgpack_reader reader;
        const char *leader;

        replica->leader_call = NULL;
        if (error != NULL)
                return;
        reader = pack_reader_of(body);
        if (wire_get_text(&reader, &arena, &leader) == 0 && *leader != '\0')
                keep_link(replica, leader);
        arena_fini(&arena);
        mirror_wake(replica->mirror);
}

static void check_token(struct replica *replica)
{
        const char *token = replica->options.token(replica->options.token_arg);
        char *copy = strcmp(token, replica->token) != 0 ? strdup(token) : NULL;

        if (copy == NULL)
                return;
        free(replica->token);
        replica->token = copy;
        close_link(replica, "the token has changed");
        replica->link_again_ms = 0;
        if (*replica->leader != '\0') {
                char leader[REPLICA_ADDRESS_MAX];

                memcpy(leader, replica->leader, sizeof(leader));
                keep_link(replica, leader);
        }
        mirror_reload(replica->mirror);
}

static void on_tick(uv_timer_t *timer)
{
        struct replica *replica = timer->data;
        const struct upstream_question question = {.method = "Status.Leader",
                                                   .unlimited = true,
                                                   .timeout_ms = LEADER_TIMEOUT_MS,
                                                   .done = on_leader,
                                                   .arg = replica};
        struct consul_query query = CONSUL_QUERY_INIT;

        check_token(replica);
        if (replica->opening_count > 0 && uv_now(timer->loop) - replica->opening_ms > OPENING_MS)
                close_link(replica, "a stream did not begin in time");
        query.datacenter = upstream_datacenter(replica->options.upstream);
        query.stale = true;
        if (replica->leader_call == NULL)
                replica->leader_call = upstream_query(replica->options.upstream, &query, &question);
}

// --- The copy.

void replica_wake(struct replica *replica)
{
        struct follower_state state;

        mirror_state(replica->mirror, &state);
        if (!state.following)
                uv_timer_start(&replica->timer, on_tick, 0, TICK_MS);
}

void replica_wait(struct replica *replica, follower_ready_fn done, void *arg)
{
        mirror_wait(replica->mirror, done, arg);
}

void replica_state(const struct replica *replica, struct follower_state *out)
{
        mirror_state(replica->mirror, out);
}

struct replica *replica_create(const struct replica_options *options)
{
        struct replica *replica = calloc(1, sizeof(*replica));
        struct mirror_options copying = {.loop = options->loop,
                                         .log = options->log,
                                         .datacenter = upstream_datacenter(options->upstream),
                                         .store = options->store,
                                         .source = replica_source(replica),
                                         .wait_ms = WAIT_MS,
                                         .arg = options->arg,
                                         .synced = options->synced,
                                         .lost = options->lost};

        if (replica != NULL)
                replica->token = strdup("");
        if (replica == NULL || replica->token == NULL) {
                free(replica);
                return NULL;
        }
        replica->options = *options;
        replica->watches_left = WATCHES_MAX;
        copying.watches_left = &replica->watches_left;
        replica->mirror = mirror_create(&copying);
        uv_timer_init(options->loop, &replica->timer);
        replica->timer.data = replica;
        return replica;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

void replica_destroy(struct replica *take_replica)
{
        if (take_replica == NULL)
                return;
        if (take_replica->leader_call != NULL)
                upstream_cancel(take_replica->leader_call);
        if (take_replica->names != NULL)
                grpc_stream_cancel(take_replica->names);
        mirror_destroy(take_replica->mirror);
        close_link(take_replica, "agent is shutting down");
        free(take_replica->token);
        uv_close((uv_handle_t *)&take_replica->timer, on_closed);
}
