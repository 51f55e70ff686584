#include "control/base/json/json_read.h"

#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lictor/bytes.h"
#include "lictor/random.h"

#define TEXT(literal) (literal), sizeof(literal) - 1
#define AS_BODY       (JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK)

Test(json_read, mistakes_are_told_in_the_words_of_go)
{
        static const struct {
                const char *text, *error; // NULL: none
        } rows[] = {
            {"{}", NULL},
            {" [1, -0.5e+3, \"a\\u00e9\\n\", true, false, null, {\"a\": []}] x", NULL},
            {"0", NULL},
            {"-12.5E7", NULL},
            {"{} {", NULL},
            {"", "EOF"},
            {" \n", "EOF"},
            {"{", "unexpected EOF"},
            {"{\"a", "unexpected EOF"},
            {"{\"a\":1", "unexpected EOF"},
            {"[1,", "unexpected EOF"},
            {"tru", "unexpected EOF"},
            {"-", "unexpected EOF"},
            {"1e", "unexpected EOF"},
            {"x", "invalid character 'x' looking for beginning of value"},
            {"'a'", "invalid character '\\'' looking for beginning of value"},
            {"[1,]", "invalid character ']' looking for beginning of value"},
            {"{a:1}", "invalid character 'a' looking for beginning of object key string"},
            {"{\"a\":1,}", "invalid character '}' looking for beginning of object key string"},
            {"{\"a\" 1}", "invalid character '1' after object key"},
            {"{\"a\":1 \"b\":2}", "invalid character '\"' after object key:value pair"},
            {"[1 2]", "invalid character '2' after array element"},
            {"[01]", "invalid character '1' after array element"},
            {"\"a\nb\"", "invalid character '\\n' in string literal"},
            {"\"\\q\"", "invalid character 'q' in string escape code"},
            {"\"\\u12z\"", "invalid character 'z' in \\u hexadecimal character escape"},
            {"[1e999]", "real number overflow near '1e999'"},
            {"-x", "invalid character 'x' in numeric literal"},
            {"1.x", "invalid character 'x' after decimal point in numeric literal"},
            {"1ex", "invalid character 'x' in exponent of numeric literal"},
            {"nulx", "invalid character 'x' in literal null (expecting 'l')"},
            {"truE", "invalid character 'E' in literal true (expecting 'e')"},
            {"\x01", "invalid character '\\x01' looking for beginning of value"},
            {"\xc3\xa9", "invalid character '\xc3\x83' looking for beginning of value"},
            {"\x80", "invalid character '\\u0080' looking for beginning of value"},
            {"\\", "invalid character '\\\\' looking for beginning of value"},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                json_error_t error = {0};
                json_t *value = json_read(rows[i].text, strlen(rows[i].text), AS_BODY, &error);

                cr_expect_eq(value != NULL, rows[i].error == NULL, "%s: %s", rows[i].text,
                             error.text);
                if (rows[i].error != NULL)
                        cr_expect_str_eq(error.text, rows[i].error, "%s: %s", rows[i].text,
                                         error.text);
                json_decref(value);
        }
}

Test(json_read, depth_is_bounded)
{
        static char text[2 * JSON_READ_DEPTH_MAX];
        json_error_t error;
        json_t *value;

        memset(text, '[', sizeof(text));
        cr_expect_null(json_read(text, sizeof(text), 0, &error));
        cr_expect_str_eq(error.text, "invalid character '[' exceeded max depth");
        memset(text + JSON_READ_DEPTH_MAX, ']', JSON_READ_DEPTH_MAX);
        value = json_read(text, sizeof(text), 0, &error);
        cr_expect_not_null(value);
        json_decref(value);
        text[JSON_READ_DEPTH_MAX] = '[';
        cr_expect_null(json_read(text, sizeof(text), 0, &error));
        cr_expect_str_eq(error.text, "invalid character '[' exceeded max depth");
}

