#include "control/wire/grpc/grpc_client.h"

#include <errno.h>
#include <nghttp2/nghttp2.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "lictor/bytes.h"

/* Input is handled as it comes, so TCP's flow control is enough. */
#define WINDOW_SIZE (1 << 30)
#define TEXT_MAX    512u
#define OWN_HEADERS 6u

// Freed when nghttp2 has closed it, which may be after it was cancelled.
struct grpc_stream {
        LIST_ENTRY(grpc_stream) entry;
        struct grpc_client *client;
        struct grpc_stream_events events;
        void (*received)(void *arg, const char *name, const char *value);
        struct byte_buffer request, input;
        size_t sent;
        int32_t id;
        int code;
        char *text;
        bool is_over; // for the caller
};

struct grpc_client {
        nghttp2_session *session;
        LIST_HEAD(grpc_streams, grpc_stream) streams;
        size_t stream_count;
        void (*wake)(void *arg);
        void *arg;
};

static void end_stream(struct grpc_stream *take_stream, const char *why)
{
        LIST_REMOVE(take_stream, entry);
        take_stream->client->stream_count--;
        if (!take_stream->is_over)
                take_stream->events.ended(take_stream->events.arg, take_stream->code,
                                          take_stream->text != NULL ? take_stream->text : why);
        byte_buffer_fini(&take_stream->request);
        byte_buffer_fini(&take_stream->input);
        free(take_stream->text);
        free(take_stream);
}

void grpc_stream_cancel(struct grpc_stream *take_stream)
{
        take_stream->is_over = true;
        nghttp2_submit_rst_stream(take_stream->client->session, NGHTTP2_FLAG_NONE, take_stream->id,
                                  NGHTTP2_CANCEL);
        take_stream->client->wake(take_stream->client->arg);
}

// --- Input.

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *arg)
{
        struct grpc_stream *stream =
            nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

        (void)name_len, (void)value_len, (void)flags, (void)arg;
        if (stream == NULL)
                return 0;
        if (strcmp((const char *)name, "grpc-status") == 0) {
                stream->code = (int)strtol((const char *)value, NULL, 10);
        } else if (strcmp((const char *)name, "grpc-message") == 0 && stream->text == NULL) {
                stream->text = strndup((const char *)value, TEXT_MAX);
                if (stream->text != NULL)
                        grpc_status_text_decode(stream->text);
        } else if (stream->received != NULL && !stream->is_over) {
                stream->received(stream->events.arg, (const char *)name, (const char *)value);
        }
        return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *bytes,
                   size_t len, void *arg)
{
        struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, id);
        struct byte_buffer *input;
        size_t at = 0;

        (void)flags, (void)arg;
        if (stream == NULL || stream->is_over)
                return 0;
        input = &stream->input;
        byte_buffer_append(input, bytes, len);
        while (!stream->is_over && input->len - at >= GRPC_FRAME_HEAD) {
                size_t message_len = load_be32(input->bytes + at + 1);

                if (input->bytes[at] != 0 || message_len > GRPC_CLIENT_MESSAGE_MAX)
                        return NGHTTP2_ERR_CALLBACK_FAILURE;
                if (input->len - at - GRPC_FRAME_HEAD < message_len)
                        break;
                stream->events.message(stream->events.arg, input->bytes + at + GRPC_FRAME_HEAD,
                                       message_len);
                at += GRPC_FRAME_HEAD + message_len;
        }
        input->len -= at;
        if (input->len == 0)
                byte_buffer_fini(input);
        else if (at > 0)
                memmove(input->bytes, input->bytes + at, input->len);
        return 0;
}

static int on_close(nghttp2_session *session, int32_t id, uint32_t error, void *arg)
{
        struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, id);

        (void)error, (void)arg;
        if (stream != NULL)
                end_stream(stream, "the server ended the stream");
        return 0;
}

int grpc_client_receive(struct grpc_client *client, const uint8_t *bytes, size_t len)
{
        client->wake(client->arg);
        return nghttp2_session_mem_recv(client->session, bytes, len) < 0 ? -EPROTO : 0;
}

// --- Output.

int grpc_client_take_output(struct grpc_client *client, struct byte_buffer *out)
{
        const uint8_t *bytes;
        ssize_t len;

        while ((len = nghttp2_session_mem_send(client->session, &bytes)) > 0)
                byte_buffer_append(out, bytes, (size_t)len);
        return len < 0 || !nghttp2_session_want_read(client->session) ? -EPROTO : 0;
}

