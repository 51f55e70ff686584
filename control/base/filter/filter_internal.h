#ifndef LICTOR_FILTER_INTERNAL_H
#define LICTOR_FILTER_INTERNAL_H

#include <stddef.h>

#include "control/base/filter/filter.h"

#define FILTER_PATH_MAX 6
// Tests and connectives; each is run for each item of a list.
#define FILTER_NODE_MAX 4096
// Connectives that wait for what binds more tightly, and one more result than they need.
#define FILTER_STACK_MAX (2 * FILTER_DEPTH_MAX)

enum filter_type {
        FILTER_TEXT,
        FILTER_NUMBER,
        FILTER_BOOL,
        FILTER_LIST,    // of texts
        FILTER_MAP,     // of texts
        FILTER_OBJECTS, // a list of objects
        FILTER_STRUCT,  // an object of known fields; no test applies to it
};

enum filter_operator {
        FILTER_EQUAL,
        FILTER_NOT_EQUAL,
        FILTER_IN,
        FILTER_NOT_IN,
        FILTER_MATCHES,
        FILTER_NOT_MATCHES,
        FILTER_EMPTY,
        FILTER_NOT_EMPTY,
        FILTER_AND,
        FILTER_OR,
        FILTER_NOT,
        FILTER_PARENTHESIS, // only while parsing
};

// A test of a field, or an operator on the results before it: the program is in postfix order.
struct filter_node {
        enum filter_operator op;
        enum filter_type type;
        const char *path[FILTER_PATH_MAX];
        size_t path_len;
        bool in_map; // the last part is a key of a map, which may be missing
        const char *value;
        long long number;
        bool flag;
        struct pattern *regexp;
        struct filter_binding binding;
};

// What matching changes. It lies outside the filter, which callers hold as const.
struct filter_work {
        struct pattern_budget own, *budget;
        int error; // of pattern_match()
};

struct filter {
        struct filter_work *work;
        bool is_barred; // matches nothing, and has no patterns
        char *strings;  // holds the texts of paths and values
        size_t node_count, node_capacity;
        struct filter_node *nodes;
};

enum filter_token_kind {
        FILTER_TOKEN_END,
        FILTER_TOKEN_WORD,   // may be a selector, a value or a keyword
        FILTER_TOKEN_STRING, // quoted: only a value
        FILTER_TOKEN_EQUAL,
        FILTER_TOKEN_NOT_EQUAL,
        FILTER_TOKEN_OPEN,
        FILTER_TOKEN_CLOSE,
        FILTER_TOKEN_BAD,
};

struct filter_token {
        enum filter_token_kind kind;
        const char *text;
        const char *path[FILTER_PATH_MAX]; // of a word, as a selector
        size_t path_len;                   // 0: it cannot be one
};

struct filter_lexer {
        const char *cursor;
        char *free_space; // in the filter's strings, which are twice as long as the text
};

// filter_lexer.c
void filter_lexer_next(struct filter_lexer *lexer, struct filter_token *out);

// filter_select.c: the type of a path, or -1 when it is not among the selectors.
// *in_map: whether it ends in a key of a map.
int filter_select(const char *const *selectors, const char *const path[], size_t path_len,
                  bool *in_map);

#endif