Test(json_read, flags_decide_what_is_taken_and_how_errors_are_told)
{
        static const struct {
                const char *text;
                size_t flags;
                const char *want; // the value as jansson writes it, or "LINE:COLUMN: ERROR"
        } rows[] = {
            {"[9223372036854775807,-9223372036854775808,-0]", 0,
             "[9223372036854775807,-9223372036854775808,0]"},
            {"[9223372036854775808,-9223372036854775809]", 0,
             "[9.2233720368547758e18,-9.2233720368547758e18]"},
            {"{\"Flags\":18446744073709551615}", 0, "{\"Flags\":1.8446744073709552e19}"},
            {"{\"Flag\":18446744073709551615}", JSON_READ_UINT64,
             "{\"Flag\":1.8446744073709552e19}"},
            {"[[[{\"Index\":18446744073709551615}]]]", JSON_READ_UINT64,
             "[[[{\"Index\":1.8446744073709552e19}]]]"},
            {"[100000000000000000000]", 0, "[1e20]"},
            {"1", 0, "0:0: invalid character '1' looking for beginning of object or array"},
            {"1", JSON_DECODE_ANY, "1"},
            {"[] \n", 0, "[]"},
            {"[] x", 0, "0:0: invalid data after top-level value"},
            {"{\"a\":1,\"\\u0061\":2}", JSON_REJECT_DUPLICATES, "0:0: duplicate object key"},
            {"[\"\\u0000\"]", JSON_ALLOW_NUL, "[\"\\u0000\"]"},
            {"{\"\\u0000\":1}", JSON_ALLOW_NUL, "{\"\xef\xbf\xbd\":1}"},
            {"[\"\xc3\xa9\"]", JSON_READ_STRICT, "[\"\xc3\xa9\"]"},
            {"[\"\xe9\"]", JSON_READ_STRICT, "0:0: invalid UTF-8 or NUL in string literal"},
            {"[\"\\u0000\"]", JSON_READ_STRICT, "0:0: invalid UTF-8 or NUL in string literal"},
            {"[\"\\udc00\"]", JSON_READ_STRICT, "0:0: invalid UTF-8 or NUL in string literal"},
            {"\xef\xbb\xbf[]", JSON_READ_STRICT | JSON_DECODE_ANY,
             "0:0: invalid character '\xc3\xaf' looking for beginning of value"},
            {"{\"\xe9\": 18446744073709551615,\n\"b\" 1}", JSON_READ_LOCATE,
             "2:5: ':' expected near '1'"},
            {"{\"b\" 1}", JSON_READ_LOCATE | JSON_READ_DISCREET, "1:6: ':' expected"},
            {"{\"\\u0000\":\"\\ud800\",\n\"b\" 1}", JSON_READ_LOCATE, "2:5: ':' expected near '1'"},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                json_error_t error;
                json_t *value =
                    json_read(rows[i].text, strlen(rows[i].text), rows[i].flags, &error);
                char got[256] = "";

                if (value != NULL)
                        json_dumpb(value, got, sizeof(got) - 1, JSON_COMPACT | JSON_ENCODE_ANY);
                else
                        snprintf(got, sizeof(got), "%d:%d: %s", error.line, error.column,
                                 error.text);
                cr_expect_str_eq(got, rows[i].want, "%s: %s", rows[i].text, got);
                json_decref(value);
        }
}

Test(json_read, flags_and_indexes_keep_64_bits)
{
        static const struct {
                const char *text;
                bool is_uint64;
                uint64_t want;
        } rows[] = {
            {"{\"Flags\":0}", true, 0},
            {"{\"Flags\":9223372036854775807}", true, INT64_MAX},
            {"{\"flags\":9223372036854775808}", true, (uint64_t)INT64_MAX + 1},
            {"{\"INDEX\":18446744073709551615}", true, UINT64_MAX},
            {"{\"Flags\":18446744073709551616}", false, 0},
            {"{\"Flags\":-18446744073709551615}", false, 0},
            {"{\"Flags\":-1}", false, 0},
            {"{\"Flags\":1.0}", false, 0},
            {"{\"Flags\":\"\\u000012345678\"}", false, 0},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                json_t *object =
                    json_read(rows[i].text, strlen(rows[i].text), JSON_READ_UINT64, NULL);
                uint64_t got;

                cr_expect_eq(
                    json_uint64_get(json_object_iter_value(json_object_iter(object)), &got),
                    rows[i].is_uint64, "%s", rows[i].text);
                cr_expect_eq(got, rows[i].want, "%s", rows[i].text);
                json_decref(object);
        }
}

