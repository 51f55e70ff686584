#include "control/base/json/json_writer.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/text/base64.h"
#include "control/base/text/strconv.h"
#include "control/base/text/utf8.h"

// The largest size that glibc allocates from a thread's own cache.
#define FIRST_CAPACITY 1024u
// Texts shorter than this, with nothing to escape, are measured and copied in one pass.
#define SHORT_LEN 48u
// Such a text with a comma, its quotes and a colon.
#define SHORT_ROOM (SHORT_LEN + 4)

// Bytes that stand for themselves in a string: ASCII without control characters and " & < > \.
static const bool is_plain[256] = {
    0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, // 0x00
    0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, // 0x10
    1, 1, 0, 1, 1, 1, 0, 1, 1, 1, 1, 1, 1, 1, 1, 1, // 0x20
    1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 0, 1, 0, 1, // 0x30
    1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, // 0x40
    1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 0, 1, 1, 1, // 0x50
    1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, // 0x60
    1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, // 0x70
};

void json_writer_init(struct json_writer *w, bool pretty)
{
        *w = (struct json_writer){.pretty = pretty};
}

__attribute__((noinline)) static bool grow(struct json_writer *w, size_t extra)
{
        size_t capacity = w->capacity > 0 ? w->capacity : FIRST_CAPACITY;
        char *data;

        if (w->failed)
                return false;
        while (capacity - w->len <= extra) {
                if (capacity > SIZE_MAX / 2)
                        goto fail;
                capacity *= 2;
        }
        data = realloc(w->data, capacity);
        if (data == NULL)
                goto fail;
        w->data = data;
        w->capacity = capacity;
        return true;
fail:
        w->failed = true;
        return false;
}

static inline bool reserve(struct json_writer *w, size_t extra)
{
        // One byte more for the NUL.
        return w->capacity - w->len > extra || grow(w, extra);
}

// Ends the text at @end, within what was reserved.
static inline void commit(struct json_writer *w, char *end)
{
        w->len = (size_t)(end - w->data);
        *end = '\0';
}

static inline void append(struct json_writer *w, const char *text, size_t len)
{
        if (!reserve(w, len))
                return;
        commit(w, (char *)memcpy(w->data + w->len, text, len) + len);
}

char *json_writer_take(struct json_writer *w, size_t *len)
{
        char *data = NULL;

        assert(w->depth == 0);
        append(w, "", 0);
        if (!w->failed) {
                data = w->data;
                *len = w->len;
                w->data = NULL;
        }
        json_writer_fini(w);
        return data;
}

void json_writer_fini(struct json_writer *w)
{
        free(w->data);
        json_writer_init(w, w->pretty);
}

static void new_line(struct json_writer *w)
{
        append(w, "\n", 1);
        for (unsigned i = 0; i < w->depth; i++)
                append(w, "    ", 4);
}

// Writes the separator before an item.
static inline void begin_item(struct json_writer *w)
{
        if (w->after_key) {
                w->after_key = false;
                return;
        }
        if (w->depth == 0)
                return;
        if (w->has_items[w->depth - 1])
                append(w, ",", 1);
        w->has_items[w->depth - 1] = true;
        if (w->pretty)
                new_line(w);
}

static inline void begin_container(struct json_writer *w, const char *bracket)
{
        begin_item(w);
        append(w, bracket, 1);
        assert(w->depth < JSON_WRITER_DEPTH_MAX);
        w->has_items[w->depth++] = false;
}

static inline void end_container(struct json_writer *w, const char *bracket)
{
        assert(w->depth > 0 && !w->after_key);
        w->depth--;
        if (w->has_items[w->depth] && w->pretty)
                new_line(w);
        append(w, bracket, 1);
}

void json_writer_begin_object(struct json_writer *w)
{
        begin_container(w, "{");
}

void json_writer_end_object(struct json_writer *w)
{
        end_container(w, "}");
}

void json_writer_begin_array(struct json_writer *w)
{
        begin_container(w, "[");
}

void json_writer_end_array(struct json_writer *w)
{
        end_container(w, "]");
}

static void append_escape(struct json_writer *w, unsigned char c)
{
        char escape[8];

        switch (c) {
        case '"':
                append(w, "\\\"", 2);
                break;
        case '\\':
                append(w, "\\\\", 2);
                break;
        case '\n':
                append(w, "\\n", 2);
                break;
        case '\r':
                append(w, "\\r", 2);
                break;
        case '\t':
                append(w, "\\t", 2);
                break;
        default:
                snprintf(escape, sizeof(escape), "\\u%04x", c);
                append(w, escape, 6);
        }
}

// Go also escapes U+2028 and U+2029 (E2 80 A8/A9), which end lines in JavaScript.
static bool is_line_separator(const unsigned char *text, size_t sequence)
{
        return sequence == 3 && text[0] == 0xe2 && text[1] == 0x80 && (text[2] & 0xfe) == 0xa8;
}

static void append_quoted(struct json_writer *w, const char *text, size_t len)
{
        const unsigned char *bytes = (const unsigned char *)text;
        size_t start = 0, i = 0;

        append(w, "\"", 1);
        while (i < len) {
                size_t sequence;

                if (is_plain[bytes[i]]) {
                        i++;
                        continue;
                }
                sequence = utf8_sequence(bytes + i, len - i);
                if (sequence > 1 && !is_line_separator(bytes + i, sequence)) {
                        i += sequence;
                        continue;
                }
                append(w, text + start, i - start);
                if (sequence == 0) {
                        append(w, "\\ufffd", 6);
                        sequence = 1;
                } else if (sequence == 1) {
                        append_escape(w, bytes[i]);
                } else {
                        append(w, bytes[i + 2] == 0xa8 ? "\\u2028" : "\\u2029", 6);
                }
                i += sequence;
                start = i;
        }
        append(w, text + start, i - start);
        append(w, "\"", 1);
}

