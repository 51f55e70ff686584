#include "control/cluster/consul_mirror/rpc/stream_link.h"

#include <stdlib.h>

#include "control/wire/server_port/demux.h"
#include "control/wire/server_port/dial.h"
#include "control/wire/tls/stream.h"

#define TICK_MS          2000u
#define SILENT_TICKS_MAX 5u
#define CHUNK_SIZE       65536u

struct stream_link {
        struct grpc_client *client; // NULL: lost
        struct dial *dial;
        uv_tcp_t *tcp;
        uv_prepare_t flush;
        uv_timer_t tick;
        uv_write_t write;
        struct byte_buffer output;
        bool is_writing;
        unsigned silent_ticks, handles_open;
        uint8_t chunk[CHUNK_SIZE];
};

static void on_closed(uv_handle_t *handle)
{
        struct stream_link *link = handle->data;

        if (--link->handles_open > 0)
                return;
        byte_buffer_fini(&link->output);
        free(link->tcp);
        free(link);
}

static void lose(struct stream_link *link, const char *why)
{
        struct grpc_client *client = link->client;

        if (client == NULL)
                return;
        link->client = NULL;
        dial_cancel(link->dial);
        if (link->tcp != NULL)
                tls_stream_close((uv_handle_t *)link->tcp, on_closed);
        uv_prepare_stop(&link->flush);
        uv_timer_stop(&link->tick);
        grpc_client_destroy(client, why);
}

static void on_written(uv_write_t *request, int status)
{
        struct stream_link *link = request->data;

        link->is_writing = false;
        link->output.len = 0;
        if (status < 0)
                lose(link, uv_strerror(status));
}

static void on_flush(uv_prepare_t *prepare)
{
        struct stream_link *link = prepare->data;
        uv_buf_t buf;
        int ret;

        if (link->is_writing)
                return;
        ret = grpc_client_take_output(link->client, &link->output);
        if (ret == 0 && link->output.len > 0) {
                buf = uv_buf_init((char *)link->output.bytes, (unsigned)link->output.len);
                link->is_writing = true;
                ret = tls_stream_write(&link->write, (uv_stream_t *)link->tcp, &buf, 1, on_written);
        }
        if (ret < 0)
                lose(link, uv_strerror(ret));
}

static void on_alloc(uv_handle_t *tcp, size_t suggested, uv_buf_t *buf)
{
        struct stream_link *link = tcp->data;

        (void)suggested;
        *buf = uv_buf_init((char *)link->chunk, sizeof(link->chunk));
}

static void on_read(uv_stream_t *tcp, ssize_t count, const uv_buf_t *buf)
{
        struct stream_link *link = tcp->data;
        int ret = (int)count;

        if (count > 0) {
                link->silent_ticks = 0;
                ret = grpc_client_receive(link->client, (const uint8_t *)buf->base, (size_t)count);
        }
        if (ret < 0)
                lose(link, uv_strerror(ret));
}

static void on_dialed(void *arg, uv_tcp_t *take_tcp, int error)
{
        struct stream_link *link = arg;

        link->dial = NULL;
        link->tcp = take_tcp;
        if (take_tcp != NULL) {
                take_tcp->data = link;
                link->handles_open++;
                uv_tcp_nodelay(take_tcp, 1);
                uv_prepare_start(&link->flush, on_flush);
                error = tls_stream_read_start((uv_stream_t *)take_tcp, on_alloc, on_read);
        }
        if (error < 0)
                lose(link, uv_strerror(error));
}

static void on_tick(uv_timer_t *timer)
{
        struct stream_link *link = timer->data;

        if (++link->silent_ticks > SILENT_TICKS_MAX)
                lose(link, "the server is silent");
        else if (link->silent_ticks == 2)
                grpc_client_nudge(link->client);
}

struct stream_link *stream_link_open(uv_loop_t *loop, struct tls_context *tls, const char *address)
{
        static const uint8_t first_byte = DEMUX_GRPC;
        struct stream_link *link = calloc(1, sizeof(*link));

        if (link == NULL)
                return NULL;
        uv_prepare_init(loop, &link->flush);
        uv_timer_init(loop, &link->tick);
        link->flush.data = link->tick.data = link->write.data = link;
        link->handles_open = 2;
        link->client = grpc_client_create();
        if (link->client != NULL)
                link->dial = dial_start_secure(
                    loop, address, &(struct dial_security){.tls = tls, .datacenter = ""}, on_dialed,
                    link);
        if (link->dial == NULL) {
                stream_link_close(link, "");
                return NULL;
        }
        byte_buffer_append(&link->output, &first_byte, 1);
        uv_timer_start(&link->tick, on_tick, TICK_MS, TICK_MS);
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
        uv_close((uv_handle_t *)&take_link->flush, on_closed);
        uv_close((uv_handle_t *)&take_link->tick, on_closed);
}
