// Snapshots of Consul's servers. Each has a connection of its own: a request in msgpack and the
// archive to be restored go there, an answer in msgpack and the saved archive come back.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/rpc_client.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/via_consul/via_consul_internal.h"
#include "control/base/bytes/memory.h"
#include "control/wire/server_port/demux.h"
#include "control/wire/server_port/dial.h"
#include "control/wire/tls/stream.h"

#define ARCHIVE_MAX ((size_t)512 << 20) // it is held in memory
#define PATIENCE_MS 300000u             // without a byte from the server
#define CHUNK_SIZE  65536u

struct transfer {
        struct http_request *request; // NULL once it has ended
        char address[ROTATION_ADDRESS_MAX];
        struct dial *dial;
        uv_tcp_t *tcp;
        uv_timer_t timer;
        uv_write_t write;
        uv_shutdown_t shutdown;
        unsigned handles_open;
        struct byte_buffer out, in;
        char chunk[CHUNK_SIZE];
};

static void on_closed(uv_handle_t *handle)
{
        struct transfer *transfer = handle->data;

        if (--transfer->handles_open > 0)
                return;
        byte_buffer_fini(&transfer->out);
        byte_buffer_fini(&transfer->in);
        free(transfer->tcp);
        free(transfer);
}

// The memory stays until the loop's next turn.
static void end_transfer(void *arg)
{
        struct transfer *transfer = arg;

        transfer->request = NULL;
        dial_cancel(transfer->dial);
        if (transfer->tcp != NULL)
                tls_stream_close((uv_handle_t *)transfer->tcp, on_closed);
        uv_close((uv_handle_t *)&transfer->timer, on_closed);
}

static struct http_request *take_request(struct transfer *transfer)
{
        struct http_request *request = transfer->request;

        http_request_on_cancel(request, NULL, NULL);
        end_transfer(transfer);
        return request;
}

static void fail(struct transfer *transfer, int error)
{
        http_reply_text(take_request(transfer), 500, "failed to transfer the snapshot: %s: %s",
                        transfer->address, uv_strerror(error));
}

static void on_time_over(uv_timer_t *timer)
{
        fail(timer->data, UV_ETIMEDOUT);
}

// --- The answer.

static void reply_archive(struct http_request *request, struct byte_buffer *take_in, size_t len)
{
        if (len == 0) {
                http_reply_empty(request, 200);
                return;
        }
        memmove(take_in->bytes, take_in->bytes + take_in->len - len, len);
        http_reply_bytes(request, 200, "application/x-gzip", (char *)take_in->bytes, len);
        *take_in = (struct byte_buffer)BYTE_BUFFER_INIT;
}

// A server that refuses an archive unread resets the connection after its answer.
static void on_ended(struct transfer *transfer, int how)
{
        static const struct wire_field field = {"Error", WIRE_TEXT, 0};
        const struct pack_slice all = {transfer->in.bytes, (uint32_t)transfer->in.len};
        struct msgpack_reader r = wire_reader_of(all);
        struct arena arena = ARENA_INIT;
        struct consul_meta meta;
        const char *error = "";

        if (all.length == 0 || wire_get(&r, &field, 1, &arena, &error) < 0 ||
            consul_meta_get(all, &meta) < 0 || (how != UV_EOF && *error == '\0')) {
                fail(transfer, how);
        } else if (*error != '\0') {
                api_reply_refusal(take_request(transfer), error);
        } else {
                via_consul_reply_meta(transfer->request, &meta);
                reply_archive(take_request(transfer), &transfer->in, (size_t)(r.end - r.at));
        }
        arena_fini(&arena);
}

static void on_alloc(uv_handle_t *tcp, size_t suggested, uv_buf_t *buf)
{
        struct transfer *transfer = tcp->data;

        (void)suggested;
        *buf = uv_buf_init(transfer->chunk, CHUNK_SIZE);
}

