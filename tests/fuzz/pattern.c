// A regular expression, and after the first newline the text that it searches.

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/pattern/pattern.h"
#include "lictor/bytes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        const char *source = (const char *)data, *end = size > 0 ? memchr(data, '\n', size) : NULL;
        const size_t length = end != NULL ? (size_t)(end - source) : size;
        struct pattern_budget budget = PATTERN_BUDGET(10000);
        char error[PATTERN_ERROR_MAX];
        struct pattern_span groups[4];
        struct pattern *pattern;

        if (end == NULL || pattern_compile(source, length, &budget, &pattern, error) < 0)
                return 0;
        pattern_match(pattern, end + 1, size - length - 1, &budget, groups, ARRAY_LEN(groups));
        for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
                if (groups[i].start + groups[i].length > size - length - 1)
                        abort();
        }
        pattern_destroy(pattern);
        return 0;
}
