#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/config/hcl/hcl_internal.h"

struct parser {
        struct hcl_lexer lexer;
        struct hcl_token token;
        size_t depth; // objects and lists that are open, the file included
        struct hcl_error *error;
};

static int fail(struct parser *parser, const struct hcl_token *token, const char *reason,
                enum hcl_kind got)
{
        return hcl_fail(parser->error, token->line, token->column, "%s%s", reason,
                        hcl_kind_name(got));
}

static int out_of_memory(struct parser *parser)
{
        hcl_fail(parser->error, parser->token.line, parser->token.column, "out of memory");
        return -ENOMEM;
}

static bool is_literal(enum hcl_kind kind)
{
        return kind == HCL_NUMBER || kind == HCL_FLOAT || kind == HCL_BOOL || kind == HCL_STRING ||
               kind == HCL_HEREDOC;
}

static bool is_plain(const json_t *value)
{
        return !json_is_object(value) && !json_is_array(value);
}

// Sets a key of an object, or combines the value with the one it has. Takes the value.
static int put(struct parser *parser, json_t *object, const char *key, json_t *take_value)
{
        json_t *old = json_object_get(object, key), *list;
        int ret;

        if (old == NULL || (is_plain(old) && is_plain(take_value)))
                return json_object_set_new(object, key, take_value) < 0 ? out_of_memory(parser) : 0;
        if (is_plain(old) || is_plain(take_value)) {
                json_decref(take_value);
                return hcl_fail(parser->error, parser->token.line, parser->token.column,
                                "key '%.100s' is given as a plain value and as a list or object",
                                key);
        }
        if (json_is_object(old)) {
                list = json_array();
                if (list == NULL || json_array_append(list, old) < 0 ||
                    json_object_set_new(object, key, list) < 0) {
                        json_decref(take_value);
                        return out_of_memory(parser);
                }
                old = list;
        }
        if (json_is_object(take_value))
                return json_array_append_new(old, take_value) < 0 ? out_of_memory(parser) : 0;
        ret = json_array_extend(old, take_value);
        json_decref(take_value);
        return ret < 0 ? out_of_memory(parser) : 0;
}

// Sets a value under a path of keys, making the objects in between. Takes the value.
static int put_path(struct parser *parser, json_t *object, const char *keys, size_t count,
                    json_t *take_value)
{
        const char *names[HCL_KEYS_MAX];

        for (size_t i = 0; i < count; i++) {
                names[i] = keys;
                keys += strlen(keys) + 1;
        }
        for (size_t i = count; i > 1; i--) {
                json_t *around = json_object();

                if (json_object_set_new(around, names[i - 1], take_value) < 0) {
                        json_decref(around);
                        return out_of_memory(parser);
                }
                take_value = around;
        }
        return put(parser, object, names[0], take_value);
}

static int next(struct parser *parser)
{
        return hcl_lexer_next(&parser->lexer, &parser->token);
}

// Keys before a value, each ending with a NUL.
struct key_list {
        char *text; // owned
        size_t size;
        size_t count;
};

static int add_key(struct parser *parser, struct key_list *keys)
{
        const struct hcl_token *token = &parser->token;
        const char *key = token->text;
        size_t length = token->length;
        json_t *value = NULL;
        char *text;
        int ret = 0;

        if (keys->count == HCL_KEYS_MAX)
                return hcl_fail(parser->error, token->line, token->column,
                                "more than %d keys before a value", HCL_KEYS_MAX);
        if (token->kind == HCL_STRING) {
                value = hcl_literal_value(token, parser->error);
                if (value == NULL)
                        return -EINVAL;
                key = json_string_value(value);
                length = json_string_length(value);
        }
        text = realloc(keys->text, keys->size + length + 1);
        if (text != NULL) {
                memcpy(text + keys->size, key, length);
                text[keys->size + length] = '\0';
                keys->text = text;
                keys->size += length + 1;
                keys->count++;
        } else {
                ret = out_of_memory(parser);
        }
        json_decref(value);
        return ret;
}

static int fail_keys(struct parser *parser, const struct hcl_token *first,
                     const struct key_list *keys)
{
        char joined[100];
        size_t length = keys->size - 1 < sizeof(joined) - 1 ? keys->size - 1 : sizeof(joined) - 1;

        for (size_t i = 0; i < length; i++)
                joined[i] = keys->text[i] == '\0' ? ' ' : keys->text[i];
        joined[length] = '\0';
        parser->error->discreet = "key expected start of object ('{') or assignment ('=')";
        return hcl_fail(parser->error, first->line, first->column,
                        "key '%s' expected start of object ('{') or assignment ('=')", joined);
}

