#include "control/base/text/uri.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "lictor/hex.h"

// Decodes percent escapes in place. %00 is refused: texts end there.
static bool unescape(char *text, bool plus_is_space)
{
        char *to = text;

        for (const char *from = text; *from != '\0'; from++) {
                char c = *from;

                if (c == '%') {
                        int high = hex_digit_value(from[1]);
                        int low = high < 0 ? -1 : hex_digit_value(from[2]);

                        if (low < 0 || high + low == 0)
                                return false;
                        c = (char)(high * 16 + low);
                        from += 2;
                } else if (c == '+' && plus_is_space) {
                        c = ' ';
                }
                *to++ = c;
        }
        *to = '\0';
        return true;
}

const char *uri_unescape(char *text)
{
        for (const char *at = strchr(text, '%'); at != NULL; at = strchr(at + 1, '%')) {
                int high = hex_digit_value(at[1]);
                int low = high < 0 ? -1 : hex_digit_value(at[2]);

                if (low < 0 || high + low == 0)
                        return at;
        }
        (void)unescape(text, false);
        return NULL;
}

// As Go's unicode.IsPrint() up to U+00FF: no control characters, no-break space or soft hyphen.
static bool is_printable(const char *text)
{
        for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++) {
                if (*c < 0x20 || *c == 0x7f)
                        return false;
                if (c[0] == 0xc2 && ((c[1] >= 0x80 && c[1] <= 0xa0) || c[1] == 0xad))
                        return false;
        }
        return true;
}