static void on_read(uv_stream_t *tcp, ssize_t count, const uv_buf_t *buf)
{
        struct transfer *transfer = tcp->data;

        uv_timer_again(&transfer->timer);
        if (count < 0)
                on_ended(transfer, (int)count);
        else if (transfer->in.len + (size_t)count > ARCHIVE_MAX)
                fail(transfer, UV_EFBIG);
        else
                byte_buffer_append(&transfer->in, buf->base, (size_t)count);
}

// --- The request. Its failures show as the end of the answer.

static void on_shut_down(uv_shutdown_t *shutdown, int status)
{
        (void)shutdown, (void)status;
}

static void on_written(uv_write_t *write, int status)
{
        struct transfer *transfer = write->data;

        // Only an archive needs an end. A server that closes with TLS's notice of it unread resets
        // the connection, and loses the rest of its answer.
        if (transfer->request != NULL && status == 0 &&
            http_request_method(transfer->request) == HTTP_PUT)
                (void)tls_stream_shutdown(&transfer->shutdown, (uv_stream_t *)transfer->tcp,
                                          on_shut_down);
}

static void on_connected(void *arg, uv_tcp_t *take_tcp, int error)
{
        struct transfer *transfer = arg;
        const uv_buf_t buf = uv_buf_init((char *)transfer->out.bytes, (unsigned)transfer->out.len);

        transfer->dial = NULL;
        transfer->tcp = take_tcp;
        if (take_tcp != NULL) {
                transfer->handles_open++;
                take_tcp->data = transfer->write.data = transfer;
                error = tls_stream_write(&transfer->write, (uv_stream_t *)take_tcp, &buf, 1,
                                         on_written);
        }
        if (error == 0)
                error = tls_stream_read_start((uv_stream_t *)take_tcp, on_alloc, on_read);
        if (error < 0)
                fail(transfer, error);
}

static void put_request(const struct api *api, const struct http_request *request,
                        struct byte_buffer *out)
{
        const uint8_t first = DEMUX_CONSUL_SNAPSHOT;

        byte_buffer_append(out, &first, 1);
        pack_put_map(out, 4);
        wire_pair_text(out, "Datacenter", api_datacenter(api, request));
        wire_pair_text(out, "Token", api_secret(api, request));
        wire_pair_bool(out, "AllowStale", http_request_param(request, "stale") != NULL);
        wire_pair_uint(out, "Op", http_request_method(request) == HTTP_PUT);
}

static void choose_server(void *arg, const char *address)
{
        struct transfer *transfer = arg;

        snprintf(transfer->address, sizeof(transfer->address), "%s", address);
}

void via_consul_snapshot(const struct api *api, struct http_request *request)
{
        struct agent *agent = api->agent;
        const struct dial_security security = {
            .tls = agent->tls,
            .datacenter = agent->server != NULL ? api_datacenter(api, request) : ""};
        const char *format = api_param(request, "format");
        struct transfer *transfer;
        size_t len;
        const char *archive = http_request_body(request, &len);

        if (*format != '\0' && strcmp(format, "consul") != 0) {
                http_reply_text(request, 400, "Consul's servers write no format but \"consul\"");
                return;
        }
        if (len > RELAY_REQUEST_MAX) {
                http_reply_text(request, 413, "Request body(%zu bytes) too large to be passed on",
                                len);
                return;
        }
        transfer = memory_get_zeroed(1, sizeof(*transfer));
        transfer->request = request;
        transfer->handles_open = 1;
        uv_timer_init(&agent->loop, &transfer->timer);
        transfer->timer.data = transfer;
        uv_timer_start(&transfer->timer, on_time_over, PATIENCE_MS, PATIENCE_MS);
        http_request_on_cancel(request, end_transfer, transfer);
        put_request(api, request, &transfer->out);
        byte_buffer_append(&transfer->out, archive, len);
        rpc_client_tell_consul_servers(agent, security.datacenter, choose_server, transfer);
        transfer->dial =
            dial_start_secure(&agent->loop, transfer->address, &security, on_connected, transfer);
        if (transfer->dial == NULL)
                api_reply_refusal(take_request(transfer), RELAY_NO_SERVERS_TEXT);
}
