// The JSON parser against jansson's, and the writer's fast path against its general one.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_writer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_same(char *take_a, char *take_b)
{
        if (take_a == NULL || take_b == NULL || strcmp(take_a, take_b) != 0)
                abort();
        free(take_a);
        free(take_b);
}

// As texts, so that the order of members counts.
static void check_same_value(const json_t *a, const json_t *b)
{
        check_same(json_dumps(a, JSON_ENCODE_ANY), json_dumps(b, JSON_ENCODE_ANY));
}

static void compare_readers(const char *text, size_t len, size_t flags)
{
        json_error_t error, ours;
        json_t *want = json_loadb(text, len, flags, &error);
        json_t *strict = json_read(text, len, flags | JSON_READ_STRICT, NULL);
        json_t *mended = json_read(text, len, flags | JSON_READ_LOCATE, &ours);

        if (strict != NULL)
                check_same_value(strict, mended);
        // jansson passes over a NUL behind a number or a literal, and refuses large integers.
        if (want != NULL && memchr(text, '\0', len) == NULL)
                check_same_value(strict, want);
        if (want == NULL && strict != NULL &&
            json_error_code(&error) != json_error_numeric_overflow)
                abort();
        json_decref(want);
        json_decref(strict);
        json_decref(mended);
}

// Enough members for the buffer to grow, at a place that depends on their length.
static void compare_writers(const char *key, const char *value)
{
        struct json_writer fast, general;
        size_t len;

        json_writer_init(&fast, false);
        json_writer_init(&general, false);
        json_writer_begin_object(&fast);
        while (fast.len < 1100) {
                json_writer_put_string(&fast, key, value);
                json_writer_raw(&general, general.len == 0 ? "{" : ",", 1);
                json_writer_string_len(&general, key, strlen(key));
                json_writer_raw(&general, ":", 1);
                json_writer_string_len(&general, value, strlen(value));
        }
        json_writer_end_object(&fast);
        json_writer_raw(&general, "}", 1);
        check_same(json_writer_take(&fast, &len), json_writer_take(&general, &len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        const char *text = (const char *)data;
        char *key = strndup(text, size / 2), *value = strndup(text + size / 2, size - size / 2);

        compare_readers(text, size, JSON_DECODE_ANY);
        compare_readers(text, size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL);
        // Writing is slow here, so inputs that are meant for the readers go without.
        if (key != NULL && value != NULL && *key != '{' && *key != '[')
                compare_writers(key, value);
        free(key);
        free(value);
        return 0;
}
