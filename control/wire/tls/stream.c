#include "control/wire/tls/stream.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/tls/socket.h"

#define READ_SIZE 65536u

struct tls_layer {
        uv_stream_t *stream;
        int fd;
        struct tls_handshake *handshake;
        struct tls_session *session; /* NULL: plain so far */
        tls_secured_fn secured;
        void *secured_arg;
        uv_alloc_cb allocate;
        uv_read_cb read;  /* NULL: not being read */
        uv_idle_t resume; /* delivers input that came before reading started */
        size_t ahead;     /* bytes of the next write that are queued already */
        bool is_shut_down, is_in_set;
        LIST_ENTRY(tls_layer) entry;
};

/* Records that the kernel had no room for. */
struct queued {
        uv_write_t request;
        uv_write_t *of_caller;
        uv_write_cb written;
        char bytes[];
};

/* Layers by descriptor, and the buffer that all read through; freed with the last layer. */
static _Thread_local struct {
        struct tls_layer **layers;
        size_t capacity, count;
        char *records;
} table;

static struct tls_layer *find(const uv_stream_t *stream)
{
        int fd;

        if (table.count == 0 || uv_fileno((const uv_handle_t *)stream, &fd) < 0 ||
            (size_t)fd >= table.capacity || table.layers[fd] == NULL)
                return NULL;
        return table.layers[fd]->stream == stream ? table.layers[fd] : NULL;
}

static struct tls_layer *find_secured(const uv_stream_t *stream)
{
        struct tls_layer *layer = find(stream);

        return layer != NULL && layer->session != NULL ? layer : NULL;
}

static bool reserve(size_t fd)
{
        const size_t capacity = 2 * fd + 1;
        struct tls_layer **layers;

        if (fd < table.capacity)
                return true;
        layers = reallocarray(table.layers, capacity, sizeof(struct tls_layer *));
        if (layers == NULL)
                return false;
        while (table.capacity < capacity)
                layers[table.capacity++] = NULL;
        table.layers = layers;
        return true;
}

static struct tls_layer *attach(uv_stream_t *stream)
{
        struct tls_layer *layer = find(stream);
        int fd;

        if (layer != NULL || uv_fileno((uv_handle_t *)stream, &fd) < 0 || !reserve((size_t)fd))
                return layer;
        layer = calloc(1, sizeof(*layer));
        if (layer == NULL)
                return NULL;
        layer->stream = stream;
        layer->fd = fd;
        uv_idle_init(stream->loop, &layer->resume);
        layer->resume.data = layer;
        table.layers[fd] = layer;
        table.count++;
        return layer;
}

static void on_detached(uv_handle_t *resume)
{
        struct tls_layer *layer = resume->data;

        tls_session_destroy(layer->session);
        free(layer);
        if (--table.count > 0)
                return;
        free(table.layers);
        free(table.records);
        memset(&table, 0, sizeof(table));
}

void tls_stream_close(uv_handle_t *stream, uv_close_cb closed)
{
        struct tls_layer *layer = find((uv_stream_t *)stream);

        if (layer != NULL) {
                tls_handshake_cancel(layer->handshake);
                if (layer->session != NULL && !layer->is_shut_down &&
                    layer->stream->write_queue_size == 0)
                        tls_socket_end(layer->session, layer->fd);
                if (layer->is_in_set)
                        LIST_REMOVE(layer, entry);
                layer->read = NULL;
                table.layers[layer->fd] = NULL;
                uv_close((uv_handle_t *)&layer->resume, on_detached);
        }
        uv_close(stream, closed);
}

static void on_handshake(void *arg, struct tls_session *take_session, const char *error)
{
        struct tls_layer *layer = arg;

        layer->handshake = NULL;
        layer->session = take_session;
        layer->secured(layer->secured_arg, error);
}

int tls_stream_secure(uv_stream_t *stream, struct tls_handshaker *handshaker,
                      const struct tls_terms *terms, tls_secured_fn done, void *arg)
{
        struct tls_layer *layer = attach(stream);

        if (layer == NULL)
                return -ENOMEM;
        layer->secured = done;
        layer->secured_arg = arg;
        layer->handshake = tls_handshake_start(handshaker, layer->fd, terms, on_handshake, layer);
        return layer->handshake != NULL ? 0 : -ENOBUFS;
}

const struct tls_session *tls_stream_session(const uv_stream_t *stream)
{
        const struct tls_layer *layer = find(stream);

        return layer != NULL ? layer->session : NULL;
}

// --- Reading.

static void report_end(struct tls_layer *layer, ssize_t status, const uv_buf_t *buffer)
{
        const uv_read_cb read = layer->read;

        tls_stream_read_stop(layer->stream);
        read(layer->stream, status, buffer);
}

static void deliver(struct tls_layer *layer)
{
        long len = 1;

        while (len > 0 && layer->read != NULL && tls_session_has_input(layer->session)) {
                uv_buf_t buffer = {0};

                layer->allocate((uv_handle_t *)layer->stream, READ_SIZE, &buffer);
                len = buffer.base == NULL || buffer.len == 0
                          ? UV_ENOBUFS
                          : tls_session_read(layer->session, buffer.base, buffer.len);
                if (len > 0 || len == -EAGAIN)
                        layer->read(layer->stream, len > 0 ? len : 0, &buffer);
                else
                        report_end(layer, len == 0 ? UV_EOF : len, &buffer);
        }
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
        (void)handle, (void)suggested;
        if (table.records == NULL)
                table.records = malloc(READ_SIZE);
        *out = uv_buf_init(table.records, READ_SIZE);
}