// Servers close a connection that pings often, but acknowledge any number of empty settings.
void grpc_client_nudge(struct grpc_client *client)
{
        nghttp2_submit_settings(client->session, NGHTTP2_FLAG_NONE, NULL, 0);
        client->wake(client->arg);
}

static ssize_t read_request(nghttp2_session *session, int32_t id, uint8_t *out, size_t size,
                            uint32_t *flags, nghttp2_data_source *source, void *arg)
{
        struct grpc_stream *stream = source->ptr;
        size_t left = stream->request.len - stream->sent, len = left < size ? left : size;

        (void)session, (void)id, (void)arg;
        memcpy(out, stream->request.bytes + stream->sent, len);
        stream->sent += len;
        if (len == left) {
                *flags |= NGHTTP2_DATA_FLAG_EOF;
                byte_buffer_fini(&stream->request);
        }
        return (ssize_t)len;
}

static nghttp2_nv header(const char *name, const char *value)
{
        return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name),
                            strlen(value), NGHTTP2_NV_FLAG_NONE};
}

struct grpc_stream *grpc_stream_open(struct grpc_client *client, const char *path,
                                     const struct byte_buffer *request,
                                     const struct grpc_stream_events *events)
{
        static const struct grpc_metadata none = {0};

        return grpc_stream_open_with(client, path, request, &none, events);
}

struct grpc_stream *grpc_stream_open_with(struct grpc_client *client, const char *path,
                                          const struct byte_buffer *request,
                                          const struct grpc_metadata *metadata,
                                          const struct grpc_stream_events *events)
{
        nghttp2_nv headers[OWN_HEADERS + GRPC_METADATA_MAX] = {
            header(":method", "POST"), header(":scheme", "http"),
            header(":path", path),     header(":authority", "server"),
            header("te", "trailers"),  header("content-type", "application/grpc"),
        };
        nghttp2_data_provider provider = {.read_callback = read_request};
        struct grpc_stream *stream;
        size_t frame, header_count = OWN_HEADERS;

        if (client->stream_count >= nghttp2_session_get_remote_settings(
                                        client->session, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS))
                return NULL;
        stream = malloc(sizeof(*stream));
        if (stream == NULL)
                return NULL;
        *stream =
            (struct grpc_stream){.client = client, .events = *events, .code = GRPC_UNAVAILABLE};
        stream->received = metadata->received;
        for (size_t i = 0; i < GRPC_METADATA_MAX && metadata->sent[i].name != NULL; i++)
                headers[header_count++] = header(metadata->sent[i].name, metadata->sent[i].value);
        provider.source.ptr = stream;
        stream->id =
            nghttp2_submit_request(client->session, NULL, headers, header_count, &provider, stream);
        if (stream->id < 0) {
                free(stream);
                return NULL;
        }
        frame = grpc_frame_begin(&stream->request);
        if (request->len > 0)
                byte_buffer_append(&stream->request, request->bytes, request->len);
        grpc_frame_end(&stream->request, frame);
        LIST_INSERT_HEAD(&client->streams, stream, entry);
        client->stream_count++;
        client->wake(client->arg);
        return stream;
}

// --- Life.

struct grpc_client *grpc_client_create(void (*wake)(void *arg), void *arg)
{
        static const nghttp2_settings_entry settings[] = {
            {NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_SIZE}};
        struct grpc_client *client = calloc(1, sizeof(*client));
        nghttp2_session_callbacks *callbacks;
        int ret = client != NULL ? nghttp2_session_callbacks_new(&callbacks) : NGHTTP2_ERR_NOMEM;

        if (ret == 0) {
                nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
                nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
                nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
                ret = nghttp2_session_client_new(&client->session, callbacks, client);
                nghttp2_session_callbacks_del(callbacks);
        }
        if (ret != 0) {
                free(client);
                return NULL;
        }
        client->wake = wake;
        client->arg = arg;
        nghttp2_submit_settings(client->session, NGHTTP2_FLAG_NONE, settings, ARRAY_LEN(settings));
        nghttp2_session_set_local_window_size(client->session, NGHTTP2_FLAG_NONE, 0, WINDOW_SIZE);
        return client;
}

void grpc_client_destroy(struct grpc_client *take_client, const char *why)
{
        struct grpc_stream *next;

        if (take_client == NULL)
                return;
        for (struct grpc_stream *at = LIST_FIRST(&take_client->streams); at != NULL; at = next) {
                next = LIST_NEXT(at, entry);
                end_stream(at, why);
        }
        nghttp2_session_del(take_client->session);
        free(take_client);
}
