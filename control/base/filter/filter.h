#ifndef LICTOR_FILTER_H
#define LICTOR_FILTER_H

// Filter expressions of the API: `Service == web and "v1" in Tags and not Meta.env matches "^dev"`.

#include <jansson.h>
#include <stdbool.h>

#include "control/base/pattern/pattern.h"

#define FILTER_ERROR_MAX   512
#define FILTER_FAILED_TEXT "Failed to evaluate the filter: "
#define FILTER_LENGTH_MAX  (1u << 20)
// Nesting of parentheses and "not"; deeper expressions are refused.
#define FILTER_DEPTH_MAX 64

struct filter;

/**
 * Compile an expression.
 * @selectors  the fields it may name, ended by NULL: "Name" a text, "#Port" a number, "?Flag" a
 *             boolean, "Tags[]" a list of texts, "Meta.*" a map of texts, "Checks[].Name" a text of
 *             the members of a list.
 * @out        to be freed with filter_destroy().
 * @error      on failure what is wrong.
 * returns     0, -EINVAL or -ENOMEM.
 * context     any thread.
 */
int filter_compile(const char *text, const char *const *selectors, struct filter **out,
                   char error[FILTER_ERROR_MAX]);

/** Likewise, for one of several filters of a request. @budget  must outlive the filter. */
int filter_compile_within(const char *text, const char *const *selectors,
                          struct pattern_budget *budget, struct filter **out,
                          char error[FILTER_ERROR_MAX]);

/**
 * For a caller who may read no row: a filter that matches nothing, at a cost that the text cannot
 * raise. A short text is checked as by filter_compile(), but for its patterns; a long one is not.
 */
int filter_compile_barred(const char *text, const char *const *selectors, struct filter **out,
                          char error[FILTER_ERROR_MAX]);

/** Give the clock that bounds RE2's time over all rows; NULL is allowed for @filter. */
void filter_set_clock(struct filter *filter, uint64_t (*now_ns)(void));

/** Whether a filter is one of filter_compile_barred(); false for NULL. */
bool filter_is_barred(const struct filter *filter);

/** Whether a filter tests one of @fields, ended by NULL, or a member of one; false for NULL. */
bool filter_tests_any(const struct filter *filter, const char *const *fields);

/** Free a filter; NULL is allowed and does nothing. */
void filter_destroy(struct filter *take_filter);

/**
 * Whether an object, shown as the API shows it, satisfies the expression. All calls share one
 * budget for their patterns, so a filter serves one request; ask filter_failure() before answering.
 */
bool filter_matches(const struct filter *filter, const json_t *object);

/** Why filter_matches() could not decide, and has been false since; else NULL, also for NULL. */
const char *filter_failure(const struct filter *filter);

#endif
