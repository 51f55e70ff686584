#ifndef CONTROL_WIRE_TLS_QUEUE_H
#define CONTROL_WIRE_TLS_QUEUE_H

/** A session's bytes that wait: added at the end, taken from the front. Zeroed, it is empty. */

#include <string.h>

#include "control/base/bytes/byte_buffer.h"

/* An idle connection holds only small buffers, which spare each request its allocations. */
#define TLS_QUEUE_KEPT_MAX 2048u

struct tls_queue {
        struct byte_buffer buffer;
        size_t taken;
};

static inline size_t tls_queue_len(const struct tls_queue *queue)
{
        return queue->buffer.len - queue->taken;
}

/** returns  "" when it is empty. */
static inline const uint8_t *tls_queue_front(const struct tls_queue *queue)
{
        return tls_queue_len(queue) > 0 ? queue->buffer.bytes + queue->taken : (const uint8_t *)"";
}

static inline void tls_queue_add(struct tls_queue *queue, const void *bytes, size_t len)
{
        if (len == 0)
                return;
        // A queue that never runs empty must not grow for ever.
        if (queue->taken > tls_queue_len(queue)) {
                memmove(queue->buffer.bytes, tls_queue_front(queue), tls_queue_len(queue));
                queue->buffer.len -= queue->taken;
                queue->taken = 0;
        }
        byte_buffer_append(&queue->buffer, bytes, len);
}

static inline void tls_queue_drop(struct tls_queue *queue, size_t len)
{
        queue->taken += len;
        if (tls_queue_len(queue) > 0)
                return;
        if (queue->buffer.capacity > TLS_QUEUE_KEPT_MAX)
                byte_buffer_fini(&queue->buffer);
        queue->buffer.len = queue->taken = 0;
}

/** returns  how many bytes were moved to @out. */
static inline size_t tls_queue_take(struct tls_queue *queue, void *out, size_t size)
{
        const size_t len = tls_queue_len(queue) < size ? tls_queue_len(queue) : size;

        memcpy(out, tls_queue_front(queue), len);
        tls_queue_drop(queue, len);
        return len;
}

#endif
