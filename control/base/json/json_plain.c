#include "control/base/json/json_plain.h"

#include <stdbool.h>
#include <string.h>

#include "control/base/bytes/ascii.h"

// More digits may not fit into a json_int_t.
#define DIGITS_MAX 18

struct reader {
        const char *at, *end;
};

// Skips white space, and then @c if it is next.
static inline bool take(struct reader *r, char c)
{
        while (r->at < r->end && text_is_space(*r->at))
                r->at++;
        if (r->at == r->end || *r->at != c)
                return false;
        r->at++;
        return true;
}

static bool take_word(struct reader *r, const char *word)
{
        const size_t len = strlen(word);

        if ((size_t)(r->end - r->at) < len || memcmp(r->at, word, len) != 0)
                return false;
        r->at += len;
        return true;
}

// Reads a string from behind its opening quote. returns  its text, or NULL.
static const char *read_string(struct reader *r, size_t *len)
{
        const char *text = r->at;

        for (const char *at = text; at < r->end && *at >= ' ' && *at <= '~' && *at != '\\'; at++) {
                if (*at == '"') {
                        *len = (size_t)(at - text);
                        r->at = at + 1;
                        return text;
                }
        }
        return NULL;
}

// The rest of a longer number stays unread, and fails where a comma is expected.
static json_t *read_integer(struct reader *r)
{
        const char *first = r->at;
        json_int_t value = 0;

        while (r->at < r->end && text_is_digit(*r->at) && r->at - first < DIGITS_MAX) {
                value = value * 10 + (*r->at++ - '0');
                if (value == 0)
                        break;
        }
        return r->at > first ? json_integer(value) : NULL;
}

// Of a container only the opening bracket is read.
static json_t *read_value(struct reader *r)
{
        if (take(r, '"')) {
                size_t len;
                const char *text = read_string(r, &len);

                return text != NULL ? json_stringn_nocheck(text, len) : NULL;
        }
        if (take(r, '{'))
                return json_object();
        if (take(r, '['))
                return json_array();
        if (take_word(r, "true"))
                return json_true();
        if (take_word(r, "false"))
                return json_false();
        return take_word(r, "null") ? json_null() : read_integer(r);
}

// Adds the next element or member to a container. returns  its value, borrowed, or NULL.
static json_t *read_item(struct reader *r, json_t *container)
{
        const char *key;
        size_t key_len;
        json_t *value;

        if (json_is_array(container)) {
                value = read_value(r);
                return json_array_append_new(container, value) == 0 ? value : NULL;
        }
        key = take(r, '"') ? read_string(r, &key_len) : NULL;
        if (key == NULL || !take(r, ':'))
                return NULL;
        value = read_value(r);
        return json_object_setn_new_nocheck(container, key, key_len, value) == 0 ? value : NULL;
}

static bool is_container(const json_t *value)
{
        return json_is_object(value) || json_is_array(value);
}

static bool read_items(struct reader *r, json_t *root)
{
        json_t *open[JSON_PLAIN_DEPTH_MAX] = {root};
        bool is_first = true;
        size_t depth = 1;

        while (depth > 0) {
                json_t *value;

                if (take(r, json_is_array(open[depth - 1]) ? ']' : '}')) {
                        depth--;
                        is_first = false;
                        continue;
                }
                value = is_first || take(r, ',') ? read_item(r, open[depth - 1]) : NULL;
                is_first = is_container(value);
                if (value == NULL || (is_first && depth == JSON_PLAIN_DEPTH_MAX))
                        return false;
                if (is_first)
                        open[depth++] = value;
        }
        return true;
}

json_t *json_plain_read(const char *text, size_t len)
{
        struct reader r = {text, text + len};
        json_t *root = read_value(&r);

        if (is_container(root) && read_items(&r, root))
                return root;
        json_decref(root);
        return NULL;
}
