#ifndef CONTROL_BASE_PATTERN_PATTERN_H
#define CONTROL_BASE_PATTERN_PATTERN_H

// Regular expressions from outside. RE2 matches those in Go's syntax in linear time, with the
// results of Go's regexp. PCRE2 takes the rest (look-around, back-references, programs too large
// for RE2) and backtracks. Both work within a budget. Pure: a clock, if any, is the caller's.

#include <stddef.h>
#include <stdint.h>

#define PATTERN_ERROR_MAX 160
// Steps of backtracking for all rows of a request, and for the short texts of a DNS question, an
// event or a gossip message.
#define PATTERN_REQUEST_STEPS 10000000u
#define PATTERN_MESSAGE_STEPS 1000000u
// For each of those RE2 gets this many steps, of one instruction on one byte.
#define PATTERN_LINEAR_FACTOR 20u
// For compiling. They are looked at before each pattern, so that a stored one always compiles.
#define PATTERN_COMPILE_STEPS 10000000u

struct pattern;

// The work that is left to all patterns of one request.
struct pattern_budget {
        uint64_t match_steps, compile_steps;
        size_t pattern_count;
        uint64_t linear_steps;
        // Set by whoever searches many rows. Without it RE2 is bounded for each search alone.
        uint64_t (*now_ns)(void);
};

#define PATTERN_BUDGET(steps)                                                                      \
        ((struct pattern_budget){.match_steps = (steps),                                           \
                                 .compile_steps = PATTERN_COMPILE_STEPS,                           \
                                 .linear_steps = PATTERN_LINEAR_FACTOR * (uint64_t)(steps)})

// What a group matched, in bytes of the text; empty if it took no part.
struct pattern_span {
        size_t start, length;
};

/**
 * Compile a pattern in UTF-8.
 * @out     to be freed with pattern_destroy().
 * @error   the reason, on failure.
 * returns  0; -EINVAL; -E2BIG when the budget is used up; -ENOMEM.
 */
int pattern_compile(const char *text, size_t length, struct pattern_budget *budget,
                    struct pattern **out, char error[PATTERN_ERROR_MAX]);

/** Free a pattern; NULL is allowed. */
void pattern_destroy(struct pattern *take_pattern);

/**
 * Search a text, in which each byte that is not UTF-8 counts as U+FFFD.
 * @groups  @group_count of them, which may be 0; the first is the whole match. Empty without one.
 * returns  1 or 0; -E2BIG when the budget is used up, or -ENOMEM. Neither error is a miss.
 */
int pattern_match(const struct pattern *pattern, const char *text, size_t length,
                  struct pattern_budget *budget, struct pattern_span *groups, size_t group_count);

/** The text for an error of pattern_match(). */
const char *pattern_strerror(int error);

#endif
