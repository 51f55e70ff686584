#include "control/wire/http/head.h"

#include <string.h>

#include "control/base/bytes/ascii.h"

#define BAD(reason)                                                                                \
        (struct http_refusal)                                                                      \
        {                                                                                          \
                400, "400 Bad Request: " reason                                                    \
        }
#define ACCEPTED                                                                                   \
        (struct http_refusal)                                                                      \
        {                                                                                          \
                0, NULL                                                                            \
        }

size_t http_head_end(const char *text, size_t len, size_t *from)
{
        const char *at = text + *from, *end = text + len;

        while ((at = memchr(at, '\n', (size_t)(end - at))) != NULL) {
                *from = (size_t)(at - text);
                at++;
                if (at < end && *at == '\n')
                        return (size_t)(at - text) + 1;
                if (at + 1 < end && at[0] == '\r' && at[1] == '\n')
                        return (size_t)(at - text) + 2;
                // The next bytes decide.
                if (end - at < 2)
                        return 0;
        }
        *from = len;
        return 0;
}

static bool is_token_byte(char c)
{
        return text_is_letter(c) || c == '-' || text_is_digit(c) ||
               (c != '\0' && strchr("!#$%&'*+.^_`|~", c) != NULL);
}

bool http_head_may_begin(const char *text, size_t len)
{
        return len > 0 && is_token_byte(text[0]);
}

static bool is_token(const char *text)
{
        const char *at = text;

        while (is_token_byte(*at))
                at++;
        return at > text && *at == '\0';
}

static bool is_blank(char c)
{
        return c == ' ' || c == '\t';
}

static bool is_value(const char *value)
{
        for (; *value != '\0'; value++) {
                if (((unsigned char)*value < ' ' && *value != '\t') || *value == 0x7f)
                        return false;
        }
        return true;
}

// Ends the line at *at with a NUL and moves on to the next one.
static char *take_line(char **at, const char *end)
{
        char *line = *at, *feed = memchr(line, '\n', (size_t)(end - line));

        *at = feed + 1;
        *feed = '\0';
        if (feed > line && feed[-1] == '\r')
                feed[-1] = '\0';
        return line;
}

// Makes the path and query of a whole URL, "http://host/path?query", the target.
static const char *origin_form(char *target)
{
        char *authority = target[0] != '/' ? strstr(target, "://") : NULL, *path;

        if (authority == NULL || authority[3] == '\0')
                return target;
        path = authority + 3 + strcspn(authority + 3, "/?");
        if (*path == '/')
                return path;
        // The host's last byte makes room for the path that is missing.
        *--path = '/';
        return path;
}

static struct http_refusal parse_line(char *line, struct http_head *out)
{
        char *target = strchr(line, ' ');
        char *version = target != NULL ? strchr(target + 1, ' ') : NULL;

        if (version == NULL)
                return BAD("malformed request line");
        *target++ = '\0';
        *version++ = '\0';
        if (!is_token(line))
                return BAD("invalid method");
        if (*target == '\0' || !is_value(target))
                return BAD("invalid URI for request");
        if (strlen(version) != 8 || memcmp(version, "HTTP/", 5) != 0 || version[6] != '.' ||
            !text_is_digit(version[5]) || !text_is_digit(version[7]))
                return BAD("malformed HTTP version");
        if (version[5] != '1')
                return (struct http_refusal){505, "505 HTTP Version Not Supported"};
        out->method = line;
        out->target = origin_form(target);
        out->is_old = version[7] == '0';
        return ACCEPTED;
}

static char *trim(char *value)
{
        size_t len;

        while (is_blank(*value))
                value++;
        len = strlen(value);
        while (len > 0 && is_blank(value[len - 1]))
                len--;
        value[len] = '\0';
        return value;
}

static char *put(char *to, const char *text)
{
        size_t size = strlen(text) + 1;

        memmove(to, text, size);
        return to + size;
}

// Brings the fields to the form "name\0value\0" at their own place, which is never longer.
static struct http_refusal parse_fields(char *at, const char *end, struct http_head *out)
{
        char *to = at;

        out->fields = at;
        while (at < end) {
                char *line = take_line(&at, end), *colon = strchr(line, ':');

                if (*line == '\0')
                        break;
                if (is_blank(*line) && to != out->fields) {
                        // The value goes on (RFC 9112, 5.2).
                        to[-1] = ' ';
                        line = trim(line);
                } else {
                        if (colon == NULL)
                                return BAD("malformed header line");
                        *colon = '\0';
                        if (!is_token(line))
                                return BAD("invalid header name");
                        to = put(to, line);
                        line = trim(colon + 1);
                }
                if (!is_value(line))
                        return BAD("invalid header value");
                to = put(to, line);
        }
        out->fields_len = (size_t)(to - out->fields);
        return ACCEPTED;
}

