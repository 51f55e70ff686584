#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/filter/filter_grammar.h"
#include "control/base/filter/filter_internal.h"
#include "control/base/text/strconv.h"

// Operator precedence with two stacks (Dijkstra's shunting yard): tests go straight into the
// program, connectives wait on the stack until nothing that binds more tightly can follow.
struct parser {
        struct filter *filter;
        const char *const *selectors;
        char *error;
        struct filter_lexer lexer;
        struct filter_token token;
        enum filter_operator stack[FILTER_STACK_MAX];
        size_t stack_len;
};

// Of a barred caller's filter, which is parsed only for its errors.
#define BARRED_LENGTH_MAX 1024u

#define fail(parser, ...) error_set((parser)->error, FILTER_ERROR_MAX, __VA_ARGS__)

static void next(struct parser *parser)
{
        filter_lexer_next(&parser->lexer, &parser->token);
}

static bool is_keyword(const struct parser *parser, const char *keyword)
{
        return parser->token.kind == FILTER_TOKEN_WORD && strcmp(parser->token.text, keyword) == 0;
}

static bool accept(struct parser *parser, const char *keyword)
{
        if (!is_keyword(parser, keyword))
                return false;
        next(parser);
        return true;
}

static int emit(struct parser *parser, const struct filter_node *node)
{
        struct filter *filter = parser->filter;

        if (filter->node_count == FILTER_NODE_MAX)
                return fail(parser, "expression is too long");
        if (!ARRAY_TRY_RESERVE(filter->nodes, filter->node_count, filter->node_capacity))
                return fail(parser, "out of memory");
        filter->nodes[filter->node_count++] = *node;
        return 0;
}

static int binding(enum filter_operator op)
{
        return op == FILTER_NOT ? 3 : op == FILTER_AND ? 2 : op == FILTER_OR ? 1 : 0;
}

static int push(struct parser *parser, enum filter_operator op)
{
        if (parser->stack_len == sizeof(parser->stack) / sizeof(parser->stack[0]))
                return fail(parser, "expression is nested too deeply");
        parser->stack[parser->stack_len++] = op;
        return 0;
}

// Moves operators that bind at least as tightly from the stack into the program.
static int unwind(struct parser *parser, int strength)
{
        while (parser->stack_len > 0 && binding(parser->stack[parser->stack_len - 1]) >= strength) {
                const struct filter_node node = {.op = parser->stack[parser->stack_len - 1]};

                parser->stack_len--;
                if (emit(parser, &node) < 0)
                        return -EINVAL;
        }
        return 0;
}

// The operator after a field; its value, if it takes one, is the next token.
static int read_operator(struct parser *parser, enum filter_operator *op)
{
        bool negated;

        if (parser->token.kind == FILTER_TOKEN_EQUAL ||
            parser->token.kind == FILTER_TOKEN_NOT_EQUAL) {
                *op = parser->token.kind == FILTER_TOKEN_EQUAL ? FILTER_EQUAL : FILTER_NOT_EQUAL;
                next(parser);
                return 0;
        }
        if (accept(parser, "is")) {
                *op = accept(parser, "not") ? FILTER_NOT_EMPTY : FILTER_EMPTY;
                return accept(parser, "empty") ? 0 : fail(parser, "expected \"empty\"");
        }
        negated = accept(parser, "not");
        if (accept(parser, "in"))
                *op = negated ? FILTER_NOT_IN : FILTER_IN;
        else if (accept(parser, "contains"))
                *op = negated ? FILTER_NOT_IN : FILTER_IN;
        else if (accept(parser, "matches"))
                *op = negated ? FILTER_NOT_MATCHES : FILTER_MATCHES;
        else
                return fail(parser, "expected an operator");
        return 0;
}

static const char *const operator_names[] = {
    [FILTER_EQUAL] = "Equal",     [FILTER_NOT_EQUAL] = "Not Equal",
    [FILTER_IN] = "In",           [FILTER_NOT_IN] = "Not In",
    [FILTER_MATCHES] = "Matches", [FILTER_NOT_MATCHES] = "Not Matches",
    [FILTER_EMPTY] = "Is Empty",  [FILTER_NOT_EMPTY] = "Is Not Empty",
};

static bool is_allowed(enum filter_type type, enum filter_operator op)
{
        switch (op) {
        case FILTER_EQUAL:
        case FILTER_NOT_EQUAL:
                return type == FILTER_TEXT || type == FILTER_NUMBER || type == FILTER_BOOL;
        case FILTER_IN:
        case FILTER_NOT_IN:
                return type == FILTER_TEXT || type == FILTER_LIST || type == FILTER_MAP;
        case FILTER_MATCHES:
        case FILTER_NOT_MATCHES:
                return type == FILTER_TEXT;
        case FILTER_EMPTY:
        case FILTER_NOT_EMPTY:
                return type == FILTER_LIST || type == FILTER_MAP || type == FILTER_OBJECTS;
        default:
                return false;
        }
}

