#ifndef CONTROL_BASE_BYTES_BYTE_BUFFER_H
#define CONTROL_BASE_BYTES_BYTE_BUFFER_H

#include <stddef.h>
#include <stdint.h>

/* Bytes that grow as they are appended; without memory the process ends. */
struct byte_buffer {
        uint8_t *bytes;
        size_t len;
        size_t capacity;
};

#define BYTE_BUFFER_INIT                                                                           \
        {                                                                                          \
                NULL, 0, 0                                                                         \
        }

/** Make room for @len more bytes. */
void byte_buffer_reserve(struct byte_buffer *b, size_t len);
/** Append a copy of bytes. */
void byte_buffer_append(struct byte_buffer *b, const void *bytes, size_t len);
/** Free its memory; the buffer is empty and may be used again. */
void byte_buffer_fini(struct byte_buffer *b);

#endif
