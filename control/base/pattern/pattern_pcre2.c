#define PCRE2_CODE_UNIT_WIDTH 8

#include <errno.h>
#include <pcre2.h>
#include <stdlib.h>

#include "control/base/pattern/pattern_internal.h"

#define HEAP_MAX_KIB 16384u
// Bytes that are scanned, or copied with a backtracking frame, in the time of one step.
#define SCANNED_PER_STEP 8u
#define COPIED_PER_STEP  512u
#define FIRST_LIMIT      16u

// PCRE2 does not report its work, and its own limit starts anew at each position of the text. So a
// callout before every item of the pattern counts the steps.
struct pattern_pcre2 {
        pcre2_code *code;
        size_t frame_size;
        bool has_callouts; // false if they would make the code too large
};

struct meter {
        struct pattern_budget *budget;
        uint64_t item_steps;
        size_t position;
};

int pattern_pcre2_compile(const char *text, size_t length, bool is_go_syntax,
                          struct pattern_pcre2 **out, char error[PATTERN_ERROR_MAX])
{
        const uint32_t options = PCRE2_UTF | (is_go_syntax ? PCRE2_DOLLAR_ENDONLY : 0);
        struct pattern_pcre2 *pattern = calloc(1, sizeof(*pattern));
        PCRE2_SIZE at;
        int code;

        if (pattern == NULL)
                return -ENOMEM;
        pattern->code =
            pcre2_compile((PCRE2_SPTR)text, length, options | PCRE2_AUTO_CALLOUT, &code, &at, NULL);
        pattern->has_callouts = pattern->code != NULL;
        if (pattern->code == NULL)
                pattern->code = pcre2_compile((PCRE2_SPTR)text, length, options, &code, &at, NULL);
        if (pattern->code == NULL) {
                pcre2_get_error_message(code, (PCRE2_UCHAR *)error, PATTERN_ERROR_MAX);
                free(pattern);
                return code == PCRE2_ERROR_HEAP_FAILED ? -ENOMEM : -EINVAL;
        }
        pcre2_pattern_info(pattern->code, PCRE2_INFO_FRAMESIZE, &pattern->frame_size);
        *out = pattern;
        return 0;
}

void pattern_pcre2_destroy(struct pattern_pcre2 *take_pattern)
{
        if (take_pattern != NULL)
                pcre2_code_free(take_pattern->code);
        free(take_pattern);
}

static int count_step(pcre2_callout_block *block, void *arg)
{
        struct meter *meter = arg;
        size_t now = block->current_position;
        size_t moved = now > meter->position ? now - meter->position : meter->position - now;

        meter->position = now;
        return pattern_spend(&meter->budget->match_steps,
                             meter->item_steps + moved / SCANNED_PER_STEP)
                   ? 0
                   : PCRE2_ERROR_MATCHLIMIT;
}

static int search(const struct pattern_pcre2 *pattern, const char *text, size_t length,
                  struct pattern_budget *budget, pcre2_match_data *data,
                  pcre2_match_context *context)
{
        // An item that fails may have scanned the text without moving, as a back-reference does.
        struct meter meter = {budget, 1 + (pattern->frame_size + length) / COPIED_PER_STEP, 0};
        int ret = PCRE2_ERROR_MATCHLIMIT;

        pcre2_set_heap_limit(context, HEAP_MAX_KIB);
        if (pattern->has_callouts) {
                pcre2_set_callout(context, count_step, &meter);
                pcre2_set_match_limit(context, PATTERN_REQUEST_STEPS);
                return pcre2_match(pattern->code, (PCRE2_SPTR)text, length, 0, 0, data, context);
        }
        // Each try is paid in full, for every position, and the next gets twice the limit.
        for (uint32_t limit = FIRST_LIMIT;
             ret == PCRE2_ERROR_MATCHLIMIT &&
             pattern_spend(&budget->match_steps, meter.item_steps * limit * (length + 1));
             limit *= 2) {
                pcre2_set_match_limit(context, limit);
                ret = pcre2_match(pattern->code, (PCRE2_SPTR)text, length, 0, 0, data, context);
        }
        return ret;
}

int pattern_pcre2_match(const struct pattern_pcre2 *pattern, const char *text, size_t length,
                        struct pattern_budget *budget, struct pattern_span *groups,
                        size_t group_count)
{
        pcre2_match_data *data = pcre2_match_data_create((uint32_t)group_count, NULL);
        pcre2_match_context *context = pcre2_match_context_create(NULL);
        int ret = data != NULL && context != NULL
                      ? search(pattern, text, length, budget, data, context)
                      : PCRE2_ERROR_NOMEMORY;
        // 0 is a match with more groups than were asked for.
        size_t set_count = ret == 0 ? group_count : ret > 0 ? (size_t)ret : 0;

        for (size_t i = 0; i < set_count && i < group_count; i++) {
                const PCRE2_SIZE *pair = pcre2_get_ovector_pointer(data) + 2 * i;

                if (pair[0] != PCRE2_UNSET && pair[0] <= pair[1])
                        groups[i] = (struct pattern_span){pair[0], pair[1] - pair[0]};
        }
        pcre2_match_context_free(context);
        pcre2_match_data_free(data);
        if (ret >= 0 || ret == PCRE2_ERROR_NOMATCH)
                return ret >= 0;
        return ret == PCRE2_ERROR_NOMEMORY ? -ENOMEM : -E2BIG;
}
