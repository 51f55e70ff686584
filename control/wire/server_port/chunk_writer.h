#ifndef LICTOR_SERVER_PORT_CHUNK_WRITER_H
#define LICTOR_SERVER_PORT_CHUNK_WRITER_H

/**
 * Writes a protocol's output to its connection, a chunk at a time. Bytes are taken from the
 * protocol only when the kernel has room, so that they wait where they are counted.
 *
 * context  the loop's thread.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* Caller's storage until the stream is closed; starts as zeros but for the first four members. */
struct chunk_writer {
        uv_stream_t *stream;
        /** Copy up to size bytes out of the protocol. returns  how many; 0 when it has none. */
        size_t (*take)(void *arg, uint8_t *out, size_t size);
        /** A write that had to wait has ended, with status 0 or an errno. More may be flushed. */
        void (*written)(void *arg, int status);
        void *arg;
        uv_write_t request;
        uint8_t *waiting; /* bytes of a write under way; NULL: none is */
};

/**
 * Write the protocol's output, as far as the kernel and the loop's other work allow.
 * @chunk   size bytes to copy through, free for others between calls.
 * returns  0, or a negative errno: the connection cannot be written any more.
 */
int chunk_writer_flush(struct chunk_writer *w, uint8_t *chunk, size_t size);

/** Write one more chunk before the stream is closed, if the kernel has room for it. */
void chunk_writer_say_good_bye(struct chunk_writer *w, uint8_t *chunk, size_t size);

/** Whether a write waits for the other side to read. */
static inline bool chunk_writer_is_busy(const struct chunk_writer *w)
{
        return w->waiting != NULL;
}

#endif