static const char *join_path(const struct filter_node *node, size_t count, char out[80])
{
        size_t used = 0;

        out[0] = '\0';
        for (size_t i = 0; i < count && used < 79; i++) {
                int length =
                    snprintf(out + used, 80 - used, "%s%s", i > 0 ? "." : "", node->path[i]);

                used += length > 0 ? (size_t)length : 0;
        }
        return out;
}

static int refuse_value(struct parser *parser, const struct filter_node *node, const char *type,
                        const char *fault)
{
        char path[80];

        return fail(parser,
                    "Failed to coerce value \"%.30s\" for selector \"%.60s\": strconv.Parse%s: "
                    "parsing \"%.30s\": %s",
                    node->value, join_path(node, node->path_len, path), type, node->value, fault);
}

static int convert_value(struct parser *parser, struct filter_node *node)
{
        char why[PATTERN_ERROR_MAX];
        char *end;

        if (node->type == FILTER_NUMBER) {
                errno = 0;
                node->number = strtoll(node->value, &end, 0);
                if (end == node->value || *end != '\0')
                        return refuse_value(parser, node, "Int", "invalid syntax");
                if (errno == ERANGE)
                        return refuse_value(parser, node, "Int", "value out of range");
        }
        if (node->type == FILTER_BOOL && !go_parse_bool(node->value, &node->flag))
                return refuse_value(parser, node, "Bool", "invalid syntax");
        if (!parser->filter->is_barred &&
            (node->op == FILTER_MATCHES || node->op == FILTER_NOT_MATCHES)) {
                int ret = pattern_compile(node->value, strlen(node->value),
                                          parser->filter->work->budget, &node->regexp, why);

                if (ret < 0 && ret != -EINVAL)
                        return fail(parser, "%s", why);
                if (ret < 0)
                        return fail(parser, "Failed to compile regular expression \"%.60s\"",
                                    node->value);
        }
        return 0;
}

// Look up the path's type; on failure report the part of it that exists.
static int resolve_path(struct parser *parser, struct filter_node *node)
{
        char path[80];
        size_t known = 1;
        bool in_map;
        int type = filter_select(parser->selectors, node->path, node->path_len, &node->in_map);

        if (type >= 0) {
                node->type = (enum filter_type)type;
                return 0;
        }
        while (known < node->path_len &&
               filter_select(parser->selectors, node->path, known, &in_map) >= 0)
                known++;
        return fail(parser, "Selector \"%.60s\" is not valid", join_path(node, known, path));
}

static int finish_test(struct parser *parser, const struct filter_token *field,
                       const struct filter_token *value, enum filter_operator op)
{
        struct filter_node node = {.op = op, .path_len = field->path_len, .value = value->text};
        char path[80];

        if (field->kind != FILTER_TOKEN_WORD || field->path_len == 0)
                return fail(parser, "\"%.60s\" is not a selector", field->text);
        memcpy(node.path, field->path, sizeof(node.path));
        if (resolve_path(parser, &node) < 0)
                return -EINVAL;
        if (!is_allowed(node.type, op))
                return fail(parser, "Invalid match operator \"%s\" for selector \"%.60s\"",
                            operator_names[op], join_path(&node, node.path_len, path));
        if (op != FILTER_EMPTY && op != FILTER_NOT_EMPTY && convert_value(parser, &node) < 0)
                return -EINVAL;
        if (emit(parser, &node) < 0) {
                pattern_destroy(node.regexp);
                return -EINVAL;
        }
        return 0;
}

static bool is_operand(const struct filter_token *token)
{
        return token->kind == FILTER_TOKEN_WORD || token->kind == FILTER_TOKEN_STRING;
}

// field op value, value in field, field is [not] empty
static int parse_test(struct parser *parser)
{
        const struct filter_token left = parser->token;
        struct filter_token right = {.text = ""};
        enum filter_operator op = FILTER_EQUAL;
        bool value_first;

        next(parser);
        value_first = is_keyword(parser, "in");
        if (!value_first && is_keyword(parser, "not")) {
                struct filter_lexer ahead = parser->lexer;
                struct filter_token after;

                filter_lexer_next(&ahead, &after);
                value_first = after.kind == FILTER_TOKEN_WORD && strcmp(after.text, "in") == 0;
        }
        if (read_operator(parser, &op) < 0)
                return -EINVAL;
        if (op != FILTER_EMPTY && op != FILTER_NOT_EMPTY) {
                right = parser->token;
                if (!is_operand(&right))
                        return fail(parser, "expected a value");
                next(parser);
        }
        return value_first ? finish_test(parser, &right, &left, op)
                           : finish_test(parser, &left, &right, op);
}