static bool is_clean(const char *path)
{
        for (const char *slash = strchr(path, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
                size_t len = strcspn(slash + 1, "/");

                if (len == 0 && slash[1] == '/')
                        return false;
                if (len == 1 && slash[1] == '.')
                        return false;
                if (len == 2 && slash[1] == '.' && slash[2] == '.')
                        return false;
        }
        return true;
}

static size_t count_params(const char *target)
{
        size_t count = 0;

        target = strchr(target, '?');
        while (target != NULL) {
                count++;
                target = strchr(target + 1, '&');
        }
        return count;
}

// A secret with a NUL is an unknown one. It stays so with 0xff in its place, which no text holds.
static void spoil_nuls(char *escaped)
{
        while ((escaped = strstr(escaped, "%00")) != NULL)
                escaped[1] = escaped[2] = 'f';
}

static void parse_query(char *query, struct uri *out)
{
        while (query != NULL && *query != '\0') {
                char *next = strchr(query, '&');
                char *value;

                if (next != NULL)
                        *next++ = '\0';
                // Like Go: some programs take a semicolon for a separator, so neither reading is
                // safe.
                if (strchr(query, ';') != NULL)
                        out->query_is_broken = true;
                value = strchr(query, '=');
                if (value != NULL)
                        *value++ = '\0';
                if (value != NULL && strcmp(query, "token") == 0)
                        spoil_nuls(value);
                if (!unescape(query, true) || (value != NULL && !unescape(value, true))) {
                        out->query_is_broken = true;
                } else if (*query != '\0' || value != NULL) {
                        out->params[out->param_count].key = query;
                        out->params[out->param_count].value = value != NULL ? value : "";
                        out->param_count++;
                }
                query = next;
        }
}

enum uri_verdict uri_parse(const char *target, struct uri *out)
{
        size_t len = strlen(target), param_max = count_params(target);
        char *query;

        if (param_max > URI_PARAM_MAX)
                return URI_TOO_MANY_PARAMS;
        out->param_count = 0;
        out->query_is_broken = false;
        out->storage = malloc(param_max * sizeof(out->params[0]) + len + 1);
        if (out->storage == NULL)
                return URI_NO_MEMORY;
        out->params = out->storage;
        out->path = (char *)(out->params + param_max);
        memcpy(out->path, target, len + 1);
        query = strchr(out->path, '?');
        if (query != NULL)
                *query++ = '\0';
        if (out->path[0] != '/' || !unescape(out->path, false)) {
                uri_fini(out);
                return URI_BAD_ESCAPE;
        }
        out->path_is_clean = is_clean(out->path);
        out->path_is_printable = is_printable(out->path);
        parse_query(query, out);
        return URI_OK;
}

void uri_fini(struct uri *uri)
{
        free(uri->storage);
        uri->storage = NULL;
        uri->path = NULL;
        uri->param_count = 0;
}

const char *uri_param(const struct uri *uri, const char *key)
{
        for (size_t i = 0; i < uri->param_count; i++) {
                // Handlers ask for dozens of keys that are not there.
                if (*uri->params[i].key == *key && strcmp(uri->params[i].key, key) == 0)
                        return uri->params[i].value;
        }
        return NULL;
}

char *uri_clean_path(const char *path)
{
        char *clean = malloc(strlen(path) + 2);
        size_t len = 0;

        if (clean == NULL)
                return NULL;
        while (*path != '\0') {
                size_t element = strcspn(path, "/");

                if (element == 2 && path[0] == '.' && path[1] == '.') {
                        while (len > 0 && clean[--len] != '/')
                                ;
                } else if (element > 0 && !(element == 1 && path[0] == '.')) {
                        clean[len++] = '/';
                        memcpy(clean + len, path, element);
                        len += element;
                }
                path += element;
                if (path[0] == '/' && path[1] == '\0')
                        clean[len++] = '/';
                if (*path == '/')
                        path++;
        }
        if (len == 0)
                clean[len++] = '/';
        clean[len] = '\0';
        return clean;
}

char *uri_put_escaped(char *to, const char *text, const char *plain)
{
        static const char digits[] = "0123456789ABCDEF";

        for (; *text != '\0'; text++) {
                uint8_t c = (uint8_t)*text;

                if (text_is_digit(*text) || text_is_letter(*text) || strchr(plain, c) != NULL) {
                        *to++ = c == ' ' ? '+' : *text;
                } else {
                        *to++ = '%';
                        *to++ = digits[c >> 4];
                        *to++ = digits[c & 0xf];
                }
        }
        return to;
}

char *uri_escape(const char *text, const char *plain)
{
        char *escaped = malloc(3 * strlen(text) + 1);

        if (escaped != NULL)
                *uri_put_escaped(escaped, text, plain) = '\0';
        return escaped;
}

struct hiding {
        const char *from;
        char *to;
        size_t room;
};

static void put_cut(struct hiding *h, const char *text, size_t len)
{
        if (len > h->room)
                len = h->room;
        memcpy(h->to, text, len);
        h->to += len;
        h->room -= len;
}

static void hide_between(struct hiding *h, const char *begin, const char *end)
{
        put_cut(h, h->from, (size_t)(begin - h->from));
        put_cut(h, "***", 3);
        h->from = end;
}

// returns  the '@' behind user and password, or NULL.
static const char *find_user_end(const char *authority, const char *url_end)
{
        const char *end = authority + strcspn(authority, "/?#\" \t\r\n"), *found = NULL;
        const char *colon = memchr(authority, ':', (size_t)(end - authority));
        // What is no port may be a password with a slash that should have been escaped.
        const bool goes_on =
            colon != NULL && *authority != '[' &&
            (colon + 1 == end || colon + 1 + strspn(colon + 1, "0123456789") < end);

        for (const char *at = authority; at < (goes_on && found == NULL ? url_end : end); at++)
                if (*at == '@')
                        found = at;
        return found;
}

char *uri_hide(const char *text, enum uri_secrets secrets, char *out, size_t size)
{
        struct hiding h = {text, out, size - 1};

        while ((text = strstr(text, "://")) != NULL) {
                const char *begin = text + 3, *end = begin + strcspn(begin, "\" \t\r\n");
                const char *user_end = find_user_end(begin, end);
                const char *host = user_end != NULL ? user_end : begin;
                const char *colon = memchr(begin, ':', (size_t)(host - begin));
                const char *query = memchr(host, '?', (size_t)(end - host));

                if (secrets == URI_PASSWORD && colon != NULL)
                        hide_between(&h, colon + 1, host);
                if (secrets == URI_USER_AND_QUERY && user_end != NULL)
                        hide_between(&h, begin, host);
                if (secrets == URI_USER_AND_QUERY && query != NULL)
                        hide_between(&h, query + 1, end[-1] == ':' ? end - 1 : end);
                text = end;
        }
        put_cut(&h, h.from, strlen(h.from));
        *h.to = '\0';
        return out;
}
