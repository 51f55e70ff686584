#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/pattern/pattern_internal.h"
#include "control/base/text/utf8.h"

// RE2's memory for a program and its cached states. Only a request's first patterns get much.
#define LARGE_COUNT     8u
#define LARGE_MEMORY    ((size_t)2 << 20)
#define SMALL_MEMORY    ((size_t)64 << 10)
#define PARSE_STEPS_MAX (PATTERN_COMPILE_STEPS / 4)
// Steps of compiling: for an instruction of RE2, and for any pattern of PCRE2.
#define INSTRUCTION_STEPS 24u
#define PCRE2_STEPS       10000u

// About what RE2's NFA takes for an instruction on a byte.
#define LINEAR_STEP_NS 5u

#define REPLACEMENT        0xfffd
#define REPLACEMENT_LENGTH 3u

// One of the two is set.
struct pattern {
        struct pattern_re2 *linear;
        struct pattern_pcre2 *backtracking;
        uint64_t instruction_count; // of the linear one
};

// returns  what pattern_re2_compile() does. @steps  what that has cost.
// @pcre2_steps  as in struct pattern_source.
static int compile_linear(struct pattern *pattern, const char *text, size_t length,
                          size_t memory_max, uint64_t *steps, uint64_t *pcre2_steps)
{
        struct pattern_source source;
        int ret = pattern_source_init(&source, text, length);

        if (ret < 0)
                return ret;
        *pcre2_steps = source.pcre2_steps;
        if (source.parse_steps > PARSE_STEPS_MAX) {
                *steps = PARSE_STEPS_MAX;
                ret = -E2BIG;
        } else {
                ret = pattern_re2_compile(&source, memory_max, &pattern->linear);
                pattern->instruction_count = ret > 0 ? (uint64_t)ret : 0;
                *steps = source.parse_steps + (ret >= 0        ? (uint64_t)ret * INSTRUCTION_STEPS
                                               : ret == -E2BIG ? memory_max
                                                               : 0);
        }
        free(source.text);
        return ret;
}

int pattern_compile(const char *text, size_t length, struct pattern_budget *budget,
                    struct pattern **out, char error[PATTERN_ERROR_MAX])
{
        const size_t memory_max = budget->pattern_count < LARGE_COUNT ? LARGE_MEMORY : SMALL_MEMORY;
        struct pattern *pattern;
        uint64_t steps = 0, pcre2_steps = 0;
        int ret;

        if (budget->compile_steps == 0) {
                snprintf(error, PATTERN_ERROR_MAX, "too many large regular expressions");
                return -E2BIG;
        }
        text = length > 0 ? text : "";
        pattern = calloc(1, sizeof(*pattern));
        ret = pattern != NULL
                  ? compile_linear(pattern, text, length, memory_max, &steps, &pcre2_steps)
                  : -ENOMEM;
        if ((ret == -EINVAL || ret == -E2BIG) && pcre2_steps > PARSE_STEPS_MAX) {
                snprintf(error, PATTERN_ERROR_MAX,
                         "too many named groups, or wide ranges that ignore case");
                ret = -E2BIG;
        } else if (ret == -EINVAL || ret == -E2BIG) {
                ret = pattern_pcre2_compile(text, length, ret == -E2BIG, &pattern->backtracking,
                                            error);
                steps += PCRE2_STEPS + pcre2_steps;
        }
        pattern_spend(&budget->compile_steps, steps);
        budget->pattern_count++;
        if (ret == -ENOMEM)
                snprintf(error, PATTERN_ERROR_MAX, "%s", pattern_strerror(ret));
        if (ret < 0) {
                free(pattern);
                return ret;
        }
        *out = pattern;
        return 0;
}

void pattern_destroy(struct pattern *take_pattern)
{
        if (take_pattern == NULL)
                return;
        pattern_re2_destroy(take_pattern->linear);
        pattern_pcre2_destroy(take_pattern->backtracking);
        free(take_pattern);
}

// Goes through a text until @until bytes of its repaired form are passed, which go to @repaired
// unless that is NULL. returns  their number. @offset  where that is in the text.
static size_t repair(const char *text, size_t length, size_t until, char *repaired, size_t *offset)
{
        size_t at = 0, size = 0;

        while (at < length && size < until) {
                size_t valid = utf8_sequence((const unsigned char *)text + at, length - at);

                if (repaired != NULL && valid > 0)
                        memcpy(repaired + size, text + at, valid);
                else if (repaired != NULL)
                        utf8_write(REPLACEMENT, repaired + size);
                at += valid > 0 ? valid : 1;
                size += valid > 0 ? valid : REPLACEMENT_LENGTH;
        }
        *offset = at;
        return size;
}

// A search cannot be interrupted, so it begins only if its worst case fits the budget. RE2's DFA is
// usually thousands of times cheaper than that, but RE2 does not report when it was not. So the
// search pays for the time that it took, and never more than for its worst case.
static int match_linear(const struct pattern *pattern, const char *text, size_t length,
                        struct pattern_budget *budget, struct pattern_span *groups,
                        size_t group_count)
{
        const uint64_t worst = pattern->instruction_count * (length + 1);
        uint64_t begun_ns, steps;
        int ret;

        if (worst > budget->linear_steps)
                return -E2BIG;
        if (budget->now_ns == NULL)
                return pattern_re2_match(pattern->linear, text, length, groups, group_count);
        begun_ns = budget->now_ns();
        ret = pattern_re2_match(pattern->linear, text, length, groups, group_count);
        steps = (budget->now_ns() - begun_ns) / LINEAR_STEP_NS;
        budget->linear_steps -= steps < worst ? steps : worst;
        return ret;
}

static int match_valid(const struct pattern *pattern, const char *text, size_t length,
                       struct pattern_budget *budget, struct pattern_span *groups,
                       size_t group_count)
{
        if (pattern->linear != NULL)
                return match_linear(pattern, text, length, budget, groups, group_count);
        return pattern_pcre2_match(pattern->backtracking, text, length, budget, groups,
                                   group_count);
}

int pattern_match(const struct pattern *pattern, const char *text, size_t length,
                  struct pattern_budget *budget, struct pattern_span *groups, size_t group_count)
{
        size_t end, size = repair(text, length, SIZE_MAX, NULL, &end);
        char *repaired;
        int ret;

        for (size_t i = 0; i < group_count; i++)
                groups[i] = (struct pattern_span){0, 0};
        if (size == length)
                return match_valid(pattern, length > 0 ? text : "", length, budget, groups,
                                   group_count);
        repaired = malloc(size + 1);
        if (repaired == NULL)
                return -ENOMEM;
        repair(text, length, SIZE_MAX, repaired, &end);
        ret = match_valid(pattern, repaired, size, budget, groups, group_count);
        for (size_t i = 0; i < group_count; i++) {
                repair(text, length, groups[i].start + groups[i].length, NULL, &end);
                repair(text, length, groups[i].start, NULL, &groups[i].start);
                groups[i].length = end - groups[i].start;
        }
        free(repaired);
        return ret;
}

const char *pattern_strerror(int error)
{
        return error == -ENOMEM ? "out of memory"
                                : "regular expressions need too many steps; use fewer or smaller "
                                  "ones, in Go's syntax (RE2)";
}
