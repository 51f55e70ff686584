#include "control/wire/relay/relay_stream.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/relay/relay_assembly.h"
#include "control/wire/socket/connection.h"

/* A frame up to this size is parsed when it is whole, a larger one as it arrives. */
#define WHOLE_FRAME_MAX (2 * (RELAY_PIECE_MAX + RELAY_HEAD_SIZE))
/* Bytes handed to the kernel at a time; queued messages beyond it take turns. */
#define IN_FLIGHT_MAX ((size_t)256 << 10)
/* Small frames wait here for the end of the loop's turn, to go out together. */
#define BATCH_SIZE ((size_t)32 << 10)

/* A message that waits to send its next piece, and later messages of the same call behind it. */
struct outgoing {
        struct outgoing *next;
        struct outgoing *after, **after_last;
        uint64_t id;
        uint8_t kind;
        size_t sent, len;
        uint8_t *bytes;
};

struct relay_stream {
        struct connection *connection;
        const struct relay_framing *framing;
        struct relay_stream_events events;
        struct byte_buffer input; /* allocated only while it holds part of a frame */
        struct relay_head head;   /* of the frame being read */
        size_t rest;              /* bytes of that frame still to come; 0: a head is next */
        struct relay_assembly assembly;
        struct outgoing *first; /* the next to send a piece */
        struct outgoing **last;
        struct byte_buffer batch;
        size_t queued;
        uint64_t highest_id; /* ever queued: a higher one need not be looked for */
        size_t awaited;      /* bytes to come before relay_stream_is_trickling() is asked again */
        bool closing, ended, paused, parsing;
};

static void end(struct relay_stream *stream, const char *what)
{
        if (stream->closing || stream->ended)
                return;
        stream->ended = true;
        connection_pause(stream->connection, true);
        stream->events.ended(stream->events.arg, what);
}

// --- Reading.

static void on_whole(void *arg, const struct relay_head *head, const uint8_t *bytes, size_t len)
{
        struct relay_stream *stream = arg;

        stream->awaited = 0;
        stream->events.message(stream->events.arg, (enum relay_kind)head->kind, head->id, bytes,
                               len);
}

static const char *complaint(int error)
{
        return error == -EPROTONOSUPPORT ? "a frame of another version"
               : error == -EMSGSIZE      ? "an oversized message"
               : error == -ENOMEM        ? "more than there is memory for"
                                         : "bytes that are no frame";
}

// Take one frame, or what has been received of a frame larger than WHOLE_FRAME_MAX.
// returns  the bytes used; 0 when more are needed; or a negative errno.
static long take_frame(struct relay_stream *stream, const uint8_t *bytes, size_t len)
{
        const struct relay_framing *framing = stream->framing;
        struct relay_head piece;
        size_t skipped = 0;
        int ret;

        if (stream->rest == 0) {
                if (len < framing->head_size)
                        return 0;
                ret = framing->get_head(bytes, &stream->head);
                if (ret < 0)
                        return ret;
                skipped = framing->keeps_head ? 0 : framing->head_size;
                if (len - skipped < stream->head.length &&
                    skipped + stream->head.length <= WHOLE_FRAME_MAX)
                        return 0;
                stream->rest = stream->head.length;
        }
        piece = stream->head;
        piece.length = (uint32_t)(len - skipped < stream->rest ? len - skipped : stream->rest);
        stream->rest -= piece.length;
        piece.last = piece.last && stream->rest == 0;
        ret = relay_assembly_take(&stream->assembly, &piece, bytes + skipped, on_whole, stream);
        return ret < 0 ? ret : (long)(skipped + piece.length);
}

static void parse(struct relay_stream *stream)
{
        size_t at = 0;
        long used = 1;

        // An answer given at once may resume reading from within the loop below.
        if (stream->parsing)
                return;
        stream->parsing = true;
        while (used > 0 && at < stream->input.len && !stream->closing && !stream->ended &&
               !stream->paused) {
                used = take_frame(stream, stream->input.bytes + at, stream->input.len - at);
                if (used > 0)
                        at += (size_t)used;
        }
        stream->parsing = false;
        if (used < 0)
                end(stream, complaint((int)used));
        if (stream->closing)
                return;
        stream->input.len -= at;
        // An idle connection holds no buffer.
        if (stream->input.len == 0)
                byte_buffer_fini(&stream->input);
        else if (at > 0)
                memmove(stream->input.bytes, stream->input.bytes + at, stream->input.len);
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct relay_stream *stream = arg;

        stream->awaited -= len < stream->awaited ? len : stream->awaited;
        byte_buffer_append(&stream->input, bytes, len);
        parse(stream);
}

bool relay_stream_is_trickling(struct relay_stream *stream)
{
        const bool is_late = stream->awaited > 0 && !stream->paused;
        const bool is_partial = stream->input.len > 0 || stream->assembly.len > 0;

        stream->awaited = is_partial && !stream->paused ? RELAY_PIECE_MAX : 0;
        return is_late;
}