static void on_records(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
        struct tls_layer *layer = find(stream);

        if (layer == NULL || len == 0)
                return;
        if (len < 0) {
                report_end(layer, len, &(uv_buf_t){0});
                return;
        }
        tls_session_feed(layer->session, buffer->base, (size_t)len);
        deliver(layer);
}

// The socket is read only when the session is empty, which bounds what a slow reader leaves there.
static void on_resume(uv_idle_t *resume)
{
        struct tls_layer *layer = resume->data;
        int ret;

        deliver(layer);
        if (layer->read == NULL)
                return;
        uv_idle_stop(resume);
        ret = uv_read_start(layer->stream, on_allocate, on_records);
        if (ret < 0 && ret != UV_EALREADY)
                report_end(layer, ret, &(uv_buf_t){0});
}

int tls_stream_read_start(uv_stream_t *stream, uv_alloc_cb allocate, uv_read_cb read)
{
        struct tls_layer *layer = find_secured(stream);

        if (layer == NULL)
                return uv_read_start(stream, allocate, read);
        if (layer->read != NULL)
                return UV_EALREADY;
        layer->allocate = allocate;
        layer->read = read;
        if (tls_session_has_input(layer->session))
                return uv_idle_start(&layer->resume, on_resume);
        return uv_read_start(stream, on_allocate, on_records);
}

int tls_stream_read_stop(uv_stream_t *stream)
{
        struct tls_layer *layer = find_secured(stream);

        if (layer != NULL) {
                layer->read = NULL;
                uv_idle_stop(&layer->resume);
        }
        return uv_read_stop(stream);
}

// --- Writing.

static void on_written(uv_write_t *request, int status)
{
        struct queued *queued = (struct queued *)request;

        if (queued->written != NULL)
                queued->written(queued->of_caller, status);
        free(queued);
}

static int queue_output(struct tls_layer *layer, uv_write_t *of_caller, uv_write_cb written)
{
        size_t len;
        const uint8_t *bytes = tls_session_output(layer->session, &len);
        struct queued *queued = malloc(sizeof(*queued) + len);
        uv_buf_t buffer;
        int ret;

        if (queued == NULL)
                return -ENOMEM;
        queued->of_caller = of_caller;
        queued->written = written;
        buffer = uv_buf_init(memcpy(queued->bytes, bytes, len), (unsigned)len);
        tls_session_sent(layer->session, len);
        ret = uv_write(&queued->request, layer->stream, &buffer, 1, on_written);
        if (ret < 0)
                free(queued);
        return ret;
}

// returns  the bytes taken, or -EPROTO. libuv promises that uv_buf_t is laid out as struct iovec.
static long seal(struct tls_layer *layer, const uv_buf_t parts[], unsigned count, size_t most)
{
        const size_t ahead = layer->ahead;
        long len = tls_session_write_parts(layer->session, (const struct iovec *)parts, count,
                                           ahead, most);

        layer->ahead = 0;
        return len < 0 ? len : len + (long)ahead;
}

int tls_stream_write(uv_write_t *request, uv_stream_t *stream, const uv_buf_t parts[],
                     unsigned count, uv_write_cb written)
{
        struct tls_layer *layer = find_secured(stream);

        if (layer == NULL)
                return uv_write(request, stream, parts, count, written);
        request->handle = stream;
        if (seal(layer, parts, count, SIZE_MAX) < 0)
                return -EPROTO;
        return queue_output(layer, request, written);
}

int tls_stream_try_write(uv_stream_t *stream, const uv_buf_t parts[], unsigned count)
{
        struct tls_layer *layer = find_secured(stream);
        long len;
        int ret;

        if (layer == NULL)
                return uv_try_write(stream, parts, count);
        if (stream->write_queue_size > 0)
                return UV_EAGAIN;
        len = seal(layer, parts, count, TLS_SEND_MAX);
        if (len <= 0)
                return (int)len;
        ret = tls_socket_flush(layer->session, layer->fd);
        if (ret == -EAGAIN) {
                // Records cannot be taken back. Reporting one byte less makes the caller wait for
                // them with its next write, rather than believe that the kernel has everything.
                ret = queue_output(layer, NULL, NULL);
                layer->ahead = 1;
                len--;
        }
        return ret < 0 ? ret : (int)len;
}

int tls_stream_shutdown(uv_shutdown_t *request, uv_stream_t *stream, uv_shutdown_cb done)
{
        struct tls_layer *layer = find_secured(stream);
        int ret = 0;

        if (layer != NULL && !layer->is_shut_down) {
                layer->is_shut_down = true;
                tls_session_end(layer->session);
                ret = queue_output(layer, NULL, NULL);
        }
        return ret < 0 ? ret : uv_shutdown(request, stream, done);
}

// --- Sets.

int tls_stream_set_add(struct tls_stream_set *set, uv_stream_t *stream)
{
        struct tls_layer *layer = attach(stream);

        if (layer == NULL)
                return -ENOMEM;
        if (layer->is_in_set)
                LIST_REMOVE(layer, entry);
        LIST_INSERT_HEAD(set, layer, entry);
        layer->is_in_set = true;
        return 0;
}

void tls_stream_set_clear(struct tls_stream_set *set, bool breaks)
{
        struct tls_layer *layer;

        while ((layer = LIST_FIRST(set)) != NULL) {
                LIST_REMOVE(layer, entry);
                layer->is_in_set = false;
                if (breaks)
                        shutdown(layer->fd, SHUT_RDWR);
        }
}
