#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/cli/connect/proxy_internal.h"

static void read_from(struct tunnel_end *end);

static void on_written(uv_write_t *request, int status)
{
        struct tunnel_end *to = request->data;

        free(to->unwritten);
        to->unwritten = NULL;
        if (status < 0)
                tunnel_close(to->tunnel);
        else
                read_from(to->other);
}

// What a slow end does not take is kept, and the other is not read meanwhile.
static int pass_on(struct tunnel_end *to, uv_buf_t bytes)
{
        int ret = tls_stream_try_write(&to->socket.stream, &bytes, 1);
        size_t taken = ret > 0 ? (size_t)ret : 0;

        if ((ret < 0 && ret != UV_EAGAIN) || taken == bytes.len)
                return ret;
        bytes.len -= taken;
        bytes.base = to->unwritten = memcpy(memory_get(bytes.len), bytes.base + taken, bytes.len);
        tls_stream_read_stop(&to->other->socket.stream);
        return tls_stream_write(&to->write, &to->socket.stream, &bytes, 1, on_written);
}

static void on_shut(uv_shutdown_t *request, int status)
{
        struct tunnel_end *end = request->data;

        // An end that cannot be shut is gone; reading it delivers its last bytes and then says so.
        (void)status;
        end->is_shut = true;
        if (end->other->is_shut)
                tunnel_close(end->tunnel);
}

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
        struct tunnel_end *from = stream->data, *to = from->other;
        ssize_t ret = len;

        if (len > 0) {
                ret = pass_on(to, uv_buf_init(buffer->base, (unsigned)len));
        } else if (len == UV_EOF) {
                tls_stream_read_stop(stream);
                ret = tls_stream_shutdown(&to->shutdown, &to->socket.stream, on_shut);
        }
        if (ret < 0)
                tunnel_close(from->tunnel);
}

static void lend_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
        const struct tunnel_end *end = handle->data;

        (void)suggested;
        *out = uv_buf_init(end->tunnel->proxy->buffer, sizeof(end->tunnel->proxy->buffer));
}

static void read_from(struct tunnel_end *end)
{
        if (!end->tunnel->is_closed &&
            tls_stream_read_start(&end->socket.stream, lend_buffer, on_read) < 0)
                tunnel_close(end->tunnel);
}

void tunnel_pump(struct tunnel *tunnel)
{
        uv_timer_stop(&tunnel->deadline);
        json_array_clear(tunnel->instances);
        read_from(&tunnel->accepted);
        read_from(&tunnel->dialed);
}