// Reads the next token of a path: returns 0 for another key, 1 where the value begins.
static int step_keys(struct parser *parser, const struct hcl_token *first,
                     const struct key_list *keys)
{
        const struct hcl_token *token = &parser->token;

        switch (token->kind) {
        case HCL_IDENT:
        case HCL_STRING:
                return 0;
        case HCL_LBRACE:
                return keys->count > 0
                           ? 1
                           : fail(parser, token, "expected: IDENT | STRING got: ", HCL_LBRACE);
        case HCL_ASSIGN:
                if (keys->count == 1)
                        return 1;
                if (keys->count > 1)
                        return fail(parser, token,
                                    "nested object expected: LBRACE got: ", HCL_ASSIGN);
                return hcl_fail(parser->error, token->line, token->column,
                                "expected to find at least one object key");
        case HCL_EOF:
                if (keys->count > 0)
                        return fail_keys(parser, first, keys);
                // fall through
        default:
                return fail(parser, token,
                            "expected: IDENT | STRING | ASSIGN | LBRACE got: ", token->kind);
        }
}

// Reads one or more keys, up to the '=' or '{' after them. The caller frees the text, also after a
// failure.
static int read_keys(struct parser *parser, struct key_list *keys)
{
        struct hcl_token first = parser->token;
        int ret;

        while ((ret = step_keys(parser, &first, keys)) == 0) {
                ret = add_key(parser, keys);
                if (ret == 0)
                        ret = next(parser);
                if (ret < 0)
                        break;
        }
        return ret < 0 ? ret : 0;
}

// The readers of values begin at a value's first token and stop at its last.
static int read_value(struct parser *parser, json_t **out);

// Reads keys and their value. It is put when it is complete, as a repeated key needs it whole.
static int read_item(struct parser *parser, json_t *object)
{
        struct key_list keys = {0};
        json_t *value = NULL;
        int ret = read_keys(parser, &keys);

        if (ret == 0 && parser->token.kind == HCL_ASSIGN)
                ret = next(parser);
        if (ret == 0)
                ret = read_value(parser, &value);
        if (ret == 0)
                ret = put_path(parser, object, keys.text, keys.count, value);
        free(keys.text);
        return ret;
}

// Reads items up to a token of the kind @end. A comma may follow an item.
static int read_object(struct parser *parser, json_t *object, enum hcl_kind end)
{
        int ret = next(parser);

        while (ret == 0 && parser->token.kind != end) {
                if (parser->token.kind == HCL_EOF)
                        return fail(parser, &parser->token,
                                    "object expected closing RBRACE got: ", HCL_EOF);
                ret = read_item(parser, object);
                if (ret == 0)
                        ret = next(parser);
                if (ret == 0 && parser->token.kind == HCL_COMMA)
                        ret = next(parser);
        }
        return ret;
}

static int read_list(struct parser *parser, json_t *list)
{
        bool need_comma = false;
        int ret;

        while ((ret = next(parser)) == 0 && parser->token.kind != HCL_RBRACK) {
                const enum hcl_kind kind = parser->token.kind;
                json_t *value = NULL;

                if (kind == HCL_COMMA && need_comma) {
                        need_comma = false;
                        continue;
                }
                if (!is_literal(kind) && kind != HCL_LBRACE && kind != HCL_LBRACK)
                        return fail(parser, &parser->token,
                                    "unexpected token while parsing list: ", kind);
                if (need_comma)
                        return fail(parser, &parser->token,
                                    "error parsing list, expected comma or list end, got: ", kind);
                ret = read_value(parser, &value);
                if (ret < 0)
                        break;
                if (json_array_append_new(list, value) < 0)
                        return out_of_memory(parser);
                need_comma = true;
        }
        return ret;
}

// Reads a list, an object or the whole file, by the token that ends it.
static int read_container(struct parser *parser, enum hcl_kind end, json_t **out)
{
        json_t *value;
        int ret;

        if (parser->depth == HCL_DEPTH_MAX)
                return hcl_fail(parser->error, parser->token.line, parser->token.column,
                                "nested deeper than %d levels", HCL_DEPTH_MAX);
        value = end == HCL_RBRACK ? json_array() : json_object();
        if (value == NULL)
                return out_of_memory(parser);
        parser->depth++;
        ret = end == HCL_RBRACK ? read_list(parser, value) : read_object(parser, value, end);
        parser->depth--;
        if (ret == 0)
                *out = value;
        else
                json_decref(value);
        return ret;
}

static int read_value(struct parser *parser, json_t **out)
{
        const struct hcl_token *token = &parser->token;

        if (token->kind == HCL_LBRACE || token->kind == HCL_LBRACK)
                return read_container(parser, token->kind == HCL_LBRACE ? HCL_RBRACE : HCL_RBRACK,
                                      out);
        if (is_literal(token->kind)) {
                *out = hcl_literal_value(token, parser->error);
                return *out != NULL ? 0 : -EINVAL;
        }
        if (token->kind == HCL_IDENT)
                parser->error->discreet = "Unknown token: IDENT (a string needs quotes)";
        return hcl_fail(parser->error, token->line, token->column, "Unknown token: %s %.*s",
                        hcl_kind_name(token->kind), (int)(token->length < 60 ? token->length : 60),
                        token->text);
}

json_t *hcl_read(const char *text, size_t length, struct hcl_error *error)
{
        struct parser parser = {.error = error};
        json_t *root = NULL;

        *error = (struct hcl_error){.line = 1, .column = 1};
        hcl_lexer_init(&parser.lexer, text, length, error);
        return read_container(&parser, HCL_EOF, &root) == 0 ? root : NULL;
}