// JSON, and the text of its only value. NULL: refused.
static const struct {
        const char *json;
        size_t length;
        const char *want;
} values[] = {
    {TEXT("[\"a\"]"), "a"},
    {TEXT("[\"caf\xe9 \xc3\xa9\"]"), "caf\xef\xbf\xbd \xc3\xa9"},
    {TEXT("[\"a\\u0000b\"]"), "a\xef\xbf\xbd"
                              "b"},
    {TEXT("[\"\\udce4\"]"), "\xef\xbf\xbd"},
    {TEXT("[\"\\ud83dx\"]"), "\xef\xbf\xbdx"},
    {TEXT("[\"\\ud83d\\u0041\"]"), "\xef\xbf\xbd"
                                   "A"},
    {TEXT("[\"\\ud83d\\ude00\"]"), "\xf0\x9f\x98\x80"},
    {TEXT("[\"\\\\u0000\\\"\"]"), "\\u0000\""},
    {TEXT("\xef\xbb\xbf[\"a\"]"), "a"},
    {TEXT("\xff\xfe[\0\"\0\xe9\0\"\0]\0"), "\xc3\xa9"},
    {TEXT("[\"\\u00\"]"), NULL},
    {TEXT("[\"\\"), NULL},
    {TEXT("[\"\\\xe9\"]"), NULL},
    {TEXT("[\"a\""), NULL},
    {TEXT(""), NULL},
};

Test(json_read, strings_are_mended_as_go_mends_them)
{
        for (size_t i = 0; i < ARRAY_LEN(values); i++) {
                json_t *value = json_read(values[i].json, values[i].length, 0, NULL);

                if (values[i].want == NULL)
                        cr_expect_null(value, "row %zu", i);
                else
                        cr_expect_str_eq(json_string_value(json_array_get(value, 0)),
                                         values[i].want, "row %zu", i);
                json_decref(value);
        }
}

Test(json_read, the_last_of_equal_keys_counts)
{
        json_t *value = json_read(TEXT("{\"a\": 1, \"a\": 2}"), 0, NULL);

        cr_expect_eq(json_integer_value(json_object_get(value, "a")), 2);
        json_decref(value);
}

// Small texts of JSON's own characters: both readers build the same value, or none.
Test(json_read, what_it_takes_is_what_jansson_takes)
{
        static const char *const parts[] = {"{", "}",  "[",   "]",    ":",  ",",  "\"a\"",   "1",
                                            "0", "-2", "1.5", "true", "[]", "{}", "\"\\n\"", " "};
        const char *text = getenv("SEED");
        uint64_t seed = text != NULL ? strtoull(text, NULL, 10) : 20211;
        uint64_t state = seed;

        for (int round = 0; round < 100000; round++) {
                char body[128] = "[";
                size_t len = 1;
                size_t count = random_next(&state) % 9;
                json_t *want, *got;

                for (size_t i = 0; i < count; i++)
                        len += (size_t)snprintf(body + len, sizeof(body) - len, "%s",
                                                parts[random_next(&state) % ARRAY_LEN(parts)]);
                snprintf(body + len, sizeof(body) - len, "]");
                want = json_loads(body, JSON_DISABLE_EOF_CHECK, NULL);
                got = json_read(body, strlen(body), JSON_DISABLE_EOF_CHECK, NULL);
                cr_assert(got == want || json_equal(got, want), "%s (SEED=%llu)", body,
                          (unsigned long long)seed);
                json_decref(want);
                json_decref(got);
        }
}
