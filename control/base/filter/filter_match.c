#include <assert.h>
#include <string.h>

#include "control/base/filter/filter_internal.h"

static bool regexp_matches(struct filter_work *work, const struct pattern *regexp, const char *text)
{
        int ret = work->error < 0
                      ? work->error
                      : pattern_match(regexp, text, strlen(text), work->budget, NULL, 0);

        if (ret < 0)
                work->error = ret;
        return ret > 0;
}

// A field that is not shown is empty.
static const char *text_of(const json_t *value)
{
        return json_is_string(value) ? json_string_value(value) : "";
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

static bool is_equal(const struct filter_node *node, const json_t *value)
{
        if (node->type == FILTER_NUMBER)
                return json_integer_value(value) == node->number;
        if (node->type == FILTER_BOOL)
                return json_is_true(value) == node->flag;
        return strcmp(text_of(value), node->value) == 0;
}

static bool is_in(const struct filter_node *node, const json_t *value)
{
        if (node->type == FILTER_LIST)
                return list_has(value, node->value);
        if (node->type == FILTER_MAP)
                return json_object_get(value, node->value) != NULL;
        return strstr(text_of(value), node->value) != NULL;
}

static bool is_empty(const json_t *value)
{
        return json_is_object(value) ? json_object_size(value) == 0 : json_array_size(value) == 0;
}

static bool test_value(struct filter_work *work, const struct filter_node *node,
                       const json_t *value)
{
        // For a key that a map lacks Consul fails ==, in and "is not empty", and passes the rest.
        if (value == NULL && node->in_map)
                return node->op != FILTER_EQUAL && node->op != FILTER_IN &&
                       node->op != FILTER_NOT_EMPTY;
        switch (node->op) {
        case FILTER_EQUAL:
                return is_equal(node, value);
        case FILTER_NOT_EQUAL:
                return !is_equal(node, value);
        case FILTER_IN:
                return is_in(node, value);
        case FILTER_NOT_IN:
                return !is_in(node, value);
        case FILTER_MATCHES:
                return regexp_matches(work, node->regexp, text_of(value));
        case FILTER_NOT_MATCHES:
                return !regexp_matches(work, node->regexp, text_of(value));
        case FILTER_EMPTY:
                return is_empty(value);
        case FILTER_NOT_EMPTY:
                return !is_empty(value);
        default:
                // A connective is not a test.
                assert(false);
                return false;
        }
}

static const json_t *descend(const json_t *value, const struct filter_node *node, size_t *depth)
{
        while (*depth < node->path_len && !json_is_array(value))
                value = json_object_get(value, node->path[(*depth)++]);
        return value;
}

// A field of a list's members passes when it does in one of them. A selector has at most one list.
static bool run_test(struct filter_work *work, const struct filter_node *node, const json_t *object)
{
        size_t depth = 0, i;
        const json_t *value = descend(object, node, &depth);
        const json_t *item;

        if (depth == node->path_len)
                return test_value(work, node, value);
        json_array_foreach(value, i, item)
        {
                size_t below = depth;

                if (test_value(work, node, descend(item, node, &below)))
                        return true;
        }
        return false;
}

bool filter_matches(const struct filter *filter, const json_t *object)
{
        bool stack[FILTER_STACK_MAX + 1] = {false};
        size_t len = 0;

        if (filter->is_barred)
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
                        stack[len++] = run_test(filter->work, node, object);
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
