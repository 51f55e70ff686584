// From a filter's text to postfix steps, by Dijkstra's shunting yard.

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "dataplane/capture/dissect.h"
#include "dataplane/capture/filter.h"
#include "dataplane/dns/dns_types.h"
#include "lictor/bytes.h"

#define BLANKS      " \t\r\n"
#define SIGNS       "=!~<>"
#define PARENTHESIS UINT8_MAX // among the waiting operators
#define UNEQUAL     (CAPTURE_LESS | CAPTURE_MORE)

enum value_kind { NO_VALUE, NAME, ADDRESS, MNEMONIC, NUMBER };

static int drop_parse(const char *name)
{
        for (unsigned reason = 0; reason < DROP_REASON_COUNT; reason++) {
                const char *known = dissect_drop_name(reason);

                if (known != NULL && strcasecmp(known, name) == 0)
                        return (int)reason;
        }
        return -1;
}

static const struct field {
        const char *word;
        enum capture_opcode opcode;
        enum value_kind kind;
        int (*parse)(const char *mnemonic); // returns  its number, or -1
        const char *expected;
} fields[] = {
    {"name", CAPTURE_NAME, NAME, NULL,
     "expected a name; write other bytes than a-z, 0-9, -, _ and * as \\DDD"},
    {"type", CAPTURE_TYPE, MNEMONIC, dns_type_parse, "expected a type such as A, SRV or 65"},
    {"rcode", CAPTURE_RCODE, MNEMONIC, dns_rcode_parse,
     "expected a response code such as noerror, nxdomain or 5"},
    {"drop", CAPTURE_DROP, MNEMONIC, drop_parse,
     "expected a reason such as denied or client_rate; \"dropped\" matches all"},
    {"client", CAPTURE_CLIENT, ADDRESS, NULL, "expected an address or a network"},
    {"server", CAPTURE_SERVER, ADDRESS, NULL, "expected an address or a network"},
    {"port", CAPTURE_PORT, NUMBER, NULL, "expected a number up to 65535"},
    {"size", CAPTURE_SIZE, NUMBER, NULL, "expected a number up to 65535"},
    {"answers", CAPTURE_ANSWERS, NUMBER, NULL, "expected a number up to 65535"},
    {"dropped", CAPTURE_IS_DROPPED, NO_VALUE, NULL, NULL},
    {"truncated", CAPTURE_IS_TRUNCATED, NO_VALUE, NULL, NULL},
    {"slow", CAPTURE_IS_SLOW, NO_VALUE, NULL, NULL},
    {"tcp", CAPTURE_IS_TCP, NO_VALUE, NULL, NULL},
    {"udp", CAPTURE_IS_UDP, NO_VALUE, NULL, NULL},
};

struct parser {
        const char *token;
        size_t length; // of the token; 0 at the end
        const char *error;
        struct capture_filter *filter;
        uint8_t waiting[CAPTURE_STEP_MAX];
        unsigned waiting_count;
};

static void advance(struct parser *p)
{
        p->token += p->length;
        p->token += strspn(p->token, BLANKS);
        p->length = *p->token == '(' || *p->token == ')' ? 1 : strspn(p->token, SIGNS);
        if (p->length == 0)
                p->length = strcspn(p->token, BLANKS SIGNS "()");
}

static bool is(const struct parser *p, const char *word)
{
        return strlen(word) == p->length && strncasecmp(p->token, word, p->length) == 0;
}

static bool fail(struct parser *p, const char *error)
{
        p->error = error;
        return false;
}

static bool read_number(const char *text, unsigned max, uint16_t *out)
{
        char *end;
        const unsigned long number = strtoul(text, &end, 10);

        *out = (uint16_t)number;
        return isdigit((unsigned char)*text) && *end == '\0' && number <= max;
}

static bool read_address(struct capture_step *step)
{
        const bool is_ipv6 = strchr(step->text, ':') != NULL;
        char *slash = strchr(step->text, '/');

        step->ip_version = is_ipv6 ? 6 : 4;
        step->number = is_ipv6 ? 128 : 32;
        if (slash != NULL)
                *slash = '\0';
        return inet_pton(is_ipv6 ? AF_INET6 : AF_INET, step->text, step->address) == 1 &&
               (slash == NULL || read_number(slash + 1, step->number, &step->number));
}

static bool read_mnemonic(const struct field *field, struct capture_step *step)
{
        const int number = field->parse(step->text);

        step->number = (uint16_t)number;
        return number >= 0 || (field->opcode != CAPTURE_DROP &&
                               read_number(step->text, UINT16_MAX, &step->number));
}

// A pattern with other characters than dissect_name() writes could never match.
static bool read_name(struct capture_step *step, size_t length)
{
        if (strspn(step->text, "abcdefghijklmnopqrstuvwxyz0123456789-_*.\\") != length)
                return false;
        if ((step->comparison & CAPTURE_SUBSTRING) == 0 && length > 1 &&
            step->text[length - 1] == '.')
                step->text[length - 1] = '\0';
        return true;
}

