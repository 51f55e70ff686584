#ifndef LICTOR_REQUEST_STREAM_H
#define LICTOR_REQUEST_STREAM_H

// A long body on its way from the thread that writes it to the loop that sends it. The thread is
// one piece ahead at most, and compresses it.

#include <pthread.h>
#include <zlib.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/state/reader/reader.h"

struct api_stream {
        struct read_job *job; // is signalled when there is something for the loop
        z_stream deflater;    // the thread's, as the next three
        bool has_deflater;
        struct byte_buffer next;
        struct timespec deadline;   // of the monotonic clock
        struct byte_buffer sending; // the loop's
        size_t sent_len;

        pthread_mutex_t lock; // for all below
        pthread_cond_t has_room;
        struct byte_buffer ready;
        bool is_open, is_gzip, is_closed, is_complete;
};

// @job  borrowed; gives up when the stream closes.
// @patience_s  from now. After that the thread waits no more, since it holds a snapshot.
void api_stream_init(struct api_stream *stream, struct read_job *job, unsigned patience_s);
// When the job is done.
void api_stream_fini(struct api_stream *stream);

// In the job's thread: signal it, and wait until the stream is opened or closed; hand a piece over.
void api_stream_await(struct api_stream *stream);
void api_stream_put(struct api_stream *stream, const char *bytes, size_t len, bool is_last);

// On the loop: begin to take pieces; take no more.
void api_stream_open(struct api_stream *stream, bool is_gzip);
void api_stream_close(struct api_stream *stream);
// As http_stream_fn. @has_ended  the job has; without a last piece the body breaks off then.
long api_stream_read(struct api_stream *stream, char *out, size_t size, bool has_ended);

#endif
