#include "control/base/json/go_text.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

// Copies the JSON string at *text without quotes and escapes, and moves *text to its end.
// returns  the end of the copy.
static char *put_string(char *to, const char **text)
{
        const char *at = *text + 1;

        for (; *at != '"'; at++) {
                static const char escapes[] = "bfnrt", bytes[] = "\b\f\n\r\t";
                const char *found;

                if (*at != '\\') {
                        *to++ = *at;
                } else if (*++at == 'u') {
                        // jansson escapes only control characters so.
                        *to++ = (char)strtol((const char[]){at[3], at[4], '\0'}, NULL, 16);
                        at += 4;
                } else {
                        found = strchr(escapes, *at);
                        *to++ = found != NULL ? bytes[found - escapes] : *at;
                }
        }
        *text = at;
        return to;
}

static char *put(char *to, const char *text)
{
        while (*text != '\0')
                *to++ = *text++;
        return to;
}

char *go_text(const json_t *value, bool hcl)
{
        char *json = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
        // No character grows by more than '{' does.
        char *text = json != NULL ? calloc(strlen(json) + 1, sizeof("[map[")) : NULL, *to = text;
        // A bit per open object: it is printed as a list of one. Enough for 64 levels.
        uint64_t wrapped = 0;

        for (const char *at = json; text != NULL && *at != '\0'; at++) {
                bool alone = hcl && *at == '{' && (at == json || at[-1] == ':');

                switch (*at) {
                case '{':
                        wrapped = wrapped << 1 | alone;
                        to = put(to, alone ? "[map[" : "map[");
                        break;
                case '}':
                        to = put(to, (wrapped & 1) != 0 ? "]]" : "]");
                        wrapped >>= 1;
                        break;
                case ',':
                        *to++ = ' ';
                        break;
                case '"':
                        to = put_string(to, &at);
                        break;
                case 'n':
                        to = put(to, "<nil>");
                        at += 3;
                        break;
                default:
                        *to++ = *at;
                }
        }
        free(json);
        return text;
}

const char *go_value_type(const json_t *value)
{
        switch (json_typeof(value)) {
        case JSON_OBJECT:
                return "map[string]interface {}";
        case JSON_ARRAY:
                return "[]interface {}";
        case JSON_STRING:
                return "string";
        case JSON_TRUE:
        case JSON_FALSE:
                return "bool";
        default:
                return "float64";
        }
}

const char *go_field_type(enum schema_type type)
{
        static const char *const names[SCHEMA_OBJECT + 1] = {
            [SCHEMA_TEXT] = "string",    [SCHEMA_BOOL] = "bool",
            [SCHEMA_INT] = "int",        [SCHEMA_UINT] = "uint",
            [SCHEMA_UINT32] = "uint32",  [SCHEMA_UINT64] = "uint64",
            [SCHEMA_FLOAT] = "float32",  [SCHEMA_DURATION] = "time.Duration",
            [SCHEMA_TIME] = "time.Time", [SCHEMA_BYTES] = "[]uint8",
        };

        return names[type];
}
