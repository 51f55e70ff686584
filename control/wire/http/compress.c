// Bodies, which answers may share, and their form in gzip: it is made once, when first wanted.

#include <stdlib.h>
#include <zlib.h>

#include "control/wire/http/http_internal.h"

// Shorter answers fit one packet anyway; Consul's limit is about the same.
#define COMPRESS_MIN 1400
// Longer ones are compressed in libuv's pool.
#define ON_LOOP_MAX 32768u
#define GZIP_WINDOW (15 + 16)

struct http_body *http_body_create(char *take_data, size_t len)
{
        struct http_body *body = malloc(sizeof(*body));

        if (body == NULL) {
                free(take_data);
                return NULL;
        }
        *body = (struct http_body){.ref_count = 1, .data = take_data, .len = len};
        body->is_settled = len < COMPRESS_MIN || len > UINT32_MAX / 2;
        return body;
}

void http_body_release(struct http_body *take_body)
{
        if (take_body == NULL || --take_body->ref_count > 0)
                return;
        free(take_body->data);
        free(take_body->packed);
        free(take_body);
}

bool http_gzip_init(z_stream *stream)
{
        *stream = (z_stream){0};
        return deflateInit2(stream, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY) ==
               Z_OK;
}

// One stream serves all short answers: a new one allocates 256 KiB and clears much of it.
static z_stream *ready_stream(struct http_server *server)
{
        z_stream *stream = server->deflater;

        if (stream != NULL)
                return deflateReset(stream) == Z_OK ? stream : NULL;
        stream = malloc(sizeof(*stream));
        if (stream != NULL && http_gzip_init(stream))
                server->deflater = stream;
        else
                free(stream);
        return server->deflater;
}

// A body that cannot be compressed is sent as it is.
static void pack(struct http_body *body, z_stream *stream)
{
        const uLong bound = deflateBound(stream, (uLong)body->len);
        char *packed = malloc(bound), *shrunk;

        if (packed == NULL)
                return;
        stream->next_in = (Bytef *)body->data;
        stream->avail_in = (uInt)body->len;
        stream->next_out = (Bytef *)packed;
        stream->avail_out = (uInt)bound;
        if (deflate(stream, Z_FINISH) != Z_STREAM_END) {
                free(packed);
                return;
        }
        shrunk = realloc(packed, stream->total_out);
        body->packed = shrunk != NULL ? shrunk : packed;
        body->packed_len = stream->total_out;
}

static void pack_in_thread(uv_work_t *work)
{
        z_stream stream;

        if (http_gzip_init(&stream)) {
                pack(work->data, &stream);
                deflateEnd(&stream);
        }
}

void http_compress_forget(struct http_request *request)
{
        if (request->awaits_gzip)
                LIST_REMOVE(request, of_body);
        request->awaits_gzip = false;
}

static void on_packed(uv_work_t *take_work, int status)
{
        struct http_body *body = take_work->data;

        (void)status;
        body->is_settled = true;
        while (!LIST_EMPTY(&body->waiting)) {
                struct http_request *request = LIST_FIRST(&body->waiting);

                http_compress_forget(request);
                if (request->injected != NULL)
                        http_injected_continue(request);
                else
                        http_request_resume(request);
        }
        http_body_release(body);
        free(take_work);
}

static void begin_packing(struct http_server *server, struct http_body *body)
{
        uv_work_t *work = body->len > ON_LOOP_MAX ? malloc(sizeof(*work)) : NULL;
        z_stream *stream = body->len <= ON_LOOP_MAX ? ready_stream(server) : NULL;

        if (stream != NULL)
                pack(body, stream);
        body->is_settled = work == NULL;
        body->has_begun = true;
        if (work == NULL)
                return;
        work->data = body;
        body->ref_count++;
        uv_queue_work(server->loop, work, pack_in_thread, on_packed);
}

bool http_compress(struct http_request *request, struct http_body *body)
{
        if (!body->is_settled && !body->has_begun)
                begin_packing(request->server, body);
        if (body->is_settled)
                return true;
        if (!request->awaits_gzip)
                LIST_INSERT_HEAD(&body->waiting, request, of_body);
        request->awaits_gzip = true;
        if (request->injected == NULL && !request->suspended)
                http_request_suspend(request);
        return false;
}

void http_compress_fini(struct http_server *server)
{
        if (server->deflater != NULL)
                deflateEnd(server->deflater);
        free(server->deflater);
}
