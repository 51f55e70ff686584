// Some resolvers discard a whole answer for one malformed NAPTR record, so none is served. The
// expression is checked, not compiled: a million of them load, and registrations bring their own.

#include <stdlib.h>

#include "control/dns/zones/zonefile/internal.h"

#define REPEAT_MAX 255u // POSIX's RE_DUP_MAX

// Cut a text at its next delimiter. returns  what follows, or NULL without one.
static char *cut(char *text, char delimiter)
{
        for (; *text != '\0'; text++) {
                if (*text == delimiter) {
                        *text = '\0';
                        return text + 1;
                }
                text += text[0] == '\\' && text[1] != '\0';
        }
        return NULL;
}

// returns  the length of the character class that a text begins with, or 0.
static size_t class_length(const char *text)
{
        static const char *const classes[] = {"[:alnum:]", "[:alpha:]", "[:blank:]", "[:cntrl:]",
                                              "[:digit:]", "[:graph:]", "[:lower:]", "[:print:]",
                                              "[:punct:]", "[:space:]", "[:upper:]", "[:xdigit:]"};

        for (size_t i = 0; i < ARRAY_LEN(classes); i++)
                if (strncmp(text, classes[i], strlen(classes[i])) == 0)
                        return strlen(classes[i]);
        return 0;
}

// @at  behind a '['. returns  its ']', or NULL.
static const char *end_of_set(const char *at)
{
        const char *const first = at + (*at == '^');
        size_t length;

        for (at = first; *at != ']' || at == first; at += length) {
                if (*at == '\0' || (*at == '-' && at > first && at[1] != ']'))
                        return NULL;
                if (at[0] == '[' && strchr(":.=", at[1]) != NULL)
                        length = class_length(at);
                else if (at[1] == '-' && at[2] != ']')
                        length = (uint8_t)at[2] >= (uint8_t)at[0] && at[2] != '[' ? 3 : 0;
                else
                        length = 1;
                if (length == 0)
                        return NULL;
        }
        return at;
}

// @at  behind a '{'. returns  its '}', or NULL.
static const char *end_of_bound(const char *at)
{
        char *end;
        const unsigned long least = strtoul(at, &end, 10);
        unsigned long most = least;

        if (*end == ',' && text_is_digit(*++end))
                most = strtoul(end, &end, 10);
        return text_is_digit(*at) && *end == '}' && least <= most && most <= REPEAT_MAX ? end
                                                                                        : NULL;
}

static const char *pattern_fault(const char *at, int *group_count)
{
        bool has_atom = false, is_empty = true;
        int depth = 0;

        for (; *at != '\0'; at++) {
                const char c = *at;
                const bool repeats = c == '*' || c == '+' || c == '?' || c == '{';

                if (repeats && !has_atom)
                        return "the regexp repeats nothing; a plus sign is \\+, in zone files "
                               "\\\\+";
                if ((c == '|' || c == ')') && is_empty)
                        break;
                is_empty = c == '(' || c == '|';
                has_atom = !repeats && !is_empty && c != '^' && c != '$';
                *group_count += c == '(';
                depth += (c == '(') - (c == ')');
                if (c == '[')
                        at = end_of_set(at + 1);
                else if (c == '{')
                        at = end_of_bound(at + 1);
                else if (c == '\\')
                        at = at[1] == '\0' || text_is_digit(at[1]) ? NULL : at + 1;
                if (at == NULL || depth < 0)
                        break;
        }
        return at == NULL || depth != 0 || is_empty ? "the regexp is no POSIX extended expression"
                                                    : NULL;
}

static const char *regexp_fault(const uint8_t *string)
{
        char text[UINT8_MAX + 1], *substitute;
        const char *flags, *fault;
        int group_count = 0;

        memcpy(text, string + 1, string[0]);
        text[string[0]] = '\0';
        if (strlen(text) != string[0] || strchr("0123456789i\\", text[0]) != NULL ||
            (substitute = cut(text + 1, text[0])) == NULL ||
            (flags = cut(substitute, text[0])) == NULL || flags[*flags == 'i'] != '\0')
                return "the regexp is not of the form !PATTERN!SUBSTITUTE!";
        fault = pattern_fault(text + 1, &group_count);
        for (const char *at = substitute; fault == NULL && *at != '\0'; at++)
                if (*at == '\\' && text_is_digit(*++at) && (*at == '0' || *at - '0' > group_count))
                        fault = "the regexp refers to a group that it does not have";
        return fault;
}

const char *zonefile_naptr_fault(const uint8_t *data)
{
        const uint8_t *flags = data + 4, *service = flags + *flags + 1;
        const uint8_t *regexp = service + *service + 1, *replacement = regexp + *regexp + 1;

        for (unsigned i = 1; i <= *flags; i++)
                if (!text_is_letter((char)flags[i]) && !text_is_digit((char)flags[i]))
                        return "the flags of a NAPTR record are letters and digits";
        if (*regexp == 0)
                return NULL;
        if (*replacement != 0)
                return "a NAPTR record with a regexp has '.' as its replacement";
        return regexp_fault(regexp);
}
