#include "control/base/bytes/byte_buffer.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"

void byte_buffer_reserve(struct byte_buffer *b, size_t len)
{
        size_t capacity = b->capacity ? b->capacity : 256;

        if (b->capacity - b->len >= len)
                return;
        while (capacity - b->len < len)
                capacity *= 2;
        b->bytes = memory_resize(b->bytes, capacity);
        b->capacity = capacity;
}

void byte_buffer_append(struct byte_buffer *b, const void *bytes, size_t len)
{
        byte_buffer_reserve(b, len);
        if (len > 0)
                memcpy(b->bytes + b->len, bytes, len);
        b->len += len;
}

void byte_buffer_fini(struct byte_buffer *b)
{
        free(b->bytes);
        *b = (struct byte_buffer)BYTE_BUFFER_INIT;
}
