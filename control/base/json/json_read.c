#include "control/base/json/json_read.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_locate.h"
#include "control/base/text/encoding.h"
#include "control/base/text/utf8.h"
#include "lictor/hex.h"

#define REPLACEMENT     0xfffd
#define REPLACEMENT_LEN 3
#define QUOTED_MAX      16
#define NUMBER_SHOWN    20 // a longer number is not quoted in an error

// A uint64 beyond 63 bits is a string of a NUL and its 8 bytes, which no text can be parsed into.
#define UINT64_STRING_LEN (1 + sizeof(uint64_t))
// Of a transaction's [{"KV": {"Flags": 1}}]. Deeper keys are the user's, as in Meta.
#define UINT64_DEPTH_MAX 3

struct reader {
        const char *at, *end;
        size_t flags;
        json_error_t *error; // or NULL
};

// A string without its escapes; not NUL-terminated.
struct string {
        const char *bytes; // in the text, or @owned
        size_t length;
        char *owned;
};

// --- Errors. These functions return NULL for their callers to return.

__attribute__((format(printf, 3, 4))) static void *fail(struct reader *r, enum json_error_code code,
                                                        const char *format, ...)
{
        va_list args;

        if (r->error == NULL)
                return NULL;
        va_start(args, format);
        vsnprintf(r->error->text, JSON_ERROR_TEXT_LENGTH - 1, format, args);
        va_end(args);
        // This is where json_error_code() looks.
        r->error->text[JSON_ERROR_TEXT_LENGTH - 1] = (char)code;
        return NULL;
}

static void *fail_memory(struct reader *r)
{
        return fail(r, json_error_out_of_memory, "out of memory");
}

// Go prints a byte as the code point of its value.
static void quote(char c, char out[QUOTED_MAX])
{
        static const char names[] = "abfnrtv\\'", values[] = "\a\b\f\n\r\t\v\\'";
        const char *name = c != '\0' ? strchr(values, c) : NULL;
        unsigned code = (unsigned char)c;

        if (name != NULL)
                snprintf(out, QUOTED_MAX, "\\%c", names[name - values]);
        else if (code < 0x20 || code == 0x7f)
                snprintf(out, QUOTED_MAX, "\\x%02x", code);
        else if (code > 0x7f && (code <= 0xa0 || code == 0xad))
                snprintf(out, QUOTED_MAX, "\\u%04x", code);
        else
                out[utf8_write(code, out)] = '\0';
}

// Refuses the next character. @place  as Go's decoder names it.
static void *fail_at(struct reader *r, const char *place)
{
        char quoted[QUOTED_MAX];

        if (r->at == r->end)
                return fail(r, json_error_premature_end_of_input, "unexpected EOF");
        quote(*r->at, quoted);
        return fail(r, json_error_invalid_syntax, "invalid character '%s' %s", quoted, place);
}

static inline json_t *allocated(struct reader *r, json_t *value)
{
        return value != NULL ? value : fail_memory(r);
}

// --- Characters.

// The next character; NUL at the end, which is valid nowhere.
static inline char peek(const struct reader *r)
{
        return r->at < r->end ? *r->at : '\0';
}

static inline bool take(struct reader *r, char c)
{
        if (peek(r) != c)
                return false;
        r->at++;
        return true;
}

static inline void skip_space(struct reader *r)
{
        while (text_is_space(peek(r)))
                r->at++;
}

static inline bool take_token(struct reader *r, char c)
{
        skip_space(r);
        return take(r, c);
}

// --- Strings.

// Reads the four digits of \uXXXX. returns  their value; -1 at a character that is no digit.
static int32_t read_code_unit(struct reader *r)
{
        int32_t unit = 0;

        for (int i = 0; i < 4; i++, r->at++) {
                int digit = hex_digit_value(peek(r));

                if (digit < 0)
                        return -1;
                unit = unit * 16 + digit;
        }
        return unit;
}

