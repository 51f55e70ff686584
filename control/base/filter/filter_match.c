#include <assert.h>
#include <string.h>

#include "control/base/filter/filter_internal.h"

struct filter_test {
        const struct filter_node *node;
        struct filter_work *work;
};

static bool regexp_matches(struct filter_work *work, const struct pattern *regexp, const char *text)
{
        int ret = work->error < 0
                      ? work->error
                      : pattern_match(regexp, text, strlen(text), work->budget, NULL, 0);

        if (ret < 0)
                work->error = ret;
        return ret > 0;
}

const char *filter_test_part(const struct filter_test *test, unsigned depth)
{
        return depth < test->node->path_len ? test->node->path[depth] : NULL;
}

const char *filter_test_wanted(const struct filter_test *test)
{
        const enum filter_operator op = test->node->op;

        return op == FILTER_IN || op == FILTER_NOT_IN ? test->node->value : NULL;
}

// The result of a test whose condition, without its "not", is @holds.
static bool verdict(const struct filter_test *test, bool holds)
{
        const enum filter_operator op = test->node->op;

        return holds != (op == FILTER_NOT_EQUAL || op == FILTER_NOT_IN ||
                         op == FILTER_NOT_MATCHES || op == FILTER_NOT_EMPTY);
}

bool filter_test_text(const struct filter_test *test, const char *text)
{
        const struct filter_node *node = test->node;

        // For a key that a map lacks Consul fails ==, in and "is not empty", and passes the rest.
        if (text == NULL)
                return node->op != FILTER_EQUAL && node->op != FILTER_IN &&
                       node->op != FILTER_NOT_EMPTY;
        if (node->op == FILTER_MATCHES || node->op == FILTER_NOT_MATCHES)
                return verdict(test, regexp_matches(test->work, node->regexp, text));
        return verdict(test, filter_test_wanted(test) != NULL ? strstr(text, node->value) != NULL
                                                              : strcmp(text, node->value) == 0);
}

bool filter_test_number(const struct filter_test *test, long long number)
{
        const struct filter_node *node = test->node;

        return verdict(test, number == (node->type == FILTER_BOOL ? node->flag : node->number));
}

bool filter_test_set(const struct filter_test *test, bool has_wanted, bool is_empty)
{
        return verdict(test, filter_test_wanted(test) != NULL ? has_wanted : is_empty);
}

static bool list_has(const json_t *list, const char *value)
{
        const json_t *item;
        size_t i;

        json_array_foreach(list, i, item)
        {
                const char *text = json_string_value(item);

                if (text != NULL && strcmp(text, value) == 0)
                        return true;
        }
        return false;
}

// A field that is not shown is empty.
static bool test_value(const struct filter_test *test, const json_t *value)
{
        const char *wanted = filter_test_wanted(test);

        if (value == NULL && test->node->in_map)
                return filter_test_text(test, NULL);
        switch (test->node->type) {
        case FILTER_TEXT:
                return filter_test_text(test,
                                        json_is_string(value) ? json_string_value(value) : "");
        case FILTER_NUMBER:
                return filter_test_number(test, json_integer_value(value));
        case FILTER_BOOL:
                return filter_test_number(test, json_is_true(value));
        default:
                return filter_test_set(test,
                                       wanted != NULL && (list_has(value, wanted) ||
                                                          json_object_get(value, wanted) != NULL),
                                       json_object_size(value) + json_array_size(value) == 0);
        }
}

static const json_t *descend(const json_t *value, const struct filter_node *node, size_t *depth)
{
        while (*depth < node->path_len && !json_is_array(value))
                value = json_object_get(value, node->path[(*depth)++]);
        return value;
}

// A field of a list's members passes when it does in one of them. A selector has at most one list.
bool filter_test_json(const struct filter_test *test, const json_t *object, unsigned first)
{
        const struct filter_node *node = test->node;
        size_t depth = first, i;
        const json_t *value = descend(object, node, &depth);
        const json_t *item;

        if (depth == node->path_len)
                return test_value(test, value);
        json_array_foreach(value, i, item)
        {
                size_t below = depth;

                if (test_value(test, descend(item, node, &below)))
                        return true;
        }
        return false;
}

static bool run_on_json(void *object, const struct filter_test *test,
                        const struct filter_binding *binding)
{
        (void)binding;
        return filter_test_json(test, object, 0);
}

bool filter_matches(const struct filter *filter, const json_t *object)
{
        return filter_matches_by(filter, run_on_json, (void *)object);
}

void filter_bind(struct filter *filter,
                 struct filter_binding (*bind)(const void *arg, const struct filter_test *test),
                 const void *arg)
{
        for (size_t i = 0; filter != NULL && i < filter->node_count; i++) {
                struct filter_node *node = &filter->nodes[i];

                if (node->path_len > 0)
                        node->binding = bind(arg, &(struct filter_test){node, filter->work});
        }
}

bool filter_matches_by(const struct filter *filter,
                       bool (*run)(void *arg, const struct filter_test *test,
                                   const struct filter_binding *binding),
                       void *arg)
{
        bool stack[FILTER_STACK_MAX + 1] = {false};
        size_t len = 0;

        if (filter->is_barred || filter->work->error < 0)
                return false;
        for (size_t i = 0; i < filter->node_count; i++) {
                const struct filter_node *node = &filter->nodes[i];

                if (node->op == FILTER_NOT) {
                        stack[len - 1] = !stack[len - 1];
                } else if (node->op == FILTER_AND || node->op == FILTER_OR) {
                        len--;
                        stack[len - 1] = node->op == FILTER_AND ? stack[len - 1] && stack[len]
                                                                : stack[len - 1] || stack[len];
                } else {
                        stack[len++] =
                            run(arg, &(struct filter_test){node, filter->work}, &node->binding);
                }
        }
        assert(len == 1);
        return stack[0] && filter->work->error == 0;
}

void filter_set_clock(struct filter *filter, uint64_t (*now_ns)(void))
{
        if (filter != NULL)
                filter->work->budget->now_ns = now_ns;
}

bool filter_is_barred(const struct filter *filter)
{
        return filter != NULL && filter->is_barred;
}

bool filter_has_patterns(const struct filter *filter)
{
        return filter != NULL && filter->work->budget->pattern_count > 0;
}

bool filter_tests_any(const struct filter *filter, const char *const *fields)
{
        for (size_t i = 0; filter != NULL && i < filter->node_count; i++) {
                const struct filter_node *node = &filter->nodes[i];

                for (size_t k = 0; node->path_len > 0 && fields[k] != NULL; k++) {
                        if (strcmp(node->path[0], fields[k]) == 0)
                                return true;
                }
        }
        return false;
}

const char *filter_failure(const struct filter *filter)
{
        return filter != NULL && filter->work->error < 0 ? pattern_strerror(filter->work->error)
                                                         : NULL;
}
