// The fast paths of JSON against the general ones, for reading and for writing.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_plain.h"
#include "control/base/json/json_syntax.h"
#include "control/base/json/json_writer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_same(char *take_a, char *take_b)
{
        if (take_a == NULL || take_b == NULL || strcmp(take_a, take_b) != 0)
                abort();
        free(take_a);
        free(take_b);
}

static void compare_readers(const char *text, size_t len)
{
        json_t *fast = json_plain_read(text, len), *general;
        char error[128];

        if (fast == NULL)
                return;
        if (!json_syntax_check(text, len, error, sizeof(error)))
                abort();
        general = json_loadb(text, len, JSON_DISABLE_EOF_CHECK, NULL);
        // As texts, so that the order of members counts.
        check_same(json_dumps(fast, 0), json_dumps(general, 0));
        json_decref(fast);
        json_decref(general);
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

        compare_readers(text, size);
        // Writing is slow here, so inputs that are meant for the readers go without.
        if (key != NULL && value != NULL && *key != '{' && *key != '[')
                compare_writers(key, value);
        free(key);
        free(value);
        return 0;
}
