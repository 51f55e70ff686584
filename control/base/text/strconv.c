#include "control/base/text/strconv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/text/utf8.h"
#include "lictor/hex.h"

bool go_parse_bool(const char *text, bool *out)
{
        static const char *const words[] = {"0", "f", "F", "false", "False", "FALSE",
                                            "1", "t", "T", "true",  "True",  "TRUE"};

        for (size_t i = 0; i < 12; i++) {
                if (strcmp(text, words[i]) == 0) {
                        *out = i >= 6;
                        return true;
                }
        }
        return false;
}

// Judges a number that strtoll() or strtoull() has read up to @end. @digits  after its sign.
static const char *number_fault(const char *digits, const char *end)
{
        if (!text_is_digit(*digits))
                return "invalid syntax";
        if (errno != 0)
                return "value out of range";
        return *end != '\0' ? "invalid syntax" : NULL;
}

const char *go_parse_uint(const char *text, uint64_t *out)
{
        char *end;

        errno = 0;
        *out = strtoull(text, &end, 10);
        return number_fault(text, end);
}

const char *go_parse_int(const char *text, int64_t *out)
{
        char *end;

        errno = 0;
        *out = strtoll(text, &end, 10);
        return number_fault(text + (*text == '-' || *text == '+'), end);
}

// Reads exactly @count digits. returns  @count, or 0 when there are fewer.
static size_t read_digits(const char *text, size_t len, size_t count, int base, uint32_t *out)
{
        *out = 0;
        if (count > len)
                return 0;
        for (size_t i = 0; i < count; i++) {
                int digit = hex_digit_value(text[i]);

                if (digit < 0 || digit >= base)
                        return 0;
                *out = *out * (uint32_t)base + (uint32_t)digit;
        }
        return count;
}

size_t go_unescape(const char *text, size_t len, char out[4], size_t *out_len)
{
        static const char names[] = "abfnrtv\\\"", values[] = "\a\b\f\n\r\t\v\\\"";
        const char *name = len > 0 && text[0] != '\0' ? strchr(names, text[0]) : NULL;
        uint32_t value;
        size_t used;

        *out_len = 1;
        if (len == 0)
                return 0;
        if (name != NULL) {
                out[0] = values[name - names];
                return 1;
        }
        if (text[0] >= '0' && text[0] <= '7') {
                used = read_digits(text, len, 3, 8, &value);
                out[0] = (char)value;
                return value > 255 ? 0 : used;
        }
        if (text[0] != 'x' && text[0] != 'u' && text[0] != 'U')
                return 0;
        used = read_digits(text + 1, len - 1,
                           text[0] == 'x'   ? 2
                           : text[0] == 'u' ? 4
                                            : 8,
                           16, &value);
        if (used == 0)
                return 0;
        if (text[0] == 'x') {
                out[0] = (char)value;
                return 3;
        }
        if (value > 0x10ffff || (value >= 0xd800 && value < 0xe000))
                return 0;
        *out_len = utf8_write(value, out);
        return used + 1;
}

bool go_unquote(const char *text, size_t len, char *out, size_t *out_len)
{
        size_t used = 0;

        if (len < 2 || text[0] != text[len - 1] || (text[0] != '"' && text[0] != '`'))
                return false;
        for (size_t i = 1; i + 1 < len; i++) {
                char bytes[4] = {text[i]};
                size_t count = 1;

                if (text[i] == text[0] || (text[0] == '"' && text[i] == '\n'))
                        return false;
                if (text[0] == '"' && text[i] == '\\') {
                        size_t escape = go_unescape(text + i + 1, len - i - 2, bytes, &count);

                        if (escape == 0)
                                return false;
                        i += escape;
                } else if (text[0] == '`' && text[i] == '\r') {
                        count = 0;
                }
                if (out != NULL)
                        memcpy(out + used, bytes, count);
                used += count;
        }
        if (out != NULL)
                out[used] = '\0';
        if (out_len != NULL)
                *out_len = used;
        return true;
}

char *go_put_uint(char *to, uint64_t value)
{
        char *end = to + 1;

        for (uint64_t rest = value; rest >= 10; rest /= 10)
                end++;
        for (char *at = end; at > to; value /= 10)
                *--at = (char)('0' + value % 10);
        return end;
}

const char *go_quote(const char *text, char *out, size_t size)
{
        static const char escaped[] = "\"\\\a\b\f\n\r\t\v", letters[] = "\"\\abfnrtv";
        size_t len = 0;

        out[len++] = '"';
        for (; *text != '\0' && len + sizeof("\\x00\"") <= size; text++) {
                const char *found = strchr(escaped, *text);
                const unsigned char byte = (unsigned char)*text;

                if (found != NULL) {
                        out[len++] = '\\';
                        out[len++] = letters[found - escaped];
                } else if (byte < ' ' || byte == 0x7f) {
                        len += (size_t)snprintf(out + len, size - len, "\\x%02x", byte);
                } else {
                        out[len++] = *text;
                }
        }
        memcpy(out + len, "\"", 2);
        return out;
}
