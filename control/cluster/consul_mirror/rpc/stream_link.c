#include "control/cluster/consul_mirror/rpc/stream_link.h"

#include <stdlib.h>

#include "control/wire/server_port/demux.h"
#include "control/wire/server_port/dial.h"

#define TICK_MS          2000u
#define SILENT_TICKS_MAX 5u

struct stream_link {
        struct grpc_client *client; // NULL: lost
        struct connection *connection;
        unsigned silent_ticks;
};

static void lose(struct stream_link *link, const char *why)
{
        struct grpc_client *client = link->client;

        if (client == NULL)
                return;
        link->client = NULL;
        connection_close(link->connection);
        grpc_client_destroy(client, why);
}

static void on_wake(void *connection)
{
        connection_wake(connection);
}

static void on_flush(void *arg)
{
        struct stream_link *link = arg;
        struct byte_buffer output = BYTE_BUFFER_INIT;
        int ret;

        if (connection_backlog(link->connection) > 0)
                return;
        ret = grpc_client_take_output(link->client, &output);
        if (ret < 0)
                lose(link, uv_strerror(ret));
        else
                connection_write(link->connection, output.bytes, output.len);
        byte_buffer_fini(&output);
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct stream_link *link = arg;
        const int ret = grpc_client_receive(link->client, bytes, len);

        link->silent_ticks = 0;
        if (ret < 0)
                lose(link, uv_strerror(ret));
}

static void on_ended(void *arg, int error, const char *text)
{
        (void)text;
        lose(arg, uv_strerror(error));
}

static void on_tick(void *arg)
{
        struct stream_link *link = arg;

        connection_set_deadline(link->connection, TICK_MS);
        if (++link->silent_ticks > SILENT_TICKS_MAX)
                lose(link, "the server is silent");
        else if (link->silent_ticks == 2)
                grpc_client_nudge(link->client);
}

struct stream_link *stream_link_open(uv_loop_t *loop, struct tls_context *tls, const char *address)
{
        static const uint8_t first_byte = DEMUX_GRPC;
        struct stream_link *link = calloc(1, sizeof(*link));
        const struct connection_security security = {.tls = tls, .datacenter = ""};
        const struct connection_events events = {.arg = link,
                                                 .received = on_received,
                                                 .flush = on_flush,
                                                 .expired = on_tick,
                                                 .ended = on_ended};

        if (link == NULL)
                return NULL;
        link->connection = dial_start(loop, address, &security, &events);
        if (link->connection != NULL)
                link->client = grpc_client_create(on_wake, link->connection);
        if (link->client == NULL) {
                if (link->connection != NULL)
                        connection_close(link->connection);
                free(link);
                return NULL;
        }
        connection_write(link->connection, &first_byte, 1);
        connection_set_deadline(link->connection, TICK_MS);
        return link;
}

struct grpc_client *stream_link_client(const struct stream_link *link)
{
        return link != NULL ? link->client : NULL;
}

void stream_link_close(struct stream_link *take_link, const char *why)
{
        if (take_link == NULL)
                return;
        lose(take_link, why);
        free(take_link);
}