static void on_ended(void *arg, int error, const char *text)
{
        (void)error, (void)text;
        end(arg, "");
}

void relay_stream_pause(struct relay_stream *stream, bool paused)
{
        if (stream->closing || stream->ended || stream->paused == paused)
                return;
        stream->paused = paused;
        connection_pause(stream->connection, paused);
        // Messages read before the pause must not wait for more input.
        if (!paused && stream->input.len > 0)
                parse(stream);
}

// --- Writing.

static size_t in_flight(const struct relay_stream *stream)
{
        return connection_backlog(stream->connection) + stream->batch.len;
}

// Hand the batch to the kernel.
static void flush(struct relay_stream *stream)
{
        if (!stream->ended)
                connection_write(stream->connection, stream->batch.bytes, stream->batch.len);
        byte_buffer_fini(&stream->batch);
}

static void put_frame(struct relay_stream *stream, uint8_t kind, uint64_t id, bool last,
                      const uint8_t *bytes, size_t len)
{
        const struct relay_head head = {(uint32_t)len, kind, last, id};

        stream->framing->put(&stream->batch, &head, bytes);
        if (stream->batch.len >= BATCH_SIZE)
                flush(stream);
        connection_wake(stream->connection);
}

static void append_outgoing(struct relay_stream *stream, struct outgoing *outgoing)
{
        outgoing->next = NULL;
        *stream->last = outgoing;
        stream->last = &outgoing->next;
}

static struct outgoing *take_first(struct relay_stream *stream)
{
        struct outgoing *outgoing = stream->first;

        stream->first = outgoing->next;
        if (stream->first == NULL)
                stream->last = &stream->first;
        return outgoing;
}

static void free_outgoing(struct outgoing *outgoing)
{
        free(outgoing->bytes);
        free(outgoing);
}

// The next message of the same call takes the place of the one that was sent.
static void finish_outgoing(struct relay_stream *stream, struct outgoing *outgoing)
{
        struct outgoing *after = outgoing->after;

        if (after != NULL) {
                after->after_last = after->after != NULL ? outgoing->after_last : &after->after;
                append_outgoing(stream, after);
        }
        free_outgoing(outgoing);
}

static void pump(struct relay_stream *stream)
{
        while (!stream->closing && !stream->ended && stream->first != NULL &&
               in_flight(stream) < IN_FLIGHT_MAX) {
                struct outgoing *outgoing = take_first(stream);
                size_t len = outgoing->len - outgoing->sent;

                if (len > stream->framing->piece_max)
                        len = stream->framing->piece_max;
                stream->queued -= len;
                outgoing->sent += len;
                put_frame(stream, outgoing->kind, outgoing->id, outgoing->sent == outgoing->len,
                          outgoing->bytes + outgoing->sent - len, len);
                if (outgoing->sent < outgoing->len)
                        append_outgoing(stream, outgoing);
                else
                        finish_outgoing(stream, outgoing);
        }
}

static void on_flush(void *arg)
{
        struct relay_stream *stream = arg;

        pump(stream);
        flush(stream);
        if (stream->paused && !stream->ended && stream->events.drained != NULL)
                stream->events.drained(stream->events.arg);
}

void relay_stream_begin(struct relay_stream *stream)
{
        byte_buffer_append(&stream->batch, &stream->framing->first_byte, 1);
        connection_wake(stream->connection);
}

static int enqueue(struct relay_stream *stream, enum relay_kind kind, uint64_t id,
                   uint8_t *take_bytes, size_t len)
{
        struct outgoing *outgoing = calloc(1, sizeof(*outgoing));
        struct outgoing *before = id <= stream->highest_id ? stream->first : NULL;

        if (outgoing == NULL) {
                free(take_bytes);
                return -ENOMEM;
        }
        *outgoing =
            (struct outgoing){.id = id, .kind = (uint8_t)kind, .bytes = take_bytes, .len = len};
        outgoing->after_last = &outgoing->after;
        stream->queued += len;
        stream->highest_id = id > stream->highest_id ? id : stream->highest_id;
        while (before != NULL && before->id != id)
                before = before->next;
        if (before != NULL) {
                *before->after_last = outgoing;
                before->after_last = &outgoing->after;
        } else {
                append_outgoing(stream, outgoing);
        }
        pump(stream);
        return 0;
}

static bool fits_at_once(const struct relay_stream *stream, size_t len)
{
        return len <= stream->framing->piece_max && stream->first == NULL &&
               in_flight(stream) < IN_FLIGHT_MAX;
}