static bool parse_length(const char *text, uint64_t *out)
{
        *out = 0;
        if (*text == '\0')
                return false;
        for (; *text != '\0'; text++) {
                if (!text_is_digit(*text) || *out > (UINT64_MAX >> 1) / 10 - 1)
                        return false;
                *out = *out * 10 + (uint64_t)(*text - '0');
        }
        return true;
}

// Whether a list of words, separated by commas, has this one.
static bool has_word(const char *list, const char *word)
{
        const size_t wanted = strlen(word);

        while (*list != '\0') {
                size_t len;

                list += strspn(list, ", \t");
                len = strcspn(list, ", \t");
                if (len == wanted) {
                        size_t i = 0;

                        while (i < len && text_lower_byte((uint8_t)list[i]) == (uint8_t)word[i])
                                i++;
                        if (i == len)
                                return true;
                }
                list += len;
        }
        return false;
}

// The message's length and end, as its header fields tell them.
struct framing {
        unsigned hosts, lengths;
        bool keeps; // HTTP/1.0 with keep-alive
};

static struct http_refusal read_field(const char *name, const char *value, struct framing *framing,
                                      struct http_head *out)
{
        uint64_t length;

        if (text_equal_fold(name, "Host")) {
                framing->hosts++;
        } else if (text_equal_fold(name, "Content-Length")) {
                if (!parse_length(value, &length) ||
                    (framing->lengths++ > 0 && length != out->body_len))
                        return BAD("invalid Content-Length");
                out->body_len = length;
        } else if (text_equal_fold(name, "Transfer-Encoding") && out->is_old) {
                // HTTP/1.0 has no chunks, but bytes after this head may be some (RFC 9112, 6.1).
                out->closes = true;
        } else if (text_equal_fold(name, "Transfer-Encoding")) {
                if (!text_equal_fold(value, "chunked") || out->is_chunked)
                        return (struct http_refusal){501, "501 Not Implemented: unsupported "
                                                          "transfer encoding"};
                out->is_chunked = true;
        } else if (text_equal_fold(name, "Connection")) {
                out->closes = out->closes || has_word(value, "close");
                framing->keeps = framing->keeps || has_word(value, "keep-alive");
        } else if (text_equal_fold(name, "Expect")) {
                if (!text_equal_fold(value, "100-continue"))
                        return (struct http_refusal){417, "417 Expectation Failed"};
                out->expects_continue = !out->is_old;
        }
        return ACCEPTED;
}

static struct http_refusal read_fields(struct http_head *out)
{
        struct http_refusal refusal = ACCEPTED;
        struct framing framing = {0};

        for (size_t i = 0; i < out->fields_len && refusal.status == 0;) {
                const char *name = out->fields + i, *value = name + strlen(name) + 1;

                refusal = read_field(name, value, &framing, out);
                i += strlen(name) + strlen(value) + 2;
        }
        if (refusal.status != 0)
                return refusal;
        if (framing.hosts == 0 && !out->is_old)
                return BAD("missing required Host header");
        if (framing.hosts > 1)
                return BAD("too many Host headers");
        if (out->is_chunked && framing.lengths > 0) {
                // Somebody on the way may have gone by the length: RFC 9112, 6.1.
                out->body_len = 0;
                out->closes = true;
        }
        out->closes = out->closes || (out->is_old && !framing.keeps);
        return ACCEPTED;
}

struct http_refusal http_head_parse(char *text, size_t len, struct http_head *out)
{
        struct http_refusal refusal;
        char *at = text;

        *out = (struct http_head){0};
        if (memchr(text, '\0', len) != NULL)
                return BAD("a null character");
        refusal = parse_line(take_line(&at, text + len), out);
        if (refusal.status == 0)
                refusal = parse_fields(at, text + len, out);
        return refusal.status == 0 ? read_fields(out) : refusal;
}

const char *http_head_field(const char *fields, size_t fields_len, const char *name)
{
        for (size_t i = 0; i < fields_len;) {
                const char *key = fields + i, *value = key + strlen(key) + 1;

                if (text_equal_fold(key, name))
                        return value;
                i += strlen(key) + strlen(value) + 2;
        }
        return NULL;
}
