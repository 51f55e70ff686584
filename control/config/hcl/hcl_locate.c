// The line of a key. Values keep no positions, so the text is scanned again when one is wanted.

#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/config/hcl/hcl_internal.h"

#define PATH_SIZE 512

// Keys in lower case and without underscores, each after a dot.
struct path {
        char text[PATH_SIZE];
        size_t length; // PATH_SIZE when it was too long
};

struct scan {
        struct path path;
        struct {
                size_t path_length;
                bool is_list;
        } open[HCL_DEPTH_MAX];
        size_t depth;
        bool wants_value;
};

static void append(struct path *path, const char *text, size_t length)
{
        for (size_t i = 0; i < length && path->length < PATH_SIZE; i++) {
                if (text[i] != '_' && text[i] != '"')
                        path->text[path->length++] = (char)text_lower_byte((uint8_t)text[i]);
        }
}

// "a[1].b[key]" becomes ".a.b.key".
static void fold(const char *text, struct path *out)
{
        append(out, ".", 1);
        for (; *text != '\0'; text++) {
                const size_t digits = *text == '[' ? strspn(text + 1, "0123456789") : 0;

                if (digits > 0 && text[digits + 1] == ']')
                        text += digits + 1;
                else if (*text != ']')
                        append(out, *text == '[' ? "." : text, 1);
        }
}

// JSON's colon is no token of HCL.
static bool skip_colon(struct hcl_lexer *lexer)
{
        size_t at = lexer->at;

        while (at < lexer->length && (lexer->text[at] == ' ' || lexer->text[at] == '\t'))
                at++;
        if (at == lexer->length || lexer->text[at] != ':')
                return false;
        lexer->at = at + 1;
        return true;
}

// returns  whether the token was a key, which is now the end of the path.
static bool step(struct scan *scan, const struct hcl_token *token)
{
        const enum hcl_kind kind = token->kind;
        const bool is_value = scan->wants_value || scan->open[scan->depth].is_list;

        scan->wants_value = kind == HCL_ASSIGN;
        if (kind == HCL_ASSIGN)
                return false;
        if (!is_value && (kind == HCL_IDENT || kind == HCL_STRING)) {
                append(&scan->path, ".", 1);
                append(&scan->path, token->text, token->length);
                return true;
        }
        if (kind == HCL_LBRACE || kind == HCL_LBRACK) {
                scan->depth++;
                scan->open[scan->depth].path_length = scan->path.length;
                scan->open[scan->depth].is_list = kind == HCL_LBRACK;
        } else if ((kind == HCL_RBRACE || kind == HCL_RBRACK) && scan->depth > 0) {
                scan->depth--;
        }
        scan->path.length = scan->open[scan->depth].path_length;
        return false;
}

unsigned hcl_locate(const char *text, size_t length, const char *path, size_t earlier)
{
        struct path wanted = {0};
        struct scan scan = {0};
        struct hcl_lexer lexer;
        struct hcl_error error;
        struct hcl_token token;

        fold(path, &wanted);
        hcl_lexer_init(&lexer, text, length, &error);
        while (scan.depth + 1 < HCL_DEPTH_MAX && hcl_lexer_next(&lexer, &token) == 0 &&
               token.kind != HCL_EOF) {
                if (!step(&scan, &token))
                        continue;
                if (scan.path.length == wanted.length &&
                    memcmp(scan.path.text, wanted.text, wanted.length) == 0 && earlier-- == 0)
                        return token.line;
                scan.wants_value = skip_colon(&lexer);
        }
        return 0;
}