int relay_stream_send(struct relay_stream *stream, enum relay_kind kind, uint64_t id,
                      const void *bytes, size_t len)
{
        uint8_t *copy;

        if (stream->closing || stream->ended)
                return -ENOTCONN;
        if (fits_at_once(stream, len)) {
                put_frame(stream, (uint8_t)kind, id, true, bytes, len);
                return 0;
        }
        copy = malloc(len > 0 ? len : 1);
        if (copy == NULL)
                return -ENOMEM;
        if (len > 0)
                memcpy(copy, bytes, len);
        return enqueue(stream, kind, id, copy, len);
}

int relay_stream_send_buffer(struct relay_stream *stream, enum relay_kind kind, uint64_t id,
                             struct byte_buffer *take_bytes)
{
        struct byte_buffer bytes = *take_bytes;

        *take_bytes = (struct byte_buffer)BYTE_BUFFER_INIT;
        if (!stream->closing && !stream->ended && !fits_at_once(stream, bytes.len))
                return enqueue(stream, kind, id, bytes.bytes, bytes.len);
        if (!stream->closing && !stream->ended)
                put_frame(stream, (uint8_t)kind, id, true, bytes.bytes, bytes.len);
        byte_buffer_fini(&bytes);
        return stream->closing || stream->ended ? -ENOTCONN : 0;
}

bool relay_stream_has_room(const struct relay_stream *stream)
{
        return !stream->closing && !stream->ended && stream->first == NULL &&
               connection_backlog(stream->connection) == 0;
}

void relay_stream_send_piece(struct relay_stream *stream, const struct relay_head *head,
                             const uint8_t *bytes)
{
        put_frame(stream, head->kind, head->id, head->last, bytes, head->length);
        flush(stream);
}

bool relay_stream_is_queued(const struct relay_stream *stream, uint64_t id)
{
        const struct outgoing *outgoing = stream->first;

        while (outgoing != NULL && outgoing->id != id)
                outgoing = outgoing->next;
        return outgoing != NULL;
}

static struct outgoing **find_outgoing(struct relay_stream *stream, uint64_t id)
{
        struct outgoing **at = &stream->first;

        while (*at != NULL && (*at)->id != id)
                at = &(*at)->next;
        return at;
}

bool relay_stream_withdraw(struct relay_stream *stream, uint64_t id)
{
        struct outgoing **at = find_outgoing(stream, id), *outgoing = *at;

        if (outgoing == NULL || outgoing->sent > 0 || outgoing->kind == RELAY_MORE ||
            outgoing->kind == RELAY_NOTE || outgoing->after != NULL)
                return false;
        *at = outgoing->next;
        if (*at == NULL)
                stream->last = at;
        stream->queued -= outgoing->len;
        free_outgoing(outgoing);
        return true;
}

// A message that has begun is sent whole, or the other side would wait for the rest.
void relay_stream_cancel(struct relay_stream *stream, uint64_t id)
{
        struct outgoing **at = find_outgoing(stream, id);

        if (*at == NULL)
                return;
        for (struct outgoing *after = (*at)->after, *next; after != NULL; after = next) {
                next = after->after;
                stream->queued -= after->len;
                free_outgoing(after);
        }
        (*at)->after = NULL;
        (*at)->after_last = &(*at)->after;
}

size_t relay_stream_backlog(const struct relay_stream *stream)
{
        return stream->queued + in_flight(stream);
}

// --- Life.

static void on_closed(void *arg)
{
        struct relay_stream *stream = arg;

        relay_assembly_fini(&stream->assembly);
        while (stream->first != NULL) {
                struct outgoing *outgoing = take_first(stream);

                while (outgoing->after != NULL) {
                        struct outgoing *after = outgoing->after;

                        outgoing->after = after->after;
                        free_outgoing(after);
                }
                free_outgoing(outgoing);
        }
        byte_buffer_fini(&stream->batch);
        byte_buffer_fini(&stream->input);
        free(stream);
}

struct relay_stream *relay_stream_create(struct connection *take_connection,
                                         const struct relay_framing *framing,
                                         const struct relay_stream_events *events)
{
        struct relay_stream *stream = calloc(1, sizeof(*stream));
        const struct connection_events own = {.arg = stream,
                                              .received = on_received,
                                              .flush = on_flush,
                                              .ended = on_ended,
                                              .closed = on_closed};

        if (stream == NULL) {
                connection_close(take_connection);
                return NULL;
        }
        stream->connection = take_connection;
        stream->framing = framing;
        stream->events = *events;
        relay_assembly_init(&stream->assembly, events->message_max, events->partial_max);
        stream->last = &stream->first;
        connection_set_events(take_connection, &own);
        return stream;
}

void relay_stream_close(struct relay_stream *take_stream)
{
        if (take_stream == NULL || take_stream->closing)
                return;
        // The last messages still go out, as far as the kernel has room now.
        flush(take_stream);
        take_stream->closing = true;
        connection_close(take_stream->connection);
}
