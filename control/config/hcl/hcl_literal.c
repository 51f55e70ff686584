#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/text/strconv.h"
#include "control/config/hcl/hcl_internal.h"

// Go's escapes but for that of NUL. Those of single bytes have to add up to UTF-8.
static size_t read_escape(const char *from, const char *end, char **out)
{
        size_t len, used = go_unescape(from, (size_t)(end - from), *out, &len);

        if (used == 0 || **out == '\0')
                return 0;
        *out += len;
        return used;
}

// Copies ${ } as it is. returns the end of the interpolation.
static const char *copy_interpolation(const char *from, const char *end, char **out)
{
        unsigned braces = 0;

        while (from < end) {
                char c = *from++;

                *(*out)++ = c;
                if (c == '{')
                        braces++;
                if (c == '}' && --braces == 0)
                        break;
        }
        return from;
}

static json_t *string_value(const struct hcl_token *token, struct hcl_error *error)
{
        const char *from = token->text + 1, *end = token->text + token->length - 1;
        // Decoding never makes a text longer.
        char *text = malloc(token->length), *out = text;
        json_t *value = NULL;

        if (text == NULL) {
                hcl_fail(error, token->line, token->column, "out of memory");
                return NULL;
        }
        while (from < end) {
                if (from + 1 < end && from[0] == '$' && from[1] == '{') {
                        from = copy_interpolation(from, end, &out);
                } else if (*from != '\\') {
                        *out++ = *from++;
                } else {
                        size_t escape = read_escape(++from, end, &out);

                        if (escape == 0) {
                                hcl_fail(error, token->line, token->column, "illegal char escape");
                                goto free_text;
                        }
                        from += escape;
                }
        }
        value = json_stringn(text, (size_t)(out - text));
        if (value == NULL)
                hcl_fail(error, token->line, token->column, "illegal char escape");
free_text:
        free(text);
        return value;
}

// Whether every line begins with the indentation of the closing anchor.
static bool is_indented(const char *text, const char *end, const char *blanks, size_t count)
{
        while (text < end) {
                const char *line_end = memchr(text, '\n', (size_t)(end - text));

                if ((size_t)(end - text) < count || memcmp(text, blanks, count) != 0)
                        return false;
                if (line_end == NULL)
                        break;
                text = line_end + 1;
        }
        return true;
}

static json_t *heredoc_value(const struct hcl_token *token, struct hcl_error *error)
{
        const char *start = memchr(token->text, '\n', token->length), *end = NULL;
        bool indented = token->text[2] == '-';
        size_t blanks = 0;
        char *text = malloc(token->length + 1), *out = text;
        json_t *value;

        if (text == NULL || start == NULL) {
                free(text);
                hcl_fail(error, token->line, token->column, "out of memory");
                return NULL;
        }
        start++;
        for (end = token->text + token->length; end > start && end[-1] != '\n';)
                end--;
        while (end + blanks < token->text + token->length &&
               (end[blanks] == ' ' || end[blanks] == '\t'))
                blanks++;
        if (!indented || !is_indented(start, end, end, blanks))
                blanks = 0;
        while (start < end) {
                const char *line_end = memchr(start, '\n', (size_t)(end - start));
                size_t length = (size_t)(line_end + 1 - start) - blanks;

                memcpy(out, start + blanks, length);
                out += length;
                start = line_end + 1;
        }
        value = json_stringn(text, (size_t)(out - text));
        free(text);
        if (value == NULL)
                hcl_fail(error, token->line, token->column, "out of memory");
        return value;
}

static json_t *number_value(const struct hcl_token *token, struct hcl_error *error)
{
        char text[64], *end;
        json_t *value = NULL;

        if (token->length >= sizeof(text)) {
                hcl_fail(error, token->line, token->column, "number is too long");
                return NULL;
        }
        memcpy(text, token->text, token->length);
        text[token->length] = '\0';
        errno = 0;
        if (token->kind == HCL_FLOAT)
                value = json_real(strtod(text, &end));
        else
                value = json_integer(strtoll(text, &end, 0));
        if (errno == ERANGE || value == NULL) {
                json_decref(value);
                error->discreet = "number is out of range";
                hcl_fail(error, token->line, token->column, "number is out of range: %s", text);
                return NULL;
        }
        return value;
}

json_t *hcl_literal_value(const struct hcl_token *token, struct hcl_error *error)
{
        switch (token->kind) {
        case HCL_BOOL:
                return json_boolean(token->text[0] == 't');
        case HCL_STRING:
                return string_value(token, error);
        case HCL_HEREDOC:
                return heredoc_value(token, error);
        default:
                return number_value(token, error);
        }
}
