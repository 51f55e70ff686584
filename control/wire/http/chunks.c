#include <errno.h>

#include "control/wire/http/head.h"
#include "lictor/hex.h"

// Bytes of a chunk's size with its extensions, and of all trailers.
#define LINE_MAX    4096u
#define TRAILER_MAX 65536u

enum state {
        FIRST_DIGIT,
        SIZE,
        EXTENSION,
        DATA,
        DATA_END, // a line end after the data
        TRAILER_BEGIN,
        TRAILER,
};

static int end_size_line(struct http_chunks *chunks)
{
        chunks->state = chunks->left > 0 ? DATA : TRAILER_BEGIN;
        chunks->line_len = 0;
        return 0;
}

static int read_size(struct http_chunks *chunks, char c)
{
        int digit = hex_digit_value(c);

        if (++chunks->line_len > LINE_MAX)
                return -EINVAL;
        if (digit >= 0) {
                if (chunks->left > UINT64_MAX >> 8)
                        return -EINVAL;
                chunks->left = chunks->left << 4 | (uint64_t)digit;
                chunks->state = SIZE;
                return 0;
        }
        if (chunks->state == FIRST_DIGIT)
                return -EINVAL;
        if (c == '\n')
                return end_size_line(chunks);
        if (c == '\r')
                return 0;
        if (c != ';' && c != ' ' && c != '\t')
                return -EINVAL;
        chunks->state = EXTENSION;
        return 0;
}

// Reads one byte that is not of the body. Lines end with both characters, and neither stands
// elsewhere: a proxy that reads them otherwise would see other requests than this server.
static int read_mark(struct http_chunks *chunks, char c)
{
        if (chunks->has_return != (c == '\n'))
                return -EINVAL;
        chunks->has_return = c == '\r';
        switch (chunks->state) {
        case FIRST_DIGIT:
        case SIZE:
                return read_size(chunks, c);
        case EXTENSION:
                if (++chunks->line_len > LINE_MAX)
                        return -EINVAL;
                return c == '\n' ? end_size_line(chunks) : 0;
        case DATA_END:
                if (c == '\n')
                        chunks->state = FIRST_DIGIT;
                return c == '\n' || c == '\r' ? 0 : -EINVAL;
        default:
                // Trailers are dropped, as nobody asks for them.
                if (++chunks->line_len > TRAILER_MAX)
                        return -EINVAL;
                if (c == '\n') {
                        chunks->is_done = chunks->state == TRAILER_BEGIN;
                        chunks->state = TRAILER_BEGIN;
                } else if (c != '\r') {
                        chunks->state = TRAILER;
                }
                return 0;
        }
}

long http_chunks_read(struct http_chunks *chunks, const char *data, size_t len, const char **piece,
                      size_t *piece_len)
{
        size_t used = 0;

        *piece = data;
        *piece_len = 0;
        while (used < len && !chunks->is_done && chunks->state != DATA) {
                if (read_mark(chunks, data[used++]) < 0)
                        return -EINVAL;
        }
        if (chunks->state != DATA)
                return (long)used;
        *piece = data + used;
        *piece_len = chunks->left < len - used ? (size_t)chunks->left : len - used;
        chunks->left -= *piece_len;
        if (chunks->left == 0)
                chunks->state = DATA_END;
        return (long)(used + *piece_len);
}
