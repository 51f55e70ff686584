#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/pattern/pattern.h"
#include "lictor/bytes.h"

struct row {
        const char *pattern, *text;
        int found;
        const char *groups[3];
};

// The results of FindStringSubmatch() in Go 1.26.
static const struct row go_rows[] = {
    {"a$", "a\n", 0, {"", "", ""}},
    {"(?m)a$", "a\n", 1, {"a", "", ""}},
    {"^.$", "\n", 0, {"", "", ""}},
    {"(?s)^.$", "\n", 1, {"\n", "", ""}},
    {"^a(.)(.)b$", "a\377\303b", 1, {"a\377\303b", "\377", "\303"}},
    {"\\x{fffd}(b)", "\377b", 1, {"\377b", "b", ""}},
    {"^(...)$", "\355\240\200", 1, {"\355\240\200", "\355\240\200", ""}},
    {"[^a]", "\200", 1, {"\200", "", ""}},
    {"(?i)k", "\342\204\252", 1, {"\342\204\252", "", ""}},
    {"(?i)\303\237", "SS", 0, {"", "", ""}},
    {"(?i)\317\203", "\317\202", 1, {"\317\202", "", ""}},
    {"\\s", "\013", 0, {"", "", ""}},
    {"[[:space:]]", "\013", 1, {"\013", "", ""}},
    {"\\v", "\n", 0, {"", "", ""}},
    {"\\w", "\303\251", 0, {"", "", ""}},
    {"\\pL+", "1\303\251a", 1, {"\303\251a", "", ""}},
    {"\\p{Greek}", "a\316\262", 1, {"\316\262", "", ""}},
    {"\\B", "a\303\251a", 0, {"", "", ""}},
    {"(b)\\B(c)", "abc", 1, {"bc", "b", "c"}},
    {"\\B\\Qc", "abc", 1, {"c", "", ""}},
    {"\\b\303\251", "a\303\251", 1, {"\303\251", "", ""}},
    {"(?U)(a+)(a*)", "aaa", 1, {"a", "a", ""}},
    {"(?<x>a)(?P<y>b)$", "ab\n", 0, {"", "", ""}},
    {"(?<x>a)(?<x>b)", "ab", 1, {"ab", "a", "b"}},
    {"[(?<x>]+", "x<?(P", 1, {"x<?(", "", ""}},
    {"[](?<x>]+", "]x", 1, {"]x", "", ""}},
    {"[[:digit:](?<x>]+", "1x", 1, {"1x", "", ""}},
    {"\\Q(?<x>\\E", "(?<x>", 1, {"(?<x>", "", ""}},
    {"\\(?<x>", "<x>", 1, {"<x>", "", ""}},
    {"a{,2}", "a{,2}", 1, {"a{,2}", "", ""}},
    {"^a{1000}", "aa", 0, {"", "", ""}},
    {"(a)|(b)", "b", 1, {"b", "", "b"}},
    {"(a*)*", "b", 1, {"", "", ""}},
    {"(a*)+", "aab", 1, {"aa", "aa", ""}},
    {"(|a)*", "aa", 1, {"", "", ""}},
    {"(?:(a)|(b))+", "ab", 1, {"ab", "a", "b"}},
    {"(a|ab)(c|bcd)", "abcd", 1, {"abcd", "a", "bcd"}},
    {"^geo-(.*?)-([^\\-]+?)$", "geo-db-x-main", 1, {"geo-db-x-main", "db-x", "main"}},
    {"", "", 1, {"", "", ""}},
    {"^(?:\\pL{1000}|a)$", "a\n", 0, {"", "", ""}},
    {"^(?:\\pL{1000}|a)$", "a", 1, {"a", "", ""}},
    {"^(([a-z0-9]+-?)+|.*:8080)$",
     "shop-frontend-production-0123456789abcdef:8080",
     1,
     {"shop-frontend-production-0123456789abcdef:8080",
      "shop-frontend-production-0123456789abcdef:8080", ""}},
};

