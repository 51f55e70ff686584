#include <criterion/criterion.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/error.h"
#include "control/base/json/json_key.h"
#include "control/base/json/json_schema.h"
#include "control/base/json/json_writer.h"
#include "control/base/json/schema_fields.h"
#include "control/base/text/utf8.h"

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

static void write_sample(struct json_writer *w)
{
        json_writer_begin_object(w);
        json_writer_put_string(w, "a", "x");
        json_writer_key(w, "b");
        json_writer_begin_array(w);
        json_writer_int(w, -1);
        json_writer_bool(w, true);
        json_writer_null(w);
        json_writer_end_array(w);
        json_writer_key(w, "c");
        json_writer_begin_object(w);
        json_writer_end_object(w);
        json_writer_end_object(w);
        json_writer_finish(w);
}

Test(json_writer, compact_and_pretty_forms_are_those_of_go)
{
        static const char *const want[] = {
            "{\"a\":\"x\",\"b\":[-1,true,null],\"c\":{}}",
            "{\n    \"a\": \"x\",\n    \"b\": [\n        -1,\n        true,\n        null\n    ],\n"
            "    \"c\": {}\n}\n",
        };

        for (int pretty = 0; pretty < 2; pretty++) {
                struct json_writer w;
                char *text;
                size_t len;

                json_writer_init(&w, pretty);
                write_sample(&w);
                text = json_writer_take(&w, &len);
                cr_expect_str_eq(text, want[pretty]);
                cr_expect_eq(len, strlen(want[pretty]));
                free(text);
        }
}

