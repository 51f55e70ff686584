#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/api/request/dispatch.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/base/dlopen/dlopen.h"
#include "control/cluster/server/server.h"
#include "control/cluster/snapshot/consul.h"
#include "control/wire/http/spool.h"
#include "control/wire/http/spool_work.h"
#include "raft/node/node.h"

#define PIECE_LEN ((size_t)1 << 20)
#define WHOLE_MAX ((size_t)512 << 20)

// A snapshot is gathered on the loop. Threads of the pool write it to a file, read that back piece
// by piece as the client takes it, and close it.
struct saving {
        struct api *api;
        struct http_request *request; // NULL once its client has gone
        struct store_snapshot *state; // NULL once released
        struct snapshot_meta meta;
        const char *folder; // for the file; the configuration's
        struct spool file;
        uv_loop_t *loop;
        uint64_t sent;
        char *piece;
        size_t piece_size, piece_len, piece_at;
        bool is_whole;   // one piece holds all: the request cannot wait in the middle of its answer
        bool is_reading; // the piece is the pool's
        struct spool_work work;
        atomic_bool cancelled;
        int result;
};

static int write_state(void *source, snapshot_sink_fn sink, void *arg)
{
        return store_snapshot_encode(source, sink, arg);
}

static int write_file(void *arg, const uint8_t *bytes, size_t len)
{
        struct saving *saving = arg;

        return atomic_load(&saving->cancelled) ? -ECANCELED
                                               : spool_append(&saving->file, bytes, len);
}

static void read_in_pool(uv_work_t *work)
{
        struct saving *saving = work->data;
        long len = spool_read(&saving->file, saving->sent, saving->piece, saving->piece_size);

        saving->piece_at = 0;
        saving->piece_len = len > 0 ? (size_t)len : 0;
        if (len <= 0)
                saving->result = len < 0 ? (int)len : -EIO;
}

static void save_in_pool(uv_work_t *work)
{
        struct saving *saving = work->data;
        snapshot_source_fn encode =
            saving->meta.version == SNAPSHOT_VERSION_CONSUL ? snapshot_consul_export : write_state;

        saving->result = spool_open(&saving->file, saving->folder);
        if (saving->result == 0)
                saving->result = snapshot_archive_write(&saving->meta, encode, saving->state,
                                                        write_file, saving);
        if (saving->result < 0)
                return;
        saving->piece_size = saving->is_whole ? saving->file.len : PIECE_LEN;
        saving->piece = saving->piece_size <= WHOLE_MAX ? malloc(saving->piece_size) : NULL;
        if (saving->piece == NULL)
                saving->result = saving->piece_size <= WHOLE_MAX ? -ENOMEM : -EFBIG;
        else
                read_in_pool(work);
}

static void close_in_pool(uv_work_t *work)
{
        struct saving *saving = work->data;

        spool_close(&saving->file);
        free(saving->piece);
}

static void on_closed(uv_work_t *work, int status)
{
        (void)status;
        free(work->data);
}

static void end_saving(void *arg)
{
        struct saving *saving = arg;

        saving->request = NULL;
        if (!saving->is_reading)
                spool_work_queue(saving->loop, &saving->work, close_in_pool, on_closed);
}

static void on_read(uv_work_t *work, int status)
{
        struct saving *saving = work->data;

        (void)status;
        saving->is_reading = false;
        if (saving->request == NULL)
                end_saving(saving);
        else
                http_reply_stream_continue(saving->request);
}

static long send_file(void *arg, char *out, size_t size)
{
        struct saving *saving = arg;
        size_t len;

        if (saving->is_reading)
                return HTTP_STREAM_WAIT;
        if (saving->result < 0)
                return -1;
        len = saving->piece_len - saving->piece_at;
        if (len == 0 && saving->sent < saving->file.len) {
                saving->is_reading = true;
                spool_work_queue(saving->loop, &saving->work, read_in_pool, on_read);
                return HTTP_STREAM_WAIT;
        }
        len = len < size ? len : size;
        memcpy(out, saving->piece + saving->piece_at, len);
        saving->piece_at += len;
        saving->sent += len;
        return (long)len;
}

static void saved(uv_work_t *work, int status)
{
        struct saving *saving = work->data;
        struct http_request *request = saving->request;

        (void)status;
        store_snapshot_release(saving->state);
        if (request == NULL) {
                end_saving(saving);
                return;
        }
        http_request_on_cancel(request, NULL, NULL);
        if (saving->result < 0) {
                http_reply_text(request, 500, "failed to %s snapshot file: %s",
                                saving->file.fd < 0 ? "create" : "write",
                                saving->result == -ENOMEM ? dlopen_archive_error()
                                                          : strerror(-saving->result));
                end_saving(saving);
                return;
        }
        http_reply_header_uint(request, "X-Consul-Index", saving->meta.index);
        // The body comes in chunks, without a length. This one lets commands show their progress.
        http_reply_header_uint(request, "X-Lictor-Snapshot-Bytes", saving->file.len);
        api_reply_contact(saving->api, request);
        http_reply_stream(request, 200, "application/x-gzip", send_file, end_saving, saving);
}

static void forget_request(void *arg)
{
        struct saving *saving = arg;

        saving->request = NULL;
        atomic_store(&saving->cancelled, true);
}

// The ID is like those of Raft's own snapshots: term, index and time.
static void describe(struct saving *saving)
{
        struct raft_node_status status = {0};
        struct timespec now;

        if (saving->api->agent->server != NULL)
                raft_node_status(server_raft_node(saving->api->agent->server), &status);
        clock_gettime(CLOCK_REALTIME, &now);
        saving->meta.term = status.term;
        saving->meta.index = store_snapshot_index(saving->state);
        snprintf(saving->meta.id, sizeof(saving->meta.id), "%llu-%llu-%lld",
                 (unsigned long long)saving->meta.term, (unsigned long long)saving->meta.index,
                 (long long)now.tv_sec * 1000 + now.tv_nsec / 1000000);
}

void api_snapshot_save(struct http_request *request, void *app)
{
        const char *format = api_param(request, "format");
        bool for_consul = strcmp(format, "consul") == 0;
        struct api *api = app;
        struct saving *saving;

        if (!api_check_datacenter(api, request))
                return;
        if (!for_consul && *format != '\0' && strcmp(format, "lictor") != 0) {
                http_reply_text(request, 400,
                                "Invalid format \"%.60s\": must be \"lictor\" or \"consul\"",
                                format);
                return;
        }
        saving = calloc(1, sizeof(*saving));
        if (saving == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        saving->api = api;
        saving->request = request;
        saving->work.uv.data = saving;
        saving->folder = api->agent->config->data_dir;
        saving->loop = &api->agent->loop;
        saving->is_whole = !http_request_takes_stream(request);
        saving->file.fd = -1;
        saving->state = store_snapshot_gather(api->agent->store);
        saving->meta.version = for_consul ? SNAPSHOT_VERSION_CONSUL : SNAPSHOT_VERSION;
        describe(saving);
        http_request_on_cancel(request, forget_request, saving);
        spool_work_queue(&api->agent->loop, &saving->work, save_in_pool, saved);
}