static const struct row pcre2_rows[] = {
    {"^(?!db)(\\w+)", "web", 1, {"web", "web", ""}},
    {"^(?!db)", "db1", 0, {"", "", ""}},
    {"(?<=a)(.)", "a\377", 1, {"\377", "\377", ""}},
    {"(?<x>a)\\k<x>(b)(c)", "aabc", 1, {"aabc", "a", "b"}},
    {"a++a", "aaa", 0, {"", "", ""}},
    {"a{1001}|b", "b", 1, {"b", "", ""}},
};

static struct pattern *compile(const char *text, struct pattern_budget *budget)
{
        char error[PATTERN_ERROR_MAX];
        struct pattern *pattern;

        cr_assert_eq(pattern_compile(text, strlen(text), budget, &pattern, error), 0, "%.80s",
                     text);
        return pattern;
}

static void check_rows(const struct row *rows, size_t count)
{
        for (const struct row *row = rows; row < rows + count; row++) {
                struct pattern_budget budget = PATTERN_BUDGET(PATTERN_MESSAGE_STEPS);
                struct pattern *pattern = compile(row->pattern, &budget);
                size_t length = strlen(row->text);
                struct pattern_span groups[3];

                cr_expect_eq(pattern_match(pattern, row->text, length, &budget, NULL, 0),
                             row->found, "%s", row->pattern);
                cr_expect_eq(pattern_match(pattern, row->text, length, &budget, groups, 3),
                             row->found, "%s", row->pattern);
                for (size_t i = 0; i < 3; i++)
                        cr_expect(groups[i].length == strlen(row->groups[i]) &&
                                      memcmp(row->text + groups[i].start, row->groups[i],
                                             groups[i].length) == 0,
                                  "%s, group %zu", row->pattern, i);
                pattern_destroy(pattern);
        }
}

Test(pattern, results_are_those_of_go)
{
        check_rows(go_rows, ARRAY_LEN(go_rows));
}

Test(pattern, the_syntax_of_pcre2_works)
{
        check_rows(pcre2_rows, ARRAY_LEN(pcre2_rows));
}

Test(pattern, bad_syntax_is_refused_with_a_reason)
{
        static const char *const bad[] = {"(", "a)(\\B", "[a", "*", "\\", "(?<>a)", "\377"};

        for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
                struct pattern_budget budget = PATTERN_BUDGET(0);
                char error[PATTERN_ERROR_MAX] = "";
                struct pattern *pattern;

                cr_expect_eq(pattern_compile(bad[i], strlen(bad[i]), &budget, &pattern, error),
                             -EINVAL, "%s", bad[i]);
                cr_expect_neq(error[0], '\0');
        }
}

Test(pattern, all_matches_share_a_budget_of_backtracking)
{
        struct pattern_budget budget = PATTERN_BUDGET(1000);
        struct pattern *ahead = compile("^(?=a)", &budget),
                       *linear = compile("^(?<n>a+)+$", &budget);
        int ret = 1, count = 0;

        for (; ret == 1 && count <= 1000; count++)
                ret = pattern_match(ahead, "a", 1, &budget, NULL, 0);
        cr_expect_eq(ret, -E2BIG);
        cr_expect_gt(count, 100);
        cr_expect_eq(pattern_match(linear, "aaaa", 4, &budget, NULL, 0), 1);
        pattern_destroy(ahead);
        pattern_destroy(linear);
}

Test(pattern, a_pattern_too_long_for_callouts_has_a_budget_too)
{
        static char text[20000] = "^(?=a)(a+)+$|";
        const char *runaway = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!";
        struct pattern_budget budget = PATTERN_BUDGET(PATTERN_MESSAGE_STEPS);
        struct pattern *pattern;

        memset(text + strlen(text), 'b', 15000);
        pattern = compile(text, &budget);
        cr_expect_eq(pattern_match(pattern, "aaa", 3, &budget, NULL, 0), 1);
        cr_expect_eq(pattern_match(pattern, runaway, strlen(runaway), &budget, NULL, 0), -E2BIG);
        pattern_destroy(pattern);
}