// Quotes a short text that needs no escapes, as nearly all keys and values are.
// returns  the position after it, or NULL for any other text.
static inline char *put_short(char *to, const char *text)
{
        *to++ = '"';
#pragma GCC unroll 8
        for (size_t i = 0; i < SHORT_LEN; i++) {
                const char c = text[i];

                if (!is_plain[(unsigned char)c]) {
                        to[i] = '"';
                        return c == '\0' ? to + i + 1 : NULL;
                }
                to[i] = c;
        }
        return NULL;
}

static inline void append_text(struct json_writer *w, const char *text)
{
        char *end = reserve(w, SHORT_LEN + 2) ? put_short(w->data + w->len, text) : NULL;

        if (end != NULL)
                commit(w, end);
        else
                append_quoted(w, text, strlen(text));
}

// Writes a short key of a compact document with its punctuation, uncommitted, and reserves room
// for a short value. returns  the value's position, or NULL when the general way must be taken.
static inline char *put_short_key(struct json_writer *w, const char *key)
{
        char *to;

        assert(w->depth > 0 && !w->after_key);
        if (w->pretty || !reserve(w, 2 * SHORT_ROOM))
                return NULL;
        to = w->data + w->len;
        if (w->has_items[w->depth - 1])
                *to++ = ',';
        to = put_short(to, key);
        if (to != NULL)
                *to++ = ':';
        return to;
}

void json_writer_key(struct json_writer *w, const char *key)
{
        char *end = put_short_key(w, key);

        if (end != NULL) {
                w->has_items[w->depth - 1] = true;
                commit(w, end);
        } else {
                begin_item(w);
                append_quoted(w, key, strlen(key));
                append(w, ": ", w->pretty ? 2 : 1);
        }
        w->after_key = true;
}

void json_writer_string(struct json_writer *w, const char *text)
{
        begin_item(w);
        append_text(w, text != NULL ? text : "");
}

void json_writer_string_len(struct json_writer *w, const char *text, size_t len)
{
        begin_item(w);
        append_quoted(w, text, len);
}

void json_writer_base64(struct json_writer *w, const void *bytes, size_t len)
{
        size_t text_len = base64_text_len(len);

        begin_item(w);
        if (!reserve(w, text_len + 2))
                return;
        w->data[w->len] = '"';
        base64_encode(bytes, len, w->data + w->len + 1);
        w->len += text_len + 2;
        w->data[w->len - 1] = '"';
        w->data[w->len] = '\0';
}

static void append_digits(struct json_writer *w, uint64_t value)
{
        if (reserve(w, GO_UINT_DIGITS_MAX))
                commit(w, go_put_uint(w->data + w->len, value));
}

void json_writer_int(struct json_writer *w, int64_t value)
{
        begin_item(w);
        if (value < 0)
                append(w, "-", 1);
        append_digits(w, value < 0 ? 0 - (uint64_t)value : (uint64_t)value);
}

void json_writer_uint(struct json_writer *w, uint64_t value)
{
        begin_item(w);
        append_digits(w, value);
}

size_t json_format_double(double value, char out[JSON_DOUBLE_MAX])
{
        int len = 0;

        if (!isfinite(value))
                value = 0.0;
        // As in Go, an exponent only stands where a whole number would be very long: programs that
        // read counters as integers refuse one.
        if (fabs(value) < 1e21 && !(trunc(value) < value) && !(trunc(value) > value))
                return (size_t)snprintf(out, JSON_DOUBLE_MAX, "%.0f", value);
        // A number that needs fewer than 15 digits gets no more, as %g drops zeros at the end.
        for (int digits = 15; digits <= 17; digits++) {
                len = snprintf(out, JSON_DOUBLE_MAX, "%.*g", digits, value);
                if (!(strtod(out, NULL) < value) && !(strtod(out, NULL) > value))
                        break;
        }
        return (size_t)len;
}

void json_writer_double(struct json_writer *w, double value)
{
        char text[JSON_DOUBLE_MAX];

        begin_item(w);
        append(w, text, json_format_double(value, text));
}

void json_writer_bool(struct json_writer *w, bool value)
{
        begin_item(w);
        append(w, value ? "true" : "false", value ? 4 : 5);
}

void json_writer_null(struct json_writer *w)
{
        begin_item(w);
        append(w, "null", 4);
}

void json_writer_drain(struct json_writer *w)
{
        w->len = 0;
}

void json_writer_raw(struct json_writer *w, const char *json, size_t len)
{
        begin_item(w);
        append(w, json, len);
}

void json_writer_finish(struct json_writer *w)
{
        assert(w->depth == 0);
        if (w->pretty)
                append(w, "\n", 1);
}

void json_writer_put_string(struct json_writer *w, const char *key, const char *text)
{
        char *end = text != NULL ? put_short_key(w, key) : NULL;

        if (end != NULL)
                end = put_short(end, text);
        if (end != NULL) {
                w->has_items[w->depth - 1] = true;
                commit(w, end);
        } else {
                json_writer_key(w, key);
                json_writer_string(w, text);
        }
}

void json_writer_put_int(struct json_writer *w, const char *key, int64_t value)
{
        json_writer_key(w, key);
        json_writer_int(w, value);
}

void json_writer_put_uint(struct json_writer *w, const char *key, uint64_t value)
{
        json_writer_key(w, key);
        json_writer_uint(w, value);
}

void json_writer_put_bool(struct json_writer *w, const char *key, bool value)
{
        json_writer_key(w, key);
        json_writer_bool(w, value);
}

void json_writer_put_null(struct json_writer *w, const char *key)
{
        json_writer_key(w, key);
        json_writer_null(w);
}
