#include "control/wire/consul_rpc/rpc_codec.h"

#include <errno.h>
#include <string.h>

#include "control/base/msgpack/head.h"
#include "control/base/msgpack/wire_struct.h"

void rpc_reader_fini(struct rpc_reader *reader)
{
        byte_buffer_fini(&reader->buffer);
        *reader = (struct rpc_reader){.args_max = reader->args_max};
}

void rpc_reader_append(struct rpc_reader *reader, const uint8_t *bytes, size_t len)
{
        struct byte_buffer *b = &reader->buffer;

        // Make room by dropping calls that were taken; so each byte is moved once or twice at most.
        if (reader->start > 0 && b->capacity - b->len < len && reader->start >= b->len / 2) {
                memmove(b->bytes, b->bytes + reader->start, b->len - reader->start);
                b->len -= reader->start;
                reader->at -= reader->start;
                reader->head_end -= reader->in_args ? reader->start : 0;
                reader->start = 0;
        }
        byte_buffer_append(b, bytes, len);
}

size_t rpc_reader_len(const struct rpc_reader *reader)
{
        return reader->buffer.len - reader->start;
}

// Skips to the end of the value that is being read.
static int pass_value(struct rpc_reader *reader, size_t size_max)
{
        size_t begin = reader->in_args ? reader->head_end : reader->start;
        const struct byte_buffer *b = &reader->buffer;

        if (reader->at == begin)
                reader->items = 1;
        while (reader->at < b->len && reader->items > 0) {
                struct msgpack_reader r = {b->bytes + reader->at, b->bytes + b->len};
                struct msgpack_head head;
                int ret = msgpack_get_head(&r, &head);

                if (ret != 0)
                        return ret == -EAGAIN ? 0 : -EBADMSG;
                reader->at = (size_t)(r.at - b->bytes) + head.length;
                reader->items += head.items - 1;
                // An item has at least one byte, so too many are refused before they arrive.
                if (reader->items > size_max || reader->at - begin > size_max - reader->items)
                        return -EMSGSIZE;
        }
        if (reader->items == 0 && reader->at <= b->len)
                return 1;
        // The last value's bytes are missing, but its head need not be read again.
        return 0;
}

static struct msgpack_reader head_of(const struct rpc_reader *reader)
{
        return (struct msgpack_reader){reader->buffer.bytes + reader->start,
                                       reader->buffer.bytes + reader->head_end};
}

static int read_call_head(const struct rpc_reader *reader, void *out)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct rpc_request, method, "ServiceMethod", WIRE_BYTES),
            WIRE_FIELD(struct rpc_request, seq, "Seq", WIRE_U64),
        };
        struct msgpack_reader r = head_of(reader);
        struct rpc_request *request = out;

        *request = (struct rpc_request){0};
        if (pack_peek(&r) != PACK_IS_MAP ||
            wire_get(&r, fields, sizeof(fields) / sizeof(fields[0]), NULL, request) < 0 ||
            request->method.length > RPC_METHOD_MAX)
                return -EBADMSG;
        return 0;
}

static int read_answer_head(const struct rpc_reader *reader, void *out)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct rpc_answer, seq, "Seq", WIRE_U64),
            WIRE_FIELD(struct rpc_answer, error, "Error", WIRE_BYTES),
        };
        struct msgpack_reader r = head_of(reader);
        struct rpc_answer *answer = out;

        *answer = (struct rpc_answer){0};
        if (pack_peek(&r) != PACK_IS_MAP ||
            wire_get(&r, fields, sizeof(fields) / sizeof(fields[0]), NULL, answer) < 0)
                return -EBADMSG;
        return 0;
}

// Frees the buffer when all of it was given out.
static void drop_taken(struct rpc_reader *reader)
{
        if (reader->start == reader->buffer.len)
                rpc_reader_fini(reader);
}

// Reads the next whole pair of values, a head and its body.
static int next_pair(struct rpc_reader *reader, size_t head_max,
                     int (*read_head)(const struct rpc_reader *reader, void *out), void *out,
                     struct pack_slice *body)
{
        int ret = 0;

        if (!reader->in_args) {
                drop_taken(reader);
                ret = pass_value(reader, head_max);
                if (ret <= 0)
                        return ret;
                reader->head_end = reader->at;
                reader->in_args = true;
                ret = read_head(reader, out);
                if (ret < 0)
                        return ret;
        }
        ret = pass_value(reader, reader->args_max);
        if (ret <= 0)
                return ret;
        ret = read_head(reader, out);
        if (ret < 0)
                return ret;
        *body = (struct pack_slice){reader->buffer.bytes + reader->head_end,
                                    (uint32_t)(reader->at - reader->head_end)};
        reader->start = reader->at;
        reader->in_args = false;
        return 1;
}

int rpc_reader_next(struct rpc_reader *reader, struct rpc_request *out)
{
        struct pack_slice args = {NULL, 0};
        int ret = next_pair(reader, RPC_HEAD_MAX, read_call_head, out, &args);

        out->args = args;
        return ret;
}

int rpc_reader_next_answer(struct rpc_reader *reader, struct rpc_answer *out)
{
        struct pack_slice result = {NULL, 0};
        int ret = next_pair(reader, RPC_ANSWER_HEAD_MAX, read_answer_head, out, &result);

        out->result = result;
        return ret;
}

void rpc_put_call_head(struct byte_buffer *b, struct pack_slice method, uint64_t seq)
{
        pack_put_map(b, 2);
        pack_put_text(b, "ServiceMethod");
        pack_put_raw(b, method);
        pack_put_text(b, "Seq");
        pack_put_uint(b, seq);
}

void rpc_put_answer_head(struct byte_buffer *b, struct pack_slice method, uint64_t seq,
                         const char *error)
{
        pack_put_map(b, 3);
        pack_put_text(b, "ServiceMethod");
        pack_put_raw(b, method);
        pack_put_text(b, "Seq");
        pack_put_uint(b, seq);
        pack_put_text(b, "Error");
        pack_put_text(b, error);
}

void rpc_put_no_result(struct byte_buffer *b)
{
        pack_put_map(b, 0);
}
