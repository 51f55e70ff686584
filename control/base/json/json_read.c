#include "control/base/json/json_read.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/text/encoding.h"
#include "control/base/text/utf8.h"

#define REPLACEMENT     "\xef\xbf\xbd"
#define REPLACEMENT_LEN 3
#define ESCAPE_LEN      6 // of \uXXXX

// The code of an escape \uXXXX, or -1 when there is none.
static int escaped_unit(const char *text, size_t length)
{
        int code = 0;

        if (length < ESCAPE_LEN || text[0] != '\\' || text[1] != 'u')
                return -1;
        for (size_t i = 2; i < ESCAPE_LEN; i++) {
                int digit = text_hex_value(text[i]);

                if (digit < 0)
                        return -1;
                code = code * 16 + digit;
        }
        return code;
}

// Length of the character or escape a text begins with. @is_sound  whether jansson takes it.
static size_t character_length(const char *text, size_t length, bool *is_sound)
{
        int code, next;
        size_t sequence;

        *is_sound = true;
        if (text[0] != '\\') {
                sequence = utf8_sequence((const unsigned char *)text, length);
                *is_sound = sequence > 0;
                return sequence > 0 ? sequence : 1;
        }
        code = escaped_unit(text, length);
        if (code < 0)
                return length > 1 && (unsigned char)text[1] < 0x80 ? 2 : 1;
        if (code >= 0xd800 && code < 0xdc00) {
                next = escaped_unit(text + ESCAPE_LEN, length - ESCAPE_LEN);
                if (next >= 0xdc00 && next < 0xe000)
                        return 2 * (size_t)ESCAPE_LEN;
        }
        *is_sound = code != 0 && (code < 0xd800 || code >= 0xe000);
        return ESCAPE_LEN;
}

// How many bytes jansson takes as they are.
static size_t sound_length(const char *text, size_t length)
{
        bool is_sound = true;
        size_t i = 0;

        while (i < length) {
                size_t step = 1;

                if ((unsigned char)text[i] >= 0x80 || text[i] == '\\')
                        step = character_length(text + i, length - i, &is_sound);
                if (!is_sound)
                        break;
                i += step;
        }
        return i;
}

static size_t copy_sound(const char *text, size_t length, char *out)
{
        size_t used = 0;

        for (size_t i = 0; i < length;) {
                bool is_sound;
                size_t step = character_length(text + i, length - i, &is_sound);

                memcpy(out + used, is_sound ? text + i : REPLACEMENT,
                       is_sound ? step : REPLACEMENT_LEN);
                used += is_sound ? step : REPLACEMENT_LEN;
                i += step;
        }
        return used;
}

static json_t *read_utf8(const char *text, size_t length, size_t flags, json_error_t *error)
{
        json_t *value;
        char *copy;

        if (sound_length(text, length) == length)
                return json_loadb(text, length, flags, error);
        copy = malloc(length * REPLACEMENT_LEN);
        if (copy == NULL)
                return NULL;
        value = json_loadb(copy, copy_sound(text, length, copy), flags, error);
        free(copy);
        return value;
}

json_t *json_read(const char *text, size_t length, size_t flags, json_error_t *error)
{
        struct encoded_text decoded;
        json_t *value;

        if (error != NULL)
                *error = (json_error_t){.text = "out of memory"};
        if (encoding_open(text, length, &decoded) < 0)
                return NULL;
        value = read_utf8(decoded.bytes, decoded.length, flags, error);
        free(decoded.owned);
        return value;
}
