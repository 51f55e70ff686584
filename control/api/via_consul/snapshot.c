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

#define ARCHIVE_MAX ((size_t)512 << 20) // it is held in memory
#define PATIENCE_MS 300000u             // without a byte from the server

struct transfer {
        struct http_request *request;
        char address[ROTATION_ADDRESS_MAX];
        struct connection *connection;
        struct byte_buffer in;
};

static void on_closed(void *arg)
{
        struct transfer *transfer = arg;

        byte_buffer_fini(&transfer->in);
        free(transfer);
}

// The memory stays until the loop's next turn.
static void end_transfer(void *arg)
{
        const struct transfer *transfer = arg;

        connection_close(transfer->connection);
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
static void on_ended(void *arg, int how, const char *text)
{
        static const struct wire_field field = {"Error", WIRE_TEXT, 0};
        struct transfer *transfer = arg;
        const struct pack_slice all = {transfer->in.bytes, (uint32_t)transfer->in.len};
        struct msgpack_reader r = wire_reader_of(all);
        struct arena arena = ARENA_INIT;
        struct consul_meta meta;
        const char *error = "";

        (void)text;
        if (all.length == 0 || wire_get(&r, &field, 1, &arena, &error) < 0 ||
            consul_meta_get(all, &meta) < 0 || (how != UV_EOF && *error == '\0')) {
                fail(transfer, how);
        } else if (*error != '\0') {
                api_reply_error(take_request(transfer),
                                error_receive(&(struct error){0}, error, strlen(error)));
        } else {
                via_consul_reply_meta(transfer->request, &meta);
                reply_archive(take_request(transfer), &transfer->in, (size_t)(r.end - r.at));
        }
        arena_fini(&arena);
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct transfer *transfer = arg;

        connection_set_deadline(transfer->connection, PATIENCE_MS);
        if (transfer->in.len + len > ARCHIVE_MAX)
                fail(transfer, UV_EFBIG);
        else
                byte_buffer_append(&transfer->in, bytes, len);
}

// --- The request. Its failures show as the end of the answer.

static void send_request(const struct api *api, struct http_request *request,
                         struct connection *connection)
{
        const uint8_t first = DEMUX_CONSUL_SNAPSHOT;
        const bool restores = http_request_method(request) == HTTP_PUT;
        struct byte_buffer head = BYTE_BUFFER_INIT;
        size_t len;
        const char *archive = http_request_body(request, &len);

        byte_buffer_append(&head, &first, 1);
        pack_put_map(&head, 4);
        wire_pair_text(&head, "Datacenter", api_datacenter(api, request));
        wire_pair_text(&head, "Token", api_secret(api, request));
        wire_pair_bool(&head, "AllowStale", http_request_param(request, "stale") != NULL);
        wire_pair_uint(&head, "Op", restores);
        connection_write(connection, head.bytes, head.len);
        byte_buffer_fini(&head);
        connection_write(connection, archive, len);
        // Only an archive needs an end. A server that closes with TLS's notice of it unread resets
        // the connection, and loses the rest of its answer.
        if (restores)
                connection_shutdown(connection);
}

static void choose_server(void *arg, const char *address)
{
        struct transfer *transfer = arg;

        snprintf(transfer->address, sizeof(transfer->address), "%s", address);
}

void via_consul_snapshot(const struct api *api, struct http_request *request)
{
        struct agent *agent = api->agent;
        const struct connection_security security = {
            .tls = agent->tls,
            .datacenter = agent->server != NULL ? api_datacenter(api, request) : ""};
        const char *format = api_param(request, "format");
        struct connection_events events = {
            .received = on_received, .ended = on_ended, .closed = on_closed};
        struct transfer *transfer;
        size_t len;

        http_request_body(request, &len);
        if (*format != '\0' && strcmp(format, "consul") != 0) {
                http_reply_text(request, 400, "Consul's servers write no format but \"consul\"");
                return;
        }
        if (len > RELAY_REQUEST_MAX) {
                http_reply_text(request, 413, "Request body(%zu bytes) too large to be passed on",
                                len);
                return;
        }
        events.arg = transfer = memory_get_zeroed(1, sizeof(*transfer));
        transfer->request = request;
        rpc_client_tell_consul_servers(agent, security.datacenter, choose_server, transfer);
        transfer->connection = dial_start(&agent->loop, transfer->address, &security, &events);
        if (transfer->connection == NULL) {
                free(transfer);
                api_reply_error(request, relay_error_of(RELAY_NO_SERVERS, true));
                return;
        }
        connection_set_deadline(transfer->connection, PATIENCE_MS);
        http_request_on_cancel(request, end_transfer, transfer);
        send_request(api, request, transfer->connection);
}
