#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_uint64.h"
#include "control/base/text/encoding.h"
#include "lictor/bytes.h"

#define TEXT(literal) (literal), sizeof(literal) - 1

static const struct {
        const char *bytes;
        size_t length;
        const char *want;
} encoded[] = {
    {TEXT(""), ""},
    {TEXT("{"), "{"},
    {TEXT("{}"), "{}"},
    {TEXT("\xef\xbb\xbf{}"), "{}"},
    {TEXT("\xef\xbb\xbf"), ""},
    {TEXT("\xef\xbb"), "\xef\xbb"},
    {TEXT("\xff\xfe{\0}\0"), "{}"},
    {TEXT("\xfe\xff\0{\0}"), "{}"},
    {TEXT("{\0}\0"), "{}"},
    {TEXT("\0{\0}"), "{}"},
    {TEXT("\xff\xfe\xe9\0\x20\x20\x3d\xd8\x00\xde"), "\xc3\xa9\xe2\x80\xa0\xf0\x9f\x98\x80"},
    // Halves of a pair, alone and in the wrong order, and half a character.
    {TEXT("\xff\xfe\x3d\xd8"), "\xef\xbf\xbd"},
    {TEXT("\xff\xfe\x00\xde\x3d\xd8x\0"), "\xef\xbf\xbd\xef\xbf\xbdx"},
    {TEXT("\xff\xfex\0y"), "x"},
    {TEXT("caf\xe9"), "caf\xe9"},
};

Test(encoding, what_windows_saves_becomes_utf8)
{
        for (size_t i = 0; i < ARRAY_LEN(encoded); i++) {
                struct encoded_text text;

                cr_assert_eq(encoding_open(encoded[i].bytes, encoded[i].length, &text), 0);
                cr_expect_eq(text.length, strlen(encoded[i].want), "row %zu: %zu bytes", i,
                             text.length);
                cr_expect_arr_eq(text.bytes, encoded[i].want, text.length, "row %zu", i);
                free(text.owned);
        }
}

static const struct {
        const char *text, *want;
} lines[] = {
    {"", ""},
    {"a\nb", "a\nb"},
    {"a\r\nb\r\n", "a\nb\n"},
    {"a\rb\r", "a\nb\n"},
    // A carriage return within a line stays.
    {"a\rb\r\nc\r", "a\rb\nc\r"},
};

Test(encoding, all_lines_end_with_a_line_feed)
{
        for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
                char text[16];
                size_t length;

                snprintf(text, sizeof(text), "%s", lines[i].text);
                length = encoding_unify_lines(text, strlen(text));
                cr_expect_eq(length, strlen(lines[i].want), "row %zu", i);
                cr_expect_arr_eq(text, lines[i].want, length, "row %zu", i);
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

Test(json_read, texts_are_read_as_go_reads_them)
{
        for (size_t i = 0; i < ARRAY_LEN(values); i++) {
                json_t *narrow = json_read(values[i].json, values[i].length, 0, NULL);
                json_t *wide = wide_json_load(values[i].json, values[i].length);

                if (values[i].want == NULL) {
                        cr_expect_null(narrow, "row %zu", i);
                        cr_expect_null(wide, "row %zu", i);
                        continue;
                }
                cr_expect_str_eq(json_string_value(json_array_get(narrow, 0)), values[i].want,
                                 "row %zu", i);
                cr_expect_str_eq(json_string_value(json_array_get(wide, 0)), values[i].want,
                                 "row %zu", i);
                json_decref(narrow);
                json_decref(wide);
        }
}

Test(json_read, the_last_of_equal_keys_counts)
{
        json_t *value = json_read(TEXT("{\"a\": 1, \"a\": 2}"), 0, NULL);

        cr_expect_eq(json_integer_value(json_object_get(value, "a")), 2);
        json_decref(value);
}
