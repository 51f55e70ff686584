// $GENERATE START-STOP[/STEP] OWNER [TTL] [CLASS] TYPE DATA, as BIND has it: the rest of the entry
// is kept as a pattern, and written out as an ordinary line for each number.

#include <stdio.h>

#include "control/dns/zones/zonefile/internal.h"

#define RECORDS_MAX 65536u
#define WIDTH_MAX   127u

// ${OFFSET,WIDTH,BASE}
struct modifier {
        int64_t offset;
        uint32_t width;
        char base;
};

static bool take_char(struct zonefile_token *rest, char wanted)
{
        if (rest->length == 0 || *rest->text != wanted)
                return false;
        rest->text++;
        rest->length--;
        return true;
}

static bool take_number(struct zonefile_token *rest, uint32_t max, uint32_t *out)
{
        struct zonefile_token digits = {.text = rest->text};

        while (digits.length < rest->length && text_is_digit(rest->text[digits.length]))
                digits.length++;
        rest->text += digits.length;
        rest->length -= digits.length;
        return zonefile_number(digits, max, out);
}

static void put(struct zonefile *m, struct zonefile_line *line, char c)
{
        if (line->length < sizeof(line->text))
                line->text[line->length++] = c;
        else
                zonefile_fail(m, NULL, "a generated record has at most 2048 characters");
}

// The quotes around a token are gone, so those inside lose their escapes.
static void put_token(struct zonefile *m, struct zonefile_line *line, struct zonefile_token token)
{
        for (size_t i = 0; i < token.length; i++) {
                if (token.text[i] == '\\' && i + 1 < token.length) {
                        i++;
                        if (token.text[i] != '"' || !token.is_quoted)
                                put(m, line, '\\');
                }
                put(m, line, token.text[i]);
        }
        put(m, line, ' ');
}

static bool read_range(struct zonefile *m, struct zonefile_token token)
{
        struct zonefile_generator *g = &m->generator;
        struct zonefile_token rest = token;
        uint32_t stop;

        g->step = 1;
        if (!take_number(&rest, INT32_MAX, &g->next) || !take_char(&rest, '-') ||
            !take_number(&rest, INT32_MAX, &stop) ||
            (take_char(&rest, '/') && !take_number(&rest, INT32_MAX, &g->step)) ||
            rest.length > 0 || stop < g->next || g->step == 0)
                return zonefile_fail(m, &token, "not a range such as 1-20 or 0-254/2");
        g->left = (stop - g->next) / g->step + 1;
        return g->left <= RECORDS_MAX || zonefile_fail(m, &token, "more than 65536 records");
}

bool zonefile_read_generate(struct zonefile *m)
{
        struct zonefile_line *pattern = &m->generator.pattern;
        struct zonefile_token token;

        if (!zonefile_expect(m, &token) || !read_range(m, token) || !zonefile_expect(m, &token))
                return false;
        m->generator.owner = m->owner;
        pattern->length = 0;
        do {
                put_token(m, pattern, token);
                if (!zonefile_expect(m, &token))
                        return false;
        } while (text_is_digit(token.text[0]) || zonefile_token_is_class(token));
        put_token(m, pattern, token);
        if (!zonefile_expect(m, &token))
                return false;
        put_token(m, pattern, token);
        return !zonefile_token(m, &token) ||
               zonefile_fail(m, &token, "$GENERATE takes data of several fields in quotes");
}

// @rest  behind the opening brace.
static bool take_modifier(struct zonefile_token *rest, struct modifier *out)
{
        const bool is_negative = !take_char(rest, '+') && take_char(rest, '-');
        uint32_t offset;

        if (!take_number(rest, INT32_MAX, &offset) ||
            (take_char(rest, ',') && !take_number(rest, WIDTH_MAX, &out->width)))
                return false;
        out->offset = is_negative ? -(int64_t)offset : offset;
        if (!take_char(rest, ','))
                return take_char(rest, '}');
        for (const char *base = "doxXnN"; *base != '\0'; base++) {
                out->base = *base;
                if (take_char(rest, *base))
                        return take_char(rest, '}');
        }
        return false;
}

// The lowest first, as in ip6.arpa. The dots count towards the width.
static void put_nibbles(struct zonefile *m, struct zonefile_line *line, uint32_t value,
                        struct modifier how)
{
        const char *digits = how.base == 'n' ? "0123456789abcdef" : "0123456789ABCDEF";

        for (uint32_t i = 0; i == 0 || i < how.width || value != 0; i++) {
                if (i % 2 == 1) {
                        put(m, line, '.');
                        continue;
                }
                put(m, line, digits[value & 15]);
                value >>= 4;
        }
}

// @rest  behind a dollar sign.
static void put_number(struct zonefile *m, struct zonefile_line *line, struct zonefile_token *rest)
{
        struct modifier how = {.base = 'd'};
        char text[WIDTH_MAX + 1];
        uint32_t value;

        if (take_char(rest, '{') && !take_modifier(rest, &how))
                zonefile_fail(m, NULL, "not a modifier such as ${-1}, ${0,3} or ${0,2,x}");
        if (m->generator.next + how.offset < 0)
                zonefile_fail(m, NULL, "an offset makes a number negative");
        value = (uint32_t)(m->generator.next + how.offset);
        if (how.base == 'n' || how.base == 'N') {
                put_nibbles(m, line, value, how);
                return;
        }
        snprintf(text, sizeof(text),
                 how.base == 'd'   ? "%0*u"
                 : how.base == 'o' ? "%0*o"
                 : how.base == 'x' ? "%0*x"
                                   : "%0*X",
                 (int)how.width, value);
        for (const char *at = text; *at != '\0'; at++)
                put(m, line, *at);
}

void zonefile_generate(struct zonefile *m, struct zonefile_line *out)
{
        struct zonefile_generator *g = &m->generator;
        struct zonefile_token rest = {g->pattern.text, g->pattern.length, false};
        bool is_escaped = false;

        out->length = 0;
        while (rest.length > 0) {
                const char c = *rest.text++;

                rest.length--;
                if (c == '$' && !is_escaped && !take_char(&rest, '$'))
                        put_number(m, out, &rest);
                else
                        put(m, out, c);
                is_escaped = !is_escaped && c == '\\';
        }
        g->next += g->step;
        g->left--;
}
