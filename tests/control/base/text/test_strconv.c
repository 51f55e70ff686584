#include "control/base/text/strconv.h"

#include <criterion/criterion.h>
#include <string.h>

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

Test(strconv, literals_are_read_as_go_reads_them)
{
        static const struct {
                const char *text, *want; // NULL: none
        } rows[] = {
            {"\"\"", ""},
            {"\"a b\"", "a b"},
            {"``", ""},
            {"`a\\n\"\r\n`", "a\\n\"\n"},
            {"\"\\a\\b\\f\\n\\r\\t\\v\\\\\\\"\"", "\a\b\f\n\r\t\v\\\""},
            {"\"\\x41\\101\\u00e9\\U0001F600\"", "AA\xc3\xa9\xf0\x9f\x98\x80"},
            {"\"\\u20ac\"", "\xe2\x82\xac"},
            {"", NULL},
            {"\"", NULL},
            {"a", NULL},
            {"'a'", NULL},
            {"\"a`", NULL},
            {"\"a\"b\"", NULL},
            {"`a`b`", NULL},
            {"\"\\\"", NULL},
            {"\"\\'\"", NULL},
            {"\"\\q\"", NULL},
            {"\"\\x4\"", NULL},
            {"\"\\x4g\"", NULL},
            {"\"\\18\"", NULL},
            {"\"\\400\"", NULL},
            {"\"\\ud800\"", NULL},
            {"\"\\U00110000\"", NULL},
            {"\"a\nb\"", NULL},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                char out[64];
                size_t len = 99;
                bool ok = go_unquote(rows[i].text, strlen(rows[i].text), out, &len);

                cr_expect_eq(ok, rows[i].want != NULL, "%s", rows[i].text);
                if (!ok || rows[i].want == NULL)
                        continue;
                cr_expect_str_eq(out, rows[i].want, "%s: %s", rows[i].text, out);
                cr_expect_eq(len, strlen(rows[i].want));
        }
}

Test(strconv, flags_have_six_spellings_each)
{
        static const char *const yes[] = {"1", "t", "T", "true", "True", "TRUE"};
        static const char *const no[] = {"0", "f", "F", "false", "False", "FALSE"};
        static const char *const neither[] = {"", "yes", "tRUE", "01", "true ", " true"};

        for (size_t i = 0; i < ARRAY_LEN(yes); i++) {
                bool flag = false;

                cr_expect(go_parse_bool(yes[i], &flag) && flag, "%s", yes[i]);
                cr_expect(go_parse_bool(no[i], &flag) && !flag, "%s", no[i]);
                cr_expect_not(go_parse_bool(neither[i], &flag), "%s", neither[i]);
        }
}

Test(strconv, numbers_are_refused_with_the_reason)
{
        static const char syntax[] = "invalid syntax", range[] = "value out of range";
        static const struct {
                const char *text, *uint_fault, *int_fault;
        } rows[] = {
            {"0", NULL, NULL},
            {"9223372036854775807", NULL, NULL},
            {"9223372036854775808", NULL, range},
            {"18446744073709551615", NULL, range},
            {"18446744073709551616", range, range},
            {"-9223372036854775808", syntax, NULL},
            {"+7", syntax, NULL},
            {"", syntax, syntax},
            {"-", syntax, syntax},
            {" 7", syntax, syntax},
            {"+ 7", syntax, syntax},
            {"7x", syntax, syntax},
            {"0x7", syntax, syntax},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                uint64_t u;
                int64_t n;
                const char *uint_fault = go_parse_uint(rows[i].text, &u);
                const char *int_fault = go_parse_int(rows[i].text, &n);

                cr_expect_str_eq(uint_fault ? uint_fault : "",
                                 rows[i].uint_fault ? rows[i].uint_fault : "", "\"%s\"",
                                 rows[i].text);
                cr_expect_str_eq(int_fault ? int_fault : "",
                                 rows[i].int_fault ? rows[i].int_fault : "", "\"%s\"",
                                 rows[i].text);
        }
}

Test(strconv, texts_are_quoted_as_by_go_and_cut_between_escapes)
{
        static const char *const rows[][2] = {
            {"", "\"\""},
            {"a\"b\\", "\"a\\\"b\\\\\""},
            {"\n\x01\xc3\xa9", "\"\\n\\x01\xc3\xa9\""},
            {"123456789\x7f\x7f", "\"123456789\\x7f\""},
        };
        char out[16];

        for (size_t i = 0; i < ARRAY_LEN(rows); i++)
                cr_expect_str_eq(go_quote(rows[i][0], out, sizeof(out)), rows[i][1]);
}
