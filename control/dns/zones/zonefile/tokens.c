// Tokens, and the values that one token holds.

#include <stdio.h>

#include "control/dns/zones/zonefile/internal.h"

#define SHOWN_MAX 80u

bool zonefile_fail(struct zonefile *m, const struct zonefile_token *token, const char *reason)
{
        if (m->error[0] != '\0')
                return false;
        if (token == NULL)
                snprintf(m->error, sizeof(m->error), "%s", reason);
        else
                snprintf(m->error, sizeof(m->error), "'%.*s': %s",
                         (int)(token->length < SHOWN_MAX ? token->length : SHOWN_MAX), token->text,
                         reason);
        return false;
}

static bool is_line_end(const struct zonefile *m)
{
        return m->at == m->end || *m->at == '\n' || *m->at == '\r';
}

static void next_line(struct zonefile *m)
{
        if (m->at < m->end && *m->at == '\r')
                m->at++;
        if (m->at < m->end && *m->at == '\n')
                m->at++;
        m->line++;
}

// returns  whether a token follows in this entry.
static bool skip_blanks(struct zonefile *m)
{
        for (;;) {
                if (is_line_end(m)) {
                        if (!m->in_parentheses)
                                return false;
                        if (m->at == m->end) {
                                m->line = m->entry_line;
                                return zonefile_fail(m, NULL, "a parenthesis is not closed");
                        }
                        next_line(m);
                } else if (*m->at == ';') {
                        while (!is_line_end(m))
                                m->at++;
                } else if (*m->at == '(' || *m->at == ')') {
                        if (m->in_parentheses == (*m->at == '('))
                                return zonefile_fail(m, NULL, "parentheses do not match");
                        m->in_parentheses = *m->at++ == '(';
                } else if (*m->at == ' ' || *m->at == '\t') {
                        m->at++;
                } else {
                        return true;
                }
        }
}

static bool ends_word(char c)
{
        return c == ' ' || c == '\t' || c == ';' || c == '(' || c == ')';
}

bool zonefile_token(struct zonefile *m, struct zonefile_token *out)
{
        bool is_escaped = false;

        if (m->error[0] != '\0' || !skip_blanks(m))
                return false;
        out->is_quoted = *m->at == '"';
        m->at += out->is_quoted;
        for (out->text = m->at; !is_line_end(m); m->at++) {
                const char c = *m->at;

                if (!is_escaped && (c == '"' || (!out->is_quoted && ends_word(c))))
                        break;
                if (!out->is_quoted && (c < ' ' || c > '~'))
                        return zonefile_fail(
                            m, NULL,
                            "a character outside quotes is not printable ASCII (a "
                            "typographic quote or blank?); retype it, or write \\DDD");
                is_escaped = !is_escaped && c == '\\';
        }
        out->length = (size_t)(m->at - out->text);
        if (out->is_quoted && is_line_end(m))
                return zonefile_fail(m, NULL, "a quote is not closed");
        m->at += out->is_quoted;
        return true;
}

bool zonefile_expect(struct zonefile *m, struct zonefile_token *out)
{
        if (zonefile_token(m, out))
                return true;
        zonefile_fail(m, NULL, "a field is missing");
        return false;
}

bool zonefile_end_entry(struct zonefile *m)
{
        struct zonefile_token token;

        if (zonefile_token(m, &token))
                zonefile_fail(m, &token, "one field too many");
        if (m->error[0] != '\0')
                return false;
        next_line(m);
        return true;
}

bool zonefile_token_is(struct zonefile_token token, const char *upper)
{
        for (size_t i = 0; i < token.length; i++)
                if (upper[i] == '\0' ||
                    text_lower_byte((uint8_t)token.text[i]) != text_lower_byte((uint8_t)upper[i]))
                        return false;
        return upper[token.length] == '\0' && !token.is_quoted;
}

bool zonefile_token_is_class(struct zonefile_token token)
{
        return zonefile_token_is(token, "IN") || zonefile_token_is(token, "CLASS1");
}

bool zonefile_number(struct zonefile_token token, uint32_t max, uint32_t *out)
{
        uint64_t value = 0;

        for (size_t i = 0; i < token.length; i++) {
                if (!text_is_digit(token.text[i]))
                        return false;
                value = value * 10 + (uint64_t)(token.text[i] - '0');
                if (value > max)
                        return false;
        }
        *out = (uint32_t)value;
        return token.length > 0;
}

int zonefile_take_byte(struct zonefile_token *token)
{
        const char *text = token->text;
        uint32_t value = (uint8_t)text[0];
        size_t used = 1;

        if (value == '\\') {
                used = token->length > 1 && text_is_digit(text[1]) ? 4 : 2;
                if (token->length < used)
                        return -1;
                value = (uint8_t)text[1];
                if (used == 4 && !zonefile_number((struct zonefile_token){text + 1, 3, false},
                                                  UINT8_MAX, &value))
                        return -1;
        }
        token->text += used;
        token->length -= used;
        return (int)value;
}

bool zonefile_period(struct zonefile *m, struct zonefile_token token, uint32_t *out_s)
{
        static const char units[5] = {'s', 'm', 'h', 'd', 'w'};
        static const uint32_t unit_s[] = {1, 60, 3600, 86400, 604800};
        uint64_t sum_s = 0;
        size_t at = 0;

        do {
                struct zonefile_token digits = {.text = token.text + at};
                const char *unit = units;
                uint32_t count;

                for (; at < token.length && text_is_digit(token.text[at]); at++)
                        digits.length++;
                if (at < token.length)
                        unit = memchr(units, text_lower_byte((uint8_t)token.text[at++]),
                                      sizeof(units));
                if (unit == NULL || !zonefile_number(digits, UINT32_MAX, &count))
                        return zonefile_fail(m, &token, "not a time such as 300 or 1h30m");
                sum_s += (uint64_t)count * unit_s[unit - units];
                if (sum_s > INT32_MAX)
                        return zonefile_fail(m, &token, "more than 2147483647 seconds");
        } while (at < token.length);
        *out_s = (uint32_t)sum_s;
        return true;
}

static const char too_long[] = "a name has at most 255 bytes, a label 63";

static const char *take_label(struct zonefile_token *token, struct dns_name *name)
{
        uint8_t *length = &name->wire[name->length++];

        for (*length = 0; token->length > 0 && *token->text != '.'; ++*length) {
                const int byte = zonefile_take_byte(token);

                if (byte < 0)
                        return "bad escape";
                if (*length == DNS_LABEL_MAX || name->length >= DNS_NAME_MAX - 1)
                        return too_long;
                name->wire[name->length++] = text_lower_byte((uint8_t)byte);
        }
        return *length == 0 ? "a name has an empty label" : NULL;
}

const char *zonefile_name(struct zonefile_token token, const struct dns_name *origin,
                          struct dns_name *out)
{
        bool is_absolute = token.length == 1 && *token.text == '.';

        out->length = 0;
        if (!is_absolute && !zonefile_token_is(token, "@")) {
                do {
                        const char *fault = take_label(&token, out);

                        if (fault != NULL)
                                return fault;
                        is_absolute = token.length > 0 && zonefile_take_byte(&token) == '.';
                } while (token.length > 0);
        }
        if (!is_absolute)
                return dns_name_append_wire(out, origin->wire, origin->length) < 0 ? too_long
                                                                                   : NULL;
        out->wire[out->length++] = 0;
        return NULL;
}

bool zonefile_read_name(struct zonefile *m, struct zonefile_token token, struct dns_name *out)
{
        const char *fault = zonefile_name(token, &m->origin, out);

        return fault == NULL || zonefile_fail(m, &token, fault);
}
