#ifndef CONTROL_BASE_PATTERN_PATTERN_INTERNAL_H
#define CONTROL_BASE_PATTERN_PATTERN_INTERNAL_H

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

#include "control/base/pattern/pattern.h"

// Takes steps from a part of a budget. returns  false, leaving none, if there were too few.
static inline bool pattern_spend(uint64_t *left, uint64_t steps)
{
        bool is_enough = steps <= *left;

        *left = is_enough ? *left - steps : 0;
        return is_enough;
}

// pattern_syntax.c: a pattern as RE2 needs it to give Go's results.
struct pattern_source {
        char *text; // to be freed
        size_t length;
        uint64_t parse_steps;  // an estimate of RE2's work before its limit on memory applies
        uint64_t pcre2_steps;  // and of PCRE2's, beyond what is linear in the length
        bool has_non_boundary; // \B
};

// returns  0 or -ENOMEM.
int pattern_source_init(struct pattern_source *out, const char *text, size_t length);

// The engines take valid UTF-8 as texts, and return what pattern_match() does.

// pattern_re2.cc. Compiling returns the program's size, -EINVAL, -E2BIG (for @memory_max bytes) or
// -ENOMEM.
struct pattern_re2;
int pattern_re2_compile(const struct pattern_source *source, size_t memory_max,
                        struct pattern_re2 **out);
void pattern_re2_destroy(struct pattern_re2 *take_pattern);
int pattern_re2_match(const struct pattern_re2 *pattern, const char *text, size_t length,
                      struct pattern_span *groups, size_t group_count);

// pattern_pcre2.c. Compiling returns 0, -EINVAL with @error, or -ENOMEM.
// @is_go_syntax  `$` does not match before a final newline.
struct pattern_pcre2;
int pattern_pcre2_compile(const char *text, size_t length, bool is_go_syntax,
                          struct pattern_pcre2 **out, char error[PATTERN_ERROR_MAX]);
void pattern_pcre2_destroy(struct pattern_pcre2 *take_pattern);
int pattern_pcre2_match(const struct pattern_pcre2 *pattern, const char *text, size_t length,
                        struct pattern_budget *budget, struct pattern_span *groups,
                        size_t group_count);

#ifdef __cplusplus
}
#endif

#endif
