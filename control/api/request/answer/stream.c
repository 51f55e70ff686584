#include "control/api/request/answer/stream.h"

#include <string.h>

#include "control/wire/http/http.h"

#define DEFLATE_ROOM 65536u

void api_stream_init(struct api_stream *stream, struct read_job *job, unsigned patience_s)
{
        pthread_condattr_t monotonic;

        *stream = (struct api_stream){.job = job};
        clock_gettime(CLOCK_MONOTONIC, &stream->deadline);
        stream->deadline.tv_sec += patience_s;
        pthread_mutex_init(&stream->lock, NULL);
        pthread_condattr_init(&monotonic);
        pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
        pthread_cond_init(&stream->has_room, &monotonic);
        pthread_condattr_destroy(&monotonic);
}

void api_stream_fini(struct api_stream *stream)
{
        if (stream->has_deflater)
                deflateEnd(&stream->deflater);
        byte_buffer_fini(&stream->next);
        byte_buffer_fini(&stream->ready);
        byte_buffer_fini(&stream->sending);
        pthread_cond_destroy(&stream->has_room);
        pthread_mutex_destroy(&stream->lock);
}

static void swap(struct byte_buffer *a, struct byte_buffer *b)
{
        const struct byte_buffer was = *a;

        *a = *b;
        *b = was;
}

void api_stream_await(struct api_stream *stream)
{
        read_job_signal(stream->job);
        pthread_mutex_lock(&stream->lock);
        while (!stream->is_open && !stream->is_closed)
                pthread_cond_wait(&stream->has_room, &stream->lock);
        pthread_mutex_unlock(&stream->lock);
}

static bool compress_piece(struct api_stream *stream, const char *bytes, size_t len, bool is_last)
{
        z_stream *z = &stream->deflater;

        if (!stream->has_deflater && !http_gzip_init(z))
                return false;
        stream->has_deflater = true;
        z->next_in = (Bytef *)bytes;
        z->avail_in = (uInt)len;
        do {
                byte_buffer_reserve(&stream->next, DEFLATE_ROOM);
                z->next_out = stream->next.bytes + stream->next.len;
                z->avail_out = DEFLATE_ROOM;
                deflate(z, is_last ? Z_FINISH : Z_NO_FLUSH);
                stream->next.len += DEFLATE_ROOM - z->avail_out;
        } while (z->avail_out == 0);
        return true;
}

void api_stream_put(struct api_stream *stream, const char *bytes, size_t len, bool is_last)
{
        bool has_failed = false;

        if (stream->is_gzip)
                has_failed = !compress_piece(stream, bytes, len, is_last);
        else
                byte_buffer_append(&stream->next, bytes, len);
        if (stream->next.len < DEFLATE_ROOM && !is_last && !has_failed)
                return;
        pthread_mutex_lock(&stream->lock);
        while (stream->ready.len > 0 && !stream->is_closed && !has_failed)
                has_failed = pthread_cond_timedwait(&stream->has_room, &stream->lock,
                                                    &stream->deadline) != 0;
        stream->is_closed |= has_failed;
        if (stream->is_closed) {
                read_job_give_up(stream->job);
        } else {
                swap(&stream->ready, &stream->next);
                stream->is_complete = is_last;
        }
        pthread_mutex_unlock(&stream->lock);
        stream->next.len = 0;
        read_job_signal(stream->job);
}

void api_stream_open(struct api_stream *stream, bool is_gzip)
{
        pthread_mutex_lock(&stream->lock);
        stream->is_open = true;
        stream->is_gzip = is_gzip;
        pthread_cond_signal(&stream->has_room);
        pthread_mutex_unlock(&stream->lock);
}

void api_stream_close(struct api_stream *stream)
{
        pthread_mutex_lock(&stream->lock);
        stream->is_closed = true;
        pthread_cond_signal(&stream->has_room);
        pthread_mutex_unlock(&stream->lock);
}

long api_stream_read(struct api_stream *stream, char *out, size_t size, bool has_ended)
{
        bool is_complete = false;
        size_t len;

        if (stream->sent_len == stream->sending.len) {
                stream->sent_len = stream->sending.len = 0;
                pthread_mutex_lock(&stream->lock);
                swap(&stream->sending, &stream->ready);
                is_complete = stream->is_complete;
                pthread_cond_signal(&stream->has_room);
                pthread_mutex_unlock(&stream->lock);
        }
        len = stream->sending.len - stream->sent_len;
        if (len == 0)
                return is_complete ? 0 : has_ended ? -1 : HTTP_STREAM_WAIT;
        len = len < size ? len : size;
        memcpy(out, stream->sending.bytes + stream->sent_len, len);
        stream->sent_len += len;
        return (long)len;
}
