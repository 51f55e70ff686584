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

struct grpc_stream *rpc_source_subscribe(struct rpc_source *rpc_source, const char *service,
                                         const struct grpc_stream_events *events)
{
        struct grpc_client *client = stream_link_client(rpc_source->link);
        struct byte_buffer request = BYTE_BUFFER_INIT;
        struct grpc_stream *stream;

        if (client == NULL || rpc_source->lacks_streams)
                return NULL;
        stream_request_put(&request, service, consul_client_datacenter(rpc_source->options.client),
                           rpc_source->token);
        stream = grpc_stream_open(client, STREAM_SUBSCRIBE_PATH, &request, events);
        byte_buffer_fini(&request);
        return stream;
}

// --- The stream of names.

static void on_names_ended(void *arg, int code, const char *text)
{
        struct rpc_source *rpc_source = arg;

        log_debug(rpc_source->options.log, "client", "new services are not streamed: %s: %s",
                  grpc_code_name(code), text);
        rpc_source->names = NULL;
        mirror_set_names_streamed(rpc_source->mirror, false);
}

static void on_names(void *arg, const uint8_t *bytes, size_t len)
{
        struct stream_events events = {.index = 0};
        struct rpc_source *rpc_source = arg;

        if (stream_events_add(&events, bytes, len) < 0) {
                grpc_stream_cancel(rpc_source->names);
                on_names_ended(rpc_source, GRPC_INTERNAL, "an event cannot be read");
                stream_events_clear(&events);
                return;
        }
        for (size_t i = 0; i < events.name_count; i++)
                mirror_add_service(rpc_source->mirror, events.names[i], events.index);
        if (events.ends_snapshot) {
                rpc_source->names_again_ms = 0;
                mirror_set_names_streamed(rpc_source->mirror, true);
        }
        stream_events_clear(&events);
}

// --- The connection.

static void close_link(struct rpc_source *rpc_source, const char *why)
{
        stream_link_close(rpc_source->link, why);
        rpc_source->link = NULL;
}

// Streams come from the leader: other servers apply changes later, and may be cut off unnoticed.
static void keep_link(struct rpc_source *rpc_source, const char *leader)
{
        uint64_t now_ms = uv_now(rpc_source->options.loop);

        if (strcmp(leader, rpc_source->leader) != 0 ||
            (stream_link_client(rpc_source->link) == NULL && now_ms >= rpc_source->link_again_ms)) {
                close_link(rpc_source, "another server leads");
                snprintf(rpc_source->leader, sizeof(rpc_source->leader), "%s", leader);
                rpc_source->link =
                    stream_link_open(rpc_source->options.loop, rpc_source->options.tls, leader);
                rpc_source->link_again_ms = now_ms + REFUSED_AGAIN_MS;
                rpc_source->lacks_streams = false;
                rpc_source->names_again_ms = 0;
        }
        if (rpc_source->names == NULL && now_ms >= rpc_source->names_again_ms) {
                rpc_source->names_again_ms = now_ms + REFUSED_AGAIN_MS;
                rpc_source->names = rpc_source_subscribe(
                    rpc_source, NULL,
                    &(struct grpc_stream_events){rpc_source, on_names, on_names_ended});
        }
}

static void on_leader(void *arg, const struct error *error, struct pack_slice body)
{
        struct rpc_source *rpc_source = arg;
        struct arena arena = ARENA_INIT;
        struct msgpack_reader reader;
        const char *leader;

        rpc_source->leader_call = NULL;
        if (error != NULL)
                return;
        reader = pack_reader_of(body);
        if (wire_get_text(&reader, &arena, &leader) == 0 && *leader != '\0')
                keep_link(rpc_source, leader);
        arena_fini(&arena);
        mirror_wake(rpc_source->mirror);
}

static void check_token(struct rpc_source *rpc_source)
{
        const char *token = rpc_source->options.token(rpc_source->options.token_arg);
        char *copy = strcmp(token, rpc_source->token) != 0 ? strdup(token) : NULL;

        if (copy == NULL)
                return;
        free(rpc_source->token);
        rpc_source->token = copy;
        close_link(rpc_source, "the token has changed");
        rpc_source->link_again_ms = 0;
        if (*rpc_source->leader != '\0') {
                char leader[RPC_SOURCE_ADDRESS_MAX];

                memcpy(leader, rpc_source->leader, sizeof(leader));
                keep_link(rpc_source, leader);
        }
        mirror_reload(rpc_source->mirror);
}

static void on_tick(uv_timer_t *timer)
{
        struct rpc_source *rpc_source = timer->data;
        const struct consul_client_question question = {.method = "Status.Leader",
                                                        .unlimited = true,
                                                        .timeout_ms = LEADER_TIMEOUT_MS,
                                                        .done = on_leader,
                                                        .arg = rpc_source};
        struct consul_query query = CONSUL_QUERY_INIT;

        check_token(rpc_source);
        if (rpc_source->opening_count > 0 &&
            uv_now(timer->loop) - rpc_source->opening_ms > OPENING_MS)
                close_link(rpc_source, "a stream did not begin in time");
        query.options.datacenter = consul_client_datacenter(rpc_source->options.client);
        query.options.stale = true;
        if (rpc_source->leader_call == NULL)
                rpc_source->leader_call =
                    consul_client_query(rpc_source->options.client, &query, &question);
}

// --- The copy.

void rpc_source_wake(struct rpc_source *rpc_source)
{
        struct feed_client_state state;

        mirror_state(rpc_source->mirror, &state);
        if (!state.following)
                uv_timer_start(&rpc_source->timer, on_tick, 0, TICK_MS);
}

void rpc_source_wait(struct rpc_source *rpc_source, feed_client_ready_fn done, void *arg)
{
        mirror_wait(rpc_source->mirror, done, arg);
}

void rpc_source_state(const struct rpc_source *rpc_source, struct feed_client_state *out)
{
        mirror_state(rpc_source->mirror, out);
}

struct rpc_source *rpc_source_create(const struct rpc_source_options *options)
{
        struct rpc_source *rpc_source = calloc(1, sizeof(*rpc_source));
        struct mirror_options copying = {.loop = options->loop,
                                         .log = options->log,
                                         .datacenter = consul_client_datacenter(options->client),
                                         .store = options->store,
                                         .source = rpc_source_ops(rpc_source),
                                         .wait_ms = WAIT_MS,
                                         .arg = options->arg,
                                         .synced = options->synced,
                                         .lost = options->lost};

        if (rpc_source != NULL)
                rpc_source->token = strdup("");
        if (rpc_source == NULL || rpc_source->token == NULL) {
                free(rpc_source);
                return NULL;
        }
        rpc_source->options = *options;
        rpc_source->watches_left = WATCHES_MAX;
        copying.watches_left = &rpc_source->watches_left;
        rpc_source->mirror = mirror_create(&copying);
        uv_timer_init(options->loop, &rpc_source->timer);
        rpc_source->timer.data = rpc_source;
        return rpc_source;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

void rpc_source_destroy(struct rpc_source *take_rpc_source)
{
        if (take_rpc_source == NULL)
                return;
        if (take_rpc_source->leader_call != NULL)
                consul_client_cancel(take_rpc_source->leader_call);
        if (take_rpc_source->names != NULL)
                grpc_stream_cancel(take_rpc_source->names);
        mirror_destroy(take_rpc_source->mirror);
        close_link(take_rpc_source, "agent is shutting down");
        free(take_rpc_source->token);
        uv_close((uv_handle_t *)&take_rpc_source->timer, on_closed);
}
