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

/** Whether it has regular expressions; false for NULL. */
bool filter_has_patterns(const struct filter *filter);

// --- Rows that are not JSON. Their owner finds the field of each test once, and then tests it.

struct filter_test;

// Where a test's field is, in the owner's own terms.
struct filter_binding {
        const void *field;
        unsigned owner, depth;
};

/** Bind each test. NULL is allowed for @filter. */
void filter_bind(struct filter *filter,
                 struct filter_binding (*bind)(const void *arg, const struct filter_test *test),
                 const void *arg);
/** As filter_matches(). @run  gives a test's result, by the functions below. */
bool filter_matches_by(const struct filter *filter,
                       bool (*run)(void *arg, const struct filter_test *test,
                                   const struct filter_binding *binding),
                       void *arg);

/** A part of a test's selector; NULL behind the last. */
const char *filter_test_part(const struct filter_test *test, unsigned depth);
/** The item or key that a test looks for; NULL if it asks whether there are any. */
const char *filter_test_wanted(const struct filter_test *test);
/** Test a text, NULL for a key that a map lacks; a number or boolean; a list or map. */
bool filter_test_text(const struct filter_test *test, const char *text);
bool filter_test_number(const struct filter_test *test, long long number);
bool filter_test_set(const struct filter_test *test, bool has_wanted, bool is_empty);
/** Test what the selector's parts from @first on name in an object, which may be NULL. */
bool filter_test_json(const struct filter_test *test, const json_t *object, unsigned first);

/** Why filter_matches() could not decide, and has been false since; else NULL, also for NULL. */
const char *filter_failure(const struct filter *filter);

#endif
