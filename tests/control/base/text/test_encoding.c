#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