static bool read_value(const struct parser *p, const struct field *field, struct capture_step *step)
{
        const bool is_quoted = p->length >= 2 && (*p->token == '"' || *p->token == '\'') &&
                               p->token[p->length - 1] == *p->token;
        const size_t length = is_quoted ? p->length - 2 : p->length;

        if (length == 0 || length >= sizeof(step->text))
                return false;
        for (size_t i = 0; i < length; i++)
                step->text[i] = (char)tolower((unsigned char)p->token[i + is_quoted]);
        switch (field->kind) {
        case NAME:
                return read_name(step, length);
        case ADDRESS:
                return read_address(step);
        case MNEMONIC:
                return read_mnemonic(field, step);
        default:
                return read_number(step->text, UINT16_MAX, &step->number);
        }
}

static bool read_comparison(struct parser *p, enum value_kind kind, struct capture_step *step)
{
        static const struct {
                const char *sign;
                uint8_t comparison;
                enum value_kind only; // NO_VALUE: for all kinds
        } signs[] = {
            {"=", CAPTURE_EQUAL, NO_VALUE},
            {"==", CAPTURE_EQUAL, NO_VALUE},
            {"!=", UNEQUAL, NO_VALUE},
            {"~", CAPTURE_SUBSTRING | CAPTURE_EQUAL, NAME},
            {"!~", CAPTURE_SUBSTRING | UNEQUAL, NAME},
            {"<", CAPTURE_LESS, NUMBER},
            {"<=", CAPTURE_LESS | CAPTURE_EQUAL, NUMBER},
            {">", CAPTURE_MORE, NUMBER},
            {">=", CAPTURE_MORE | CAPTURE_EQUAL, NUMBER},
        };

        for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
                if (is(p, signs[i].sign) && (signs[i].only == NO_VALUE || signs[i].only == kind)) {
                        step->comparison = signs[i].comparison;
                        return true;
                }
        }
        return fail(p, kind == NAME     ? "expected =, !=, ~ or !~"
                       : kind == NUMBER ? "expected =, !=, <, <=, > or >="
                                        : "expected = or !=");
}

// Waiting operators count, so that there is a step for each of them later.
static bool has_room(struct parser *p)
{
        return p->filter->step_count + p->waiting_count < CAPTURE_STEP_MAX ||
               fail(p, "more than 48 conditions and operators");
}

static bool read_condition(struct parser *p)
{
        const struct field *field = fields;
        struct capture_step *step;

        while (!is(p, field->word))
                if (++field == fields + ARRAY_LEN(fields))
                        return fail(p, "expected name, type, rcode, client, server, port, size, "
                                       "answers, drop, dropped, truncated, slow, tcp or udp");
        if (!has_room(p))
                return false;
        step = &p->filter->steps[p->filter->step_count++];
        step->opcode = (uint8_t)field->opcode;
        if (field->opcode == CAPTURE_NAME || field->opcode == CAPTURE_TYPE)
                p->filter->reads_question = true;
        if (field->kind == NO_VALUE)
                return true;
        advance(p);
        if (!read_comparison(p, field->kind, step))
                return false;
        advance(p);
        return read_value(p, field, step) || fail(p, field->expected);
}

static bool push(struct parser *p, uint8_t opcode)
{
        if (!has_room(p))
                return false;
        p->waiting[p->waiting_count++] = opcode;
        advance(p);
        return true;
}

// Emit the operators since the last parenthesis that bind at least as tightly as this one.
static void emit_waiting(struct parser *p, uint8_t opcode)
{
        for (; p->waiting_count > 0; p->waiting_count--) {
                const uint8_t top = p->waiting[p->waiting_count - 1];

                if (top == PARENTHESIS || top < opcode)
                        return;
                p->filter->steps[p->filter->step_count++].opcode = top;
        }
}

// A condition with any "not" and "(" before it and any ")" behind it.
static bool read_operand(struct parser *p)
{
        while (is(p, "not") || is(p, "("))
                if (!push(p, is(p, "(") ? PARENTHESIS : CAPTURE_NOT))
                        return false;
        if (!read_condition(p))
                return false;
        for (advance(p); is(p, ")"); advance(p)) {
                emit_waiting(p, CAPTURE_OR);
                if (p->waiting_count == 0)
                        return fail(p, "this ) closes nothing");
                p->waiting_count--;
        }
        return true;
}

static bool read_expression(struct parser *p)
{
        while (read_operand(p)) {
                const uint8_t opcode = is(p, "and") ? CAPTURE_AND : CAPTURE_OR;

                emit_waiting(p, opcode);
                if (p->length == 0)
                        return p->waiting_count == 0 || fail(p, "expected )");
                if (!is(p, "and") && !is(p, "or"))
                        return fail(p, "expected \"and\" or \"or\"");
                if (!push(p, opcode))
                        break;
        }
        return false;
}

int capture_filter_compile(const char *text, struct capture_filter *out,
                           struct capture_filter_error *error)
{
        struct parser p = {.token = text, .filter = out};

        memset(out, 0, sizeof(*out));
        advance(&p);
        if (p.length == 0 || read_expression(&p))
                return 0;
        *error = (struct capture_filter_error){(size_t)(p.token - text), p.error};
        return -EINVAL;
}