// Joins a high surrogate with the low one that follows. returns  @high when none does.
static int32_t join_surrogates(struct reader *r, int32_t high)
{
        struct reader ahead = *r;
        int32_t low = take(&ahead, '\\') && take(&ahead, 'u') ? read_code_unit(&ahead) : -1;

        if (low < 0xdc00 || low >= 0xe000)
                return high;
        r->at = ahead.at;
        return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

// Like the next two, this writes one character at @to. returns  the position behind it, or NULL.
static char *put_replacement(struct reader *r, char *to)
{
        if (r->flags & JSON_READ_STRICT)
                return fail(r, json_error_invalid_utf8, "invalid UTF-8 or NUL in string literal");
        return to + utf8_write(REPLACEMENT, to);
}

static char *read_escape(struct reader *r, bool allows_nul, char *to)
{
        static const char names[] = "bfnrt\\/\"", values[] = "\b\f\n\r\t\\/\"";
        const char *name = memchr(names, peek(r), sizeof(names) - 1);
        int32_t code;

        if (name != NULL) {
                r->at++;
                *to = values[name - names];
                return to + 1;
        }
        if (!take(r, 'u'))
                return fail_at(r, "in string escape code");
        code = read_code_unit(r);
        if (code < 0)
                return fail_at(r, "in \\u hexadecimal character escape");
        if (code >= 0xd800 && code < 0xdc00)
                code = join_surrogates(r, code);
        if ((code >= 0xd800 && code < 0xe000) || (code == 0 && !allows_nul))
                return put_replacement(r, to);
        return to + utf8_write((uint32_t)code, to);
}

static char *read_character(struct reader *r, bool allows_nul, char *to)
{
        size_t length;

        if ((unsigned char)peek(r) < ' ')
                return fail_at(r, "in string literal");
        if (take(r, '\\'))
                return read_escape(r, allows_nul, to);
        length = utf8_sequence((const unsigned char *)r->at, (size_t)(r->end - r->at));
        if (length == 0) {
                r->at++;
                return put_replacement(r, to);
        }
        while (length-- > 0)
                *to++ = *r->at++;
        return to;
}

static bool copy_string(struct reader *r, bool allows_nul, struct string *out)
{
        const size_t left = (size_t)(r->end - r->at);
        size_t length = 0;
        char *copy, *to;

        while (length < left && r->at[length] != '"')
                length += r->at[length] == '\\' ? 2 : 1;
        to = copy = malloc(length * REPLACEMENT_LEN + 1);
        if (copy == NULL)
                fail_memory(r);
        while (to != NULL && !take(r, '"'))
                to = read_character(r, allows_nul, to);
        if (to == NULL) {
                free(copy);
                return false;
        }
        *out = (struct string){copy, (size_t)(to - copy), copy};
        return true;
}

// Reads a string from behind its opening quote. Most are ASCII without escapes and need no copy.
static inline bool read_string(struct reader *r, bool allows_nul, struct string *out)
{
        for (const char *at = r->at; at < r->end && (signed char)*at >= ' ' && *at != '\\'; at++) {
                if (*at == '"') {
                        *out = (struct string){r->at, (size_t)(at - r->at), NULL};
                        r->at = at + 1;
                        return true;
                }
        }
        return copy_string(r, allows_nul, out);
}

static inline void string_fini(struct string *s)
{
        // Saves a call for each key and each string.
        if (s->owned != NULL)
                free(s->owned);
}

// --- Numbers and literals.

static bool take_digits(struct reader *r)
{
        const char *first = r->at;

        while (text_is_digit(peek(r)))
                r->at++;
        return r->at > first;
}

// Reads the fraction and the exponent, if any, of the number that begins at @first.
static json_t *read_real(struct reader *r, const char *first)
{
        size_t length;
        double value;
        char *copy;

        if (take(r, '.') && !take_digits(r))
                return fail_at(r, "after decimal point in numeric literal");
        if (take(r, 'e') || take(r, 'E')) {
                if (!take(r, '+'))
                        take(r, '-');
                if (!take_digits(r))
                        return fail_at(r, "in exponent of numeric literal");
        }
        length = (size_t)(r->at - first);
        copy = calloc(length + 1, 1);
        if (copy == NULL)
                return fail_memory(r);
        value = strtod(memcpy(copy, first, length), NULL);
        free(copy);
        if (isfinite(value))
                return allocated(r, json_real(value));
        if (length > NUMBER_SHOWN)
                return fail(r, json_error_numeric_overflow, "real number overflow");
        return fail(r, json_error_numeric_overflow, "real number overflow near '%.*s'", (int)length,
                    first);
}

static bool is_named(const struct string *key, const char *lower_name)
{
        size_t i = 0;

        while (i < key->length && text_lower_byte((uint8_t)key->bytes[i]) == lower_name[i])
                i++;
        return i == key->length && lower_name[i] == '\0';
}

static json_t *read_number(struct reader *r, const struct string *key)
{
        const char *first = r->at;
        const bool is_negative = take(r, '-');
        char wide[UINT64_STRING_LEN] = "";
        uint64_t magnitude = 0;
        bool is_real = false;

        if (!text_is_digit(peek(r)))
                return fail_at(r, is_negative ? "in numeric literal"
                                              : "looking for beginning of value");
        // A leading zero is the whole integer part.
        for (bool is_zero = take(r, '0'); !is_zero && text_is_digit(peek(r)); r->at++)
                is_real = is_real || __builtin_mul_overflow(magnitude, 10, &magnitude) ||
                          __builtin_add_overflow(magnitude, *r->at - '0', &magnitude);
        if (is_real || peek(r) == '.' || peek(r) == 'e' || peek(r) == 'E')
                return read_real(r, first);
        if (magnitude <= (uint64_t)INT64_MAX + is_negative)
                return allocated(r,
                                 json_integer((json_int_t)(is_negative ? -magnitude : magnitude)));
        if (is_negative || !(r->flags & JSON_READ_UINT64) || key == NULL ||
            !(is_named(key, "flags") || is_named(key, "index")))
                return read_real(r, first);
        memcpy(wide + 1, &magnitude, sizeof(magnitude));
        return allocated(r, json_stringn_nocheck(wide, sizeof(wide)));
}

bool json_uint64_get(const json_t *value, uint64_t *out)
{
        *out = 0;
        if (json_string_length(value) == UINT64_STRING_LEN && *json_string_value(value) == '\0')
                memcpy(out, json_string_value(value) + 1, sizeof(*out));
        else if (json_is_integer(value) && json_integer_value(value) >= 0)
                *out = (uint64_t)json_integer_value(value);
        else
                return false;
        return true;
}

static json_t *fail_in_literal(struct reader *r, const char *literal, char expected)
{
        char place[40];

        snprintf(place, sizeof(place), "in literal %s (expecting '%c')", literal, expected);
        return fail_at(r, place);
}

// @value  one of jansson's singletons, which are not counted.
static json_t *read_literal(struct reader *r, const char *literal, json_t *value)
{
        for (const char *c = literal; *c != '\0'; c++) {
                if (!take(r, *c))
                        return fail_in_literal(r, literal, *c);
        }
        return value;
}

// --- Values. @depth counts the containers around one.

static json_t *read_value(struct reader *r, const struct string *key, unsigned depth);

// Like read_element(), this returns the container, or NULL on failure.
static json_t *read_member(struct reader *r, json_t *object, unsigned depth)
{
        struct string key;
        json_t *value;

        if (!take_token(r, '"'))
                return fail_at(r, "looking for beginning of object key string");
        if (!read_string(r, false, &key))
                return NULL;
        if ((r->flags & JSON_REJECT_DUPLICATES) &&
            json_object_getn(object, key.bytes, key.length) != NULL)
                value = fail(r, json_error_duplicate_key, "duplicate object key");
        else if (!take_token(r, ':'))
                value = fail_at(r, "after object key");
        else
                value = read_value(r, depth <= UINT64_DEPTH_MAX ? &key : NULL, depth);
        if (value != NULL && json_object_setn_new_nocheck(object, key.bytes, key.length, value) < 0)
                value = fail_memory(r);
        string_fini(&key);
        return value != NULL ? object : NULL;
}

static json_t *read_element(struct reader *r, json_t *array, unsigned depth)
{
        json_t *value = read_value(r, NULL, depth);

        if (value == NULL)
                return NULL;
        return json_array_append_new(array, value) == 0 ? array : fail_memory(r);
}

static json_t *read_container(struct reader *r, unsigned depth)
{
        const bool is_object = *r->at++ == '{';
        const char closer = is_object ? '}' : ']';
        json_t *container = allocated(r, is_object ? json_object() : json_array());

        if (container == NULL || take_token(r, closer))
                return container;
        while ((is_object ? read_member(r, container, depth + 1)
                          : read_element(r, container, depth + 1)) != NULL) {
                if (take_token(r, ','))
                        continue;
                if (take(r, closer))
                        return container;
                fail_at(r, is_object ? "after object key:value pair" : "after array element");
                break;
        }
        json_decref(container);
        return NULL;
}

// @key  of the member whose value this is, if that may be a uint64; or NULL.
static json_t *read_value(struct reader *r, const struct string *key, unsigned depth)
{
        struct string s;
        json_t *value;

        skip_space(r);
        if (depth == JSON_READ_DEPTH_MAX)
                return fail_at(r, "exceeded max depth");
        switch (peek(r)) {
        case '"':
                r->at++;
                if (!read_string(r, (r->flags & JSON_ALLOW_NUL) != 0, &s))
                        return NULL;
                value = json_stringn_nocheck(s.bytes, s.length);
                string_fini(&s);
                return allocated(r, value);
        case '{':
        case '[':
                return read_container(r, depth);
        case 't':
                return read_literal(r, "true", json_true());
        case 'f':
                return read_literal(r, "false", json_false());
        case 'n':
                return read_literal(r, "null", json_null());
        default:
                return read_number(r, key);
        }
}

static json_t *read_document(struct reader *r)
{
        json_t *value;

        skip_space(r);
        if (r->at == r->end)
                return fail(r, json_error_premature_end_of_input, "EOF");
        if (!(r->flags & JSON_DECODE_ANY) && peek(r) != '{' && peek(r) != '[')
                return fail_at(r, "looking for beginning of object or array");
        value = read_value(r, NULL, 0);
        if (value == NULL || (r->flags & JSON_DISABLE_EOF_CHECK))
                return value;
        skip_space(r);
        if (r->at == r->end)
                return value;
        json_decref(value);
        return fail(r, json_error_end_of_input_expected, "invalid data after top-level value");
}

json_t *json_read(const char *text, size_t length, size_t flags, json_error_t *error)
{
        struct encoded_text decoded = {.bytes = length > 0 ? text : "", .length = length};
        struct reader r = {.flags = flags, .error = error};
        json_t *value;

        if (error != NULL)
                error->line = error->column = error->position = 0;
        if (!(flags & JSON_READ_STRICT) && encoding_open(decoded.bytes, length, &decoded) < 0)
                return fail_memory(&r);
        r.at = decoded.bytes;
        r.end = r.at + decoded.length;
        value = read_document(&r);
        if (value == NULL && error != NULL && (flags & JSON_READ_LOCATE))
                json_locate(&decoded, flags, error);
        free(decoded.owned);
        return value;
}

json_t *json_read_text(const char *text)
{
        return json_read(text, text != NULL ? strlen(text) : 0, 0, NULL);
}
