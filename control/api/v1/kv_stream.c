#include "control/api/v1/kv_stream.h"

#include <stdlib.h>
#include <string.h>

#include "control/api/request/render.h"
#include "control/state/store/store.h"
#include "control/wire/http/http.h"

// Answers up to about this size are made at once, so that they may be compressed.
#define AT_ONCE_LEN 65536
// Bytes of JSON that are written at a time.
#define PIECE_LEN 32768
// Bytes of an entry's JSON beside key and value, about.
#define ENTRY_LEN 160

struct kv_stream {
        struct json_writer w;
        size_t sent; // of the bytes in w
        size_t next; // row to be written
        size_t count;
        bool finished;
        const struct kv_record *rows[]; // one reference each until written
};

void api_write_kv(struct json_writer *w, const struct kv_record *row, bool with_value)
{
        json_writer_begin_object(w);
        json_writer_put_uint(w, "LockIndex", row->lock_index);
        json_writer_key(w, "Key");
        json_writer_string_len(w, kv_record_key(row), row->key_len);
        json_writer_put_uint(w, "Flags", row->flags);
        json_writer_key(w, "Value");
        if (with_value && row->value_len > 0)
                json_writer_base64(w, kv_record_value(row), row->value_len);
        else
                json_writer_null(w);
        if (row->session_len > 0)
                json_writer_put_string(w, "Session", kv_record_session(row));
        json_writer_put_uint(w, "CreateIndex", row->head.create_index);
        json_writer_put_uint(w, "ModifyIndex", row->head.modify_index);
        json_writer_end_object(w);
}

void api_reply_raw_kv(struct http_request *request, const struct kv_record *row)
{
        char *copy = malloc(row->value_len + 1u);

        if (copy == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        memcpy(copy, kv_record_value(row), row->value_len);
        http_reply_header(request, "X-Content-Type-Options", "nosniff");
        http_reply_header(request, "Content-Security-Policy", "sandbox");
        http_reply_bytes(request, 200, "text/plain", copy, row->value_len);
}

static void write_piece(struct kv_stream *s)
{
        while (s->next < s->count && s->w.len < PIECE_LEN) {
                const struct kv_record *row = s->rows[s->next++];

                api_write_kv(&s->w, row, true);
                record_release(&row->head);
        }
        if (s->next == s->count && !s->finished) {
                json_writer_end_array(&s->w);
                json_writer_finish(&s->w);
                s->finished = true;
        }
}

static long read_stream(void *arg, char *out, size_t size)
{
        struct kv_stream *s = arg;
        size_t len;

        if (s->sent == s->w.len && !s->finished) {
                json_writer_drain(&s->w);
                s->sent = 0;
                write_piece(s);
        }
        if (s->w.failed)
                return -1;
        len = s->w.len - s->sent < size ? s->w.len - s->sent : size;
        memcpy(out, s->w.data + s->sent, len);
        s->sent += len;
        return (long)len;
}

static void end_stream(void *arg)
{
        struct kv_stream *s = arg;

        while (s->next < s->count)
                record_release(&s->rows[s->next++]->head);
        json_writer_fini(&s->w);
        free(s);
}

bool kv_stream_reply(struct http_request *request, const void *const rows[], size_t count)
{
        size_t json_len = 0;
        struct kv_stream *s;

        for (size_t i = 0; i < count && json_len <= AT_ONCE_LEN; i++) {
                const struct kv_record *row = rows[i];

                json_len += ENTRY_LEN + row->key_len + (size_t)row->value_len * 4 / 3;
        }
        if (json_len <= AT_ONCE_LEN)
                return false;
        s = calloc(1, sizeof(*s) + count * sizeof(s->rows[0]));
        if (s == NULL) {
                http_reply_text(request, 500, "out of memory");
                return true;
        }
        for (; s->count < count; s->count++) {
                s->rows[s->count] = rows[s->count];
                record_take(&s->rows[s->count]->head);
        }
        json_writer_init(&s->w, http_request_pretty(request));
        json_writer_begin_array(&s->w);
        write_piece(s);
        http_reply_stream(request, 200, HTTP_JSON, read_stream, end_stream, s);
        return true;
}