Test(json_writer, numbers_read_back_and_whole_ones_have_no_exponent)
{
        static const struct {
                double value;
                const char *want;
        } cases[] = {
            {0, "0"},
            {-3, "-3"},
            {78700000000.0, "78700000000"},
            {1e20, "100000000000000000000"},
            {1e21, "1e+21"},
            {0.1, "0.1"},
            {2.5e9 + 0.5, "2500000000.5"},
            {1.0 / 3, "0.3333333333333333"},
            {HUGE_VAL, "0"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                char text[JSON_DOUBLE_MAX];

                cr_expect_eq(json_format_double(cases[i].value, text), strlen(cases[i].want));
                cr_expect_str_eq(text, cases[i].want);
        }
}

Test(json_writer, strings_are_escaped)
{
        static const struct {
                const char *text, *want;
        } cases[] = {
            {"", "\"\""},
            {"a\"b\\c", "\"a\\\"b\\\\c\""},
            {"\n\r\t\x01", "\"\\n\\r\\t\\u0001\""},
            {"<a&b>", "\"\\u003ca\\u0026b\\u003e\""},
            {"gr\xc3\xbc\xc3\x9f", "\"gr\xc3\xbc\xc3\x9f\""},
            {"\xf0\x9f\x8c\x8d", "\"\xf0\x9f\x8c\x8d\""},
            {"a\xff"
             "b",
             "\"a\\ufffdb\""},
            {"\xc0\x80", "\"\\ufffd\\ufffd\""},
            {"\xed\xa0\x80", "\"\\ufffd\\ufffd\\ufffd\""},
            {"\xe2\x80", "\"\\ufffd\\ufffd\""},
            {"\xe2\x80\xa8", "\"\\u2028\""},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct json_writer w;
                char *text;
                size_t len;

                json_writer_init(&w, false);
                json_writer_string(&w, cases[i].text);
                text = json_writer_take(&w, &len);
                cr_expect_str_eq(text, cases[i].want);
                free(text);
        }
}

static SCHEMA(inner, NUMBER("Passing"));
static SCHEMA(outer, TEXT("Name"), FLAG("EnableTagOverride"), DURATION("TTL"), TEXTS("Tags"),
              TEXT_MAP("Meta"), FIELD("Header", TEXT, SCHEMA_MAP | SCHEMA_LIST),
              OBJECT("Weights", inner), OBJECTS("Checks", inner), OBJECT_MAP("Named", inner),
              ANY("Proxy"), IGNORED("Gone"), FIELD("Open", OBJECT, SCHEMA_OPEN, .fields = inner),
              FLOAT("Ratio"), FIELD("OldName", TEXT, SCHEMA_ALSO_SNAKE));

static const struct {
        const char *body;
        unsigned flags;
        int ret;
        const char *want; // canonical JSON, or part of the error
} schema_cases[] = {
    {"{}", 0, 0, "{}"},
    {"null", 0, 0, "{}"},
    {"{\"NAME\":\"x\"}", 0, 0, "{\"Name\":\"x\"}"},
    {"{\"name\":\"x\",\"Name\":\"y\"}", 0, 0, "{\"Name\":\"y\"}"},
    {"{\"weights\":{\"passing\":1},\"Weights\":{\"passing\":2}}", 0, 0,
     "{\"Weights\":{\"Passing\":2}}"},
    {"{\"checks\":[{\"passing\":1}],\"Checks\":[{}],\"CHECKS\":[{\"passing\":3}]}", 0, 0,
     "{\"Checks\":[{\"Passing\":3}]}"},
    {"{\"named\":{\"a\":{\"passing\":1}},\"Named\":[]}", 0, -EINVAL, "field Named"},
    {"{\"Name\":null}", 0, 0, "{}"},
    {"{\"Name\":\"x\"} trailing", 0, 0, "{\"Name\":\"x\"}"},
    {"{\"TTL\":\"1m\"}", 0, 0, "{\"TTL\":60000000000}"},
    {"{\"TTL\":5}", 0, 0, "{\"TTL\":5}"},
    {"{\"TTL\":1.5e3}", 0, 0, "{\"TTL\":1500}"},
    {"{\"TTL\":1e19}", 0, -EINVAL, "number into field TTL"},
    {"{\"TTL\":\"\"}", 0, -EINVAL, "time: invalid duration \"\""},
    {"{\"Tags\":[\"a\",null],\"Meta\":{\"k\":null}}", 0, 0,
     "{\"Meta\":{\"k\":\"\"},\"Tags\":[\"a\",\"\"]}"},
    {"{\"Named\":{\"a\":null}}", 0, 0, "{\"Named\":{\"a\":{}}}"},
    {"{\"old_name\":\"x\"}", 0, 0, "{\"OldName\":\"x\"}"},
    {"{\"ol_dname\":\"x\"}", 0, -EINVAL, "unknown field \"ol_dname\""},
    {"{\"Open\":{\"Passing\":1,\"Colour\":[]}}", 0, 0, "{\"Open\":{\"Passing\":1}}"},
    {"{\"Gone\":{\"a\":1}}", 0, 0, "{}"},
    {"{\"Ratio\":1}", 0, 0, "{\"Ratio\":1}"},
    {"{\"Tags\":[\"a\"],\"Meta\":{\"k\":\"v\"},\"Header\":{\"h\":[\"1\"]}}", 0, 0,
     "{\"Header\":{\"h\":[\"1\"]},\"Meta\":{\"k\":\"v\"},\"Tags\":[\"a\"]}"},
    {"{\"weights\":{\"PASSING\":1},\"checks\":[{\"passing\":2},null,{}],\"named\":{\"a\":{}}}", 0,
     0, "{\"Checks\":[{\"Passing\":2},{}],\"Named\":{\"a\":{}},\"Weights\":{\"Passing\":1}}"},
    {"{\"enable_tag_override\":true}", SCHEMA_SNAKE_CASE, 0, "{\"EnableTagOverride\":true}"},
    {"{\"enable_tag_override\":true}", 0, -EINVAL, "unknown field \"enable_tag_override\""},
    {"{\"Colour\":1}", SCHEMA_IGNORE_UNKNOWN, 0, "{}"},
    {"{\"Colour\":1}", 0, -EINVAL, "unknown field \"Colour\""},
    {"{\"Weights\":{\"Colour\":1}}", 0, -EINVAL, "unknown field \"Colour\""},
    {"{\"Namespace\":1}", SCHEMA_EXPLAIN_NAMESPACE, -EINVAL,
     "field \"Namespace\" - Namespaces are a Consul Enterprise feature"},
    {"{\"Colour\":1}", SCHEMA_INVALID_KEYS, -EINVAL, "* '' has invalid keys: Colour"},
    {"{\"Name\":5}", 0, -EINVAL, "number into field Name of type string"},
    {"{\"EnableTagOverride\":\"true\"}", 0, -EINVAL, "string into field EnableTagOverride"},
    {"{\"Weights\":{\"Passing\":1.5}}", 0, -EINVAL, "number into field Passing of type int"},
    {"{\"Weights\":[]}", 0, -EINVAL, "array into field Weights"},
    {"{\"Checks\":{}}", 0, -EINVAL, "object into field Checks"},
    {"{\"Checks\":[[]]}", 0, -EINVAL, "array into field Checks"},
    {"{\"Named\":[]}", 0, -EINVAL, "array into field Named"},
    {"{\"Tags\":[1]}", 0, -EINVAL, "field Tags"},
    {"{\"Meta\":{\"a\":1}}", 0, -EINVAL, "field Meta"},
    {"{\"Header\":{\"a\":\"1\"}}", 0, -EINVAL, "field Header"},
    {"{\"Header\":{\"a\":null,\"b\":[null]}}", 0, 0, "{\"Header\":{\"a\":[],\"b\":[\"\"]}}"},
    {"{\"TTL\":\"soon\"}", 0, -EINVAL, "invalid duration \"soon\""},
    {"{\"TTL\":true}", 0, -EINVAL, "bool into field TTL"},
    {"{\"Ratio\":\"1\"}", 0, -EINVAL, "field Ratio"},
    {"[1]", 0, -EINVAL, "array into field body"},
    {"\"x\"", 0, -EINVAL, "string into field body"},
    {"{", 0, -EINVAL, ""},
    {"", 0, -EINVAL, "EOF"},
    {"{\"Name\":\"\xff\"}", 0, 0, "{\"Name\":\"\xef\xbf\xbd\"}"},
    {"{\"Name\":\"a\\u0000\"}", 0, 0, "{\"Name\":\"a\xef\xbf\xbd\"}"},
    {"\xef\xbb\xbf{\"Name\":\"a\",\"Name\":\"b\"}\r\n", 0, 0, "{\"Name\":\"b\"}"},
};

Test(json_schema, bodies_become_canonical_or_are_refused)
{
        for (size_t i = 0; i < ARRAY_LEN(schema_cases); i++) {
                const char *body = schema_cases[i].body;
                char error[SCHEMA_ERROR_MAX];
                json_t *out = NULL;
                int ret =
                    schema_parse(outer, schema_cases[i].flags, body, strlen(body), 0, &out, error);
                char *text;

                cr_expect_eq(ret, schema_cases[i].ret, "%s: %d %s", body, ret, error);
                if (ret < 0) {
                        cr_expect_not_null(strstr(error, schema_cases[i].want), "%s: %s", body,
                                           error);
                        continue;
                }
                text = json_dumps(out, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
                cr_expect_str_eq(text, schema_cases[i].want, "%s gives %s", body, text);
                free(text);
                json_decref(out);
        }
}

Test(json_schema, nesting_without_end_is_refused)
{
        size_t depth = 100000;
        char error[SCHEMA_ERROR_MAX];
        char *body = malloc(depth);
        json_t *out = NULL;

        memset(body, '[', depth);
        cr_expect_eq(schema_parse(outer, 0, body, depth, 0, &out, error), -EINVAL);
        free(body);
}

Test(json_schema, a_list_of_objects_is_taken_when_asked_for)
{
        char error[SCHEMA_ERROR_MAX];
        json_t *out = NULL;

        cr_assert_eq(schema_parse(inner, 0, "[{\"passing\":3},{}]", 18, 1, &out, error), 0);
        cr_expect_eq(json_array_size(out), 2);
        cr_expect_eq(json_schema_int(json_array_get(out, 0), "Passing"), 3);
        cr_expect_eq(json_schema_int(json_array_get(out, 1), "Passing"), 0);
        json_decref(out);
        cr_expect_eq(schema_parse(inner, 0, "{}", 2, 1, &out, error), -EINVAL);
}

Test(utf8, what_is_no_utf8_is_replaced_byte_by_byte)
{
        static const struct {
                const char *text, *want;
        } cases[] = {
            {"", ""},
            {"plain \xc3\xa9 \xf0\x9f\x8c\x8d", "plain \xc3\xa9 \xf0\x9f\x8c\x8d"},
            {"a\xff", "a\xef\xbf\xbd"},
            {"\xe2\x80", "\xef\xbf\xbd\xef\xbf\xbd"},
            {"\xed\xa0\x80x", "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbdx"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                char *text = utf8_repair(cases[i].text, strlen(cases[i].text));

                cr_expect_str_eq(text, cases[i].want, "case %zu", i);
                free(text);
        }
}

Test(json_writer, integers_of_every_length_are_those_of_printf)
{
        for (uint64_t n = 1, digits = 1; digits <= 20; digits++, n *= 10) {
                const int64_t negative = digits < 20 ? -(int64_t)n : INT64_MIN;
                struct json_writer w;
                char want[128];

                json_writer_init(&w, false);
                json_writer_begin_array(&w);
                json_writer_uint(&w, n - 1);
                json_writer_uint(&w, n);
                json_writer_uint(&w, UINT64_MAX / n);
                json_writer_int(&w, negative);
                snprintf(want, sizeof(want), "[%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%" PRId64, n - 1,
                         n, UINT64_MAX / n, negative);
                cr_expect_str_eq(w.data, want);
                json_writer_fini(&w);
        }
}

Test(json_writer, exactly_the_bytes_that_go_escapes_are_escaped)
{
        for (int c = 1; c < 256; c++) {
                const char text[] = {(char)c, '\0'};
                struct json_writer w;

                json_writer_init(&w, false);
                json_writer_string(&w, text);
                cr_expect_eq(w.len > 3, c < ' ' || c >= 0x80 || strchr("\"\\<>&", c) != NULL, "%d",
                             c);
                json_writer_fini(&w);
        }
}

Test(json_writer, literal_keys_are_written_as_others_wherever_the_buffer_ends)
{
        static const char filler[] = "1234567890";

        for (size_t shift = 0; shift < 20; shift++) {
                struct json_writer w[2];

                for (size_t i = 0; i < 2; i++) {
                        json_writer_init(&w[i], shift >= 10);
                        json_writer_raw(&w[i], filler, shift % 10);
                        json_writer_begin_object(&w[i]);
                }
                for (size_t i = 0; i < 300; i++) {
                        json_writer_null(JSON_KEY(&w[0], "ID"));
                        json_writer_put_null(&w[1], "ID");
                }
                cr_expect_str_eq(w[0].data, w[1].data);
                json_writer_fini(&w[0]);
                json_writer_fini(&w[1]);
        }
}

static SCHEMA(part, NUMBER("Count"), FIELD("Strict", INT, SCHEMA_NOT_WEAK));
static SCHEMA(whole, OBJECTS("Parts", part), OBJECT_MAP("Named", part), FLAG("On"),
              FIELD("Raw", OBJECT, SCHEMA_RAW, .fields = part));

// Each row has the result or error of the strict dialect, then that of the weak one.
Test(schema, one_table_serves_two_dialects)
{
        static const char *const rows[][3] = {
            {"{'on':true,'Parts':[{'Count':1}]}", "{'On':true,'Parts':[{'Count':1}]}",
             "{'On':true,'Parts':[{'Count':1}]}"},
            {"{'Parts':{'Count':'2'}}",
             "json: cannot unmarshal object into field Parts of type list",
             "{'Parts':[{'Count':2}]}"},
            {"{'Parts':[null],'On':false}", "{'Parts':[],'On':false}", "{'Parts':[{}]}"},
            {"{'Raw':{'count':'3'}}", "{'Raw':{'count':'3'}}", "{'Raw':{'Count':3}}"},
            {"{'Named':{'a':{'Strict':1}}}", "{'Named':{'a':{'Strict':1}}}",
             "1 error occurred:\n\t* invalid config key 'Named[a].Strict'\n\n"},
            {"{'Parts':[{'x':1}],'y':1}", "json: unknown field 'y'",
             "2 errors occurred:\n\t* invalid config key 'y'\n\t* invalid config key "
             "'Parts[0].x'\n\n"},
            {"{'Parts':[{'Count':[]}],'On':{},'z':1}",
             "json: cannot unmarshal object into field On of type bool",
             "1 error(s) decoding:\n\n* 'On' expected type 'bool', got unconvertible type "
             "'map[string]interface {}', value: 'map[]'"},
        };

        for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
                struct error errors[2] = {0};
                json_t *in, *out[2] = {NULL, NULL};
                char body[100];

                snprintf(body, sizeof(body), "%s", rows[i][0]);
                for (char *c = body; (c = strchr(c, '\'')) != NULL;)
                        *c = '"';
                in = json_loads(body, 0, NULL);
                schema_apply(whole, 0, in, &out[0], errors[0].text);
                out[1] = schema_decode(whole, in, SCHEMA_FROM_USER, &errors[1]);
                for (size_t k = 0; k < 2; k++) {
                        char *got = out[k] != NULL ? json_dumps(out[k], JSON_COMPACT)
                                                   : strdup(errors[k].text);

                        for (char *c = got; (c = strchr(c, '"')) != NULL;)
                                *c = '\'';
                        cr_expect_str_eq(got, rows[i][k + 1], "%s: %s", body, got);
                        free(got);
                        json_decref(out[k]);
                }
                json_decref(in);
        }
}