Test(pattern, compiling_has_a_budget_that_many_small_patterns_fit_in)
{
        struct pattern_budget budget = PATTERN_BUDGET(0);
        char error[PATTERN_ERROR_MAX];
        struct pattern *pattern;
        int ret = 0;

        for (int i = 0; i < 2048; i++)
                pattern_destroy(compile("^web-[a-z0-9]+\\.example$", &budget));
        for (int i = 0; ret == 0 && i < 2048; i++) {
                ret = pattern_compile("\\pL{1000}", 9, &budget, &pattern, error);
                if (ret == 0)
                        pattern_destroy(pattern);
        }
        cr_expect_eq(ret, -E2BIG);
}

static uint64_t fake_now_ns, fake_search_ns;

static uint64_t fake_clock(void)
{
        return fake_now_ns += fake_search_ns;
}

Test(pattern, re2_pays_for_its_time_up_to_its_worst_case)
{
        static const struct {
                const char *pattern;
                size_t length;
                uint64_t search_ns;
                int least, most; // searches of 1,000 that fit the budget
        } rows[] = {
            {"[ab]{500}c", 100, 100, 1000, 1000},  // large, but quick
            {"[ab]{500}c", 100, 200000, 400, 500}, // large and slow
            {"a+c", 100, 1000000000, 1000, 1000},  // small, on a thread that was preempted
            {"[ab]{500}c", 50000, 100, 0, 0},      // one search might outlast the budget
        };
        static char text[50000];

        memset(text, 'a', sizeof(text));
        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                struct pattern_budget budget = PATTERN_BUDGET(PATTERN_MESSAGE_STEPS);
                struct pattern *pattern = compile(rows[i].pattern, &budget);
                int count = 0, ret = 0;

                budget.now_ns = fake_clock;
                fake_search_ns = rows[i].search_ns;
                while (count < 1000 &&
                       (ret = pattern_match(pattern, text, rows[i].length, &budget, NULL, 0)) == 0)
                        count++;
                cr_expect(count >= rows[i].least && count <= rows[i].most, "row %zu: %d", i, count);
                cr_expect_eq(ret, count < 1000 ? -E2BIG : 0);
                pattern_destroy(pattern);
        }
}

Test(pattern, what_is_short_but_slow_to_compile_is_charged_or_refused)
{
        static const struct {
                const char *head, *part;
                int count, verdict;
                uint64_t least_steps;
        } rows[] = {
            {"(?i)(?=a)", "[a-\\x{10ffff}]", 4, 0, 1000000},
            {"(?i)(?=a)", "[a-\\x{10ffff}]", 100, -E2BIG, 0},
            {"(?i)(?=a)", "[a-\\E\364\217\277\277]", 100, -E2BIG, 0},
            {"(?i)(?=a)", "[\320\260-\321\217]", 100, 0, 0},
            {"(?=a)", "[a-\\x{10ffff}]", 100, 0, 0},
            {"(?i)", "[a-\\x{10ffff}]", 100, 0, 100000},
            {"(?J)(?=a)", "(?<n>)", 1000, 0, 500000},
            {"", "[[:", 2000, -EINVAL, 300000},
            {"", "a?", 3000, 0, 1000000},
            {"", "a{0,1000}", 3, 0, 1000000},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                struct pattern_budget budget = PATTERN_BUDGET(0);
                char text[8192], error[PATTERN_ERROR_MAX];
                size_t used = (size_t)snprintf(text, sizeof(text), "%s", rows[i].head);
                struct pattern *pattern = NULL;

                for (int k = 0; k < rows[i].count; k++)
                        used +=
                            (size_t)snprintf(text + used, sizeof(text) - used, "%s", rows[i].part);
                cr_expect_eq(pattern_compile(text, used, &budget, &pattern, error), rows[i].verdict,
                             "row %zu", i);
                cr_expect_geq(PATTERN_COMPILE_STEPS - budget.compile_steps, rows[i].least_steps,
                              "row %zu", i);
                pattern_destroy(pattern);
        }
}