// A test with the "not"s and parentheses before it.
static int parse_operand(struct parser *parser)
{
        for (;;) {
                if (accept(parser, "not")) {
                        if (push(parser, FILTER_NOT) < 0)
                                return -EINVAL;
                } else if (parser->token.kind == FILTER_TOKEN_OPEN) {
                        next(parser);
                        if (push(parser, FILTER_PARENTHESIS) < 0)
                                return -EINVAL;
                } else {
                        break;
                }
        }
        if (!is_operand(&parser->token))
                return fail(parser, "expected a selector or a value");
        return parse_test(parser);
}

static int close_parentheses(struct parser *parser)
{
        while (parser->token.kind == FILTER_TOKEN_CLOSE) {
                next(parser);
                if (unwind(parser, 1) < 0)
                        return -EINVAL;
                if (parser->stack_len == 0)
                        return fail(parser, "unexpected \")\"");
                parser->stack_len--;
        }
        return 0;
}

static int parse(struct parser *parser)
{
        next(parser);
        for (;;) {
                enum filter_operator op;

                if (parse_operand(parser) < 0 || close_parentheses(parser) < 0)
                        return -EINVAL;
                if (parser->token.kind == FILTER_TOKEN_END)
                        break;
                if (accept(parser, "and"))
                        op = FILTER_AND;
                else if (accept(parser, "or"))
                        op = FILTER_OR;
                else
                        return fail(parser, "expected \"and\" or \"or\"");
                if (unwind(parser, binding(op)) < 0 || push(parser, op) < 0)
                        return -EINVAL;
        }
        if (unwind(parser, 1) < 0)
                return -EINVAL;
        return parser->stack_len == 0 ? 0 : fail(parser, "missing \")\"");
}

static int compile(const char *text, const char *const *selectors, struct pattern_budget *budget,
                   bool is_barred, struct filter **out, char error[FILTER_ERROR_MAX])
{
        const bool is_parsed = !is_barred || strlen(text) <= BARRED_LENGTH_MAX;
        struct parser parser = {.selectors = selectors, .error = error};
        struct filter *filter = calloc(1, sizeof(*filter));
        int ret = filter != NULL ? 0 : -ENOMEM;

        if (ret == 0 && is_parsed && strlen(text) > FILTER_LENGTH_MAX) {
                snprintf(error, FILTER_ERROR_MAX, "the filter is longer than %u bytes",
                         FILTER_LENGTH_MAX);
                ret = -EINVAL;
        }
        if (ret == 0 && is_parsed)
                ret = filter_check(text, error, FILTER_ERROR_MAX);
        if (ret < 0) {
                if (ret == -ENOMEM)
                        snprintf(error, FILTER_ERROR_MAX, "out of memory");
                free(filter);
                return ret;
        }
        // A word is stored whole and in parts, and twice when the parser looks ahead.
        filter->strings = malloc(4 * (is_parsed ? strlen(text) : 0) + 16);
        filter->work = calloc(1, sizeof(*filter->work));
        if (filter->strings == NULL || filter->work == NULL) {
                snprintf(error, FILTER_ERROR_MAX, "out of memory");
                filter_destroy(filter);
                return -ENOMEM;
        }
        filter->work->own = PATTERN_BUDGET(PATTERN_REQUEST_STEPS);
        filter->work->budget = budget != NULL ? budget : &filter->work->own;
        filter->is_barred = is_barred;
        parser.filter = filter;
        parser.lexer = (struct filter_lexer){text, filter->strings};
        if (is_parsed && parse(&parser) < 0) {
                filter_destroy(filter);
                return -EINVAL;
        }
        *out = filter;
        return 0;
}

int filter_compile_within(const char *text, const char *const *selectors,
                          struct pattern_budget *budget, struct filter **out,
                          char error[FILTER_ERROR_MAX])
{
        return compile(text, selectors, budget, false, out, error);
}

int filter_compile_barred(const char *text, const char *const *selectors, struct filter **out,
                          char error[FILTER_ERROR_MAX])
{
        return compile(text, selectors, NULL, true, out, error);
}

int filter_compile(const char *text, const char *const *selectors, struct filter **out,
                   char error[FILTER_ERROR_MAX])
{
        return compile(text, selectors, NULL, false, out, error);
}

void filter_destroy(struct filter *take_filter)
{
        if (take_filter == NULL)
                return;
        for (size_t i = 0; i < take_filter->node_count; i++)
                pattern_destroy(take_filter->nodes[i].regexp);
        free(take_filter->work);
        free(take_filter->nodes);
        free(take_filter->strings);
        free(take_filter);
}
