#ifndef LICTOR_LICTOR_CAPTURE_STREAM_H
#define LICTOR_LICTOR_CAPTURE_STREAM_H

/** An HTTP answer that holds a capture and polls it by a timer: workers never wake the loop. */

#include "control/api/request/context.h"
#include "control/base/bytes/byte_buffer.h"
#include "dataplane/runtime/runtime_capture.h"

/* First in the handler's own state. */
struct capture_stream {
        uv_timer_t timer;
        struct http_request *request;
        struct capture *capture;
        struct byte_buffer body; /* emptied when all of it has been sent */
        size_t sent;
        bool is_complete;
        uint8_t records[CAPTURE_RING_SIZE]; /* bounds the work of one tick */
};

/** Read a parameter from 1 to @max, if it is given. returns  false after answering 400. */
bool capture_read_number(struct http_request *request, const char *name, uint32_t max,
                         uint32_t *out);

/** Open a capture. returns  zeroed state of @size bytes; NULL after refusing the request. */
void *capture_stream_create(const struct api *api, struct http_request *request,
                            const struct capture_options *options, size_t size);

/** Append a JSON document and a line feed to the body. */
void capture_stream_put(struct capture_stream *stream, struct json_writer *take_writer);

/** Begin the answer, with whose end the state is freed. @tick  finds it in timer->data. */
void capture_stream_start(struct capture_stream *take_stream, const char *content_type,
                          uv_timer_cb tick, uint64_t interval_ms);

#endif
