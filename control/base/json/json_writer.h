#ifndef LICTOR_JSON_WRITER_H
#define LICTOR_JSON_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define JSON_WRITER_DEPTH_MAX 32
#define JSON_DOUBLE_MAX       32

// Appends JSON text to a growing buffer, spaced and escaped as Go's encoder does. When memory runs
// out `failed` is set, the text is incomplete, and json_writer_take() returns NULL.
struct json_writer {
        char *data;
        size_t len;
        size_t capacity;
        bool pretty; // four spaces of indentation, ": " after keys
        bool failed;
        bool after_key; // the next value continues a line
        unsigned depth;
        bool has_items[JSON_WRITER_DEPTH_MAX];
};

/**
 * Prepare an empty document.
 * context  any thread; cannot fail.
 */
void json_writer_init(struct json_writer *w, bool pretty);

/**
 * Give the text away.
 * @len     set to its length, without the NUL that follows it.
 * returns  memory to be freed with free(), or NULL when memory ran out; the writer is empty after.
 */
char *json_writer_take(struct json_writer *w, size_t *len);

/** Free the text, if it has not been taken. */
void json_writer_fini(struct json_writer *w);

/** Begin and end containers; nesting beyond JSON_WRITER_DEPTH_MAX is asserted. */
void json_writer_begin_object(struct json_writer *w);
void json_writer_end_object(struct json_writer *w);
void json_writer_begin_array(struct json_writer *w);
void json_writer_end_array(struct json_writer *w);

/** Write an object's next key; a value must follow. */
void json_writer_key(struct json_writer *w, const char *key);
/** Write a string value; NULL counts as "". Invalid UTF-8 becomes U+FFFD. */
void json_writer_string(struct json_writer *w, const char *text);
/** Write a string value of a given length, which may hold NUL bytes. */
void json_writer_string_len(struct json_writer *w, const char *text, size_t len);
/** Write bytes as base64. */
void json_writer_base64(struct json_writer *w, const void *bytes, size_t len);
/** Write a value of another type; not-a-number and infinities become 0. */
void json_writer_int(struct json_writer *w, int64_t value);
void json_writer_uint(struct json_writer *w, uint64_t value);
void json_writer_double(struct json_writer *w, double value);
void json_writer_bool(struct json_writer *w, bool value);
void json_writer_null(struct json_writer *w);
/** Empty the buffer after its `data` has been sent; the document goes on. */
void json_writer_drain(struct json_writer *w);
/** Write text that is JSON already, as it stands. */
void json_writer_raw(struct json_writer *w, const char *json, size_t len);
/** End a pretty document with a line feed. */
void json_writer_finish(struct json_writer *w);

/** Write an object's member. */
void json_writer_put_string(struct json_writer *w, const char *key, const char *text);
void json_writer_put_int(struct json_writer *w, const char *key, int64_t value);
void json_writer_put_uint(struct json_writer *w, const char *key, uint64_t value);
void json_writer_put_bool(struct json_writer *w, const char *key, bool value);
void json_writer_put_null(struct json_writer *w, const char *key);

/**
 * The shortest text that reads back as the same number; whole numbers as integers, not-a-number and
 * infinities as 0.
 * returns  its length.
 */
size_t json_format_double(double value, char out[JSON_DOUBLE_MAX]);

#endif
