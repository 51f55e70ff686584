#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/pattern/pattern_internal.h"

// What RE2's parser spends on a byte, on a class of Unicode, on another class or range that it may
// fold, and on each copy that a counted repetition makes. A step is about 15 ns.
#define BYTE_STEPS          4u
#define UNICODE_CLASS_STEPS 10000u
#define RANGE_STEPS         100u
#define COPY_STEPS          4u
#define REPEAT_MAX          1000u
// RE2 joins "a?a?" and "a{0,9}a{0,9}" into one chain of options, at the square of its length.
#define OPTION_PAIRS_PER_STEP 8u
// To fold a range RE2 goes through its table of cases, and PCRE2 through every character.
#define FOLD_TABLE_STEPS 1000u
#define FOLDED_PER_STEP  4u
// PCRE2 compares each group's name with all others; RE2 looks for ":]" up to the pattern's end.
#define NAME_PAIRS_PER_STEP 2u
#define SCANNED_PER_STEP    16u
#define CHARACTER_MAX       0x10ffffu

#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

// The length of "(?<name>" or "(?P<name>" at @at, or 0.
static size_t named_group_length(const char *at)
{
        size_t head = strncmp(at, "(?<", 3) == 0 ? 3 : strncmp(at, "(?P<", 4) == 0 ? 4 : 0;
        size_t name = head > 0 ? strspn(at + head, NAME_BYTES) : 0;

        return name > 0 && at[head + name] == '>' ? head + name + 1 : 0;
}

// The length of "[:alpha:]" or "[:^alpha:]" at @at, or 1.
static size_t class_member_length(const char *at)
{
        size_t name = strncmp(at, "[:", 2) == 0 ? strspn(at + 2, "^" NAME_BYTES) : 0;

        return name > 0 && strncmp(at + 2 + name, ":]", 2) == 0 ? name + 4 : 1;
}

// The larger count of "{n}", "{n,}" or "{n,m}" at @at; 0 if RE2 makes no copies for it.
static uint64_t repeat_count(const char *at)
{
        char *end;
        uint64_t count = strtoull(at + 1, &end, 10);

        if (end[0] == ',' && end[1] != '}')
                count = strtoull(end + 1, &end, 10);
        return count <= REPEAT_MAX ? count : 0;
}

// The optional copies of "{n,m}" at @at.
static uint64_t option_count(const char *at)
{
        const uint64_t least = strtoull(at + 1, NULL, 10), most = repeat_count(at);

        return most > least ? most - least : 0;
}

static bool may_ignore_case(const char *at, const char *end)
{
        for (; at < end; at++) {
                if (at[0] == '(' && at[1] == '?' &&
                    at[2 + strspn(at + 2, "^-JUamnrsxDPSTW")] == 'i')
                        return true;
        }
        return false;
}

// At least the character that ends a range at @at, in either engine's syntax; 0 for one of a byte.
static uint64_t range_end(const char *at)
{
        uint64_t value;

        while (*at == ' ' || *at == '\t' || (at[0] == '\\' && (at[1] == 'Q' || at[1] == 'E')))
                at += *at == '\\' ? 2 : 1;
        if (strncmp(at, "\\x{", 3) == 0) {
                value = strtoull(at + 3, NULL, 16);
                return value < CHARACTER_MAX ? value : CHARACTER_MAX;
        }
        if (strncmp(at, "\\o{", 3) == 0 || strncmp(at, "\\N{", 3) == 0)
                return CHARACTER_MAX;
        value = (unsigned char)at[*at == '\\'];
        return value >= 0xf0 ? CHARACTER_MAX : value >= 0xe0 ? 0xffff : value >= 0x80 ? 0x7ff : 0;
}

// Takes every "-" for a range, since the engines differ in where a class ends.
static void count_folding(struct pattern_source *source)
{
        const char *end = source->text + source->length;

        if (!may_ignore_case(source->text, end))
                return;
        for (const char *at = source->text; at < end; at++) {
                const uint64_t steps = *at == '-' ? range_end(at + 1) / FOLDED_PER_STEP : 0;

                source->pcre2_steps += steps;
                source->parse_steps += steps < FOLD_TABLE_STEPS ? steps : FOLD_TABLE_STEPS;
        }
}

static void count_names(struct pattern_source *source)
{
        uint64_t names = 0;

        for (const char *at = source->text; at < source->text + source->length; at++)
                names +=
                    at[0] == '(' && at[1] == '?' && (at[2] == '<' || at[2] == 'P' || at[2] == '\'');
        source->pcre2_steps += names * names / NAME_PAIRS_PER_STEP;
}

// Rewrites in place the copy in @source, which ends with a NUL and has room for "\E". Groups lose
// their names, since RE2 refuses a name given twice, and before 2023 the form "(?<name>".
static void rewrite(struct pattern_source *source)
{
        const char *at = source->text, *end = at + source->length;
        char *out = source->text;
        uint64_t options = 0;
        bool is_quoted = false, in_class = false;

        while (at < end) {
                size_t length = 1, dropped = 0;

                if (is_quoted) {
                        is_quoted = strncmp(at, "\\E", 2) != 0;
                        length = is_quoted ? 1 : 2;
                } else if (*at == '\\' && at + 1 < end) {
                        length = 2;
                        is_quoted = at[1] == 'Q';
                        source->has_non_boundary |= at[1] == 'B';
                        if (at[1] == 'p' || at[1] == 'P')
                                source->parse_steps += UNICODE_CLASS_STEPS;
                        else if (strchr("wWsSdD", at[1]) != NULL)
                                source->parse_steps += RANGE_STEPS;
                } else if (in_class) {
                        length = class_member_length(at);
                        in_class = *at != ']';
                        if (length == 1 && strncmp(at, "[:", 2) == 0)
                                source->parse_steps += (uint64_t)(end - at) / SCANNED_PER_STEP;
                        source->parse_steps += *at == '-' || length > 1 ? RANGE_STEPS : 0;
                } else if (*at == '[') {
                        // A "]" that comes first is a member.
                        length += at[length] == '^';
                        length += at[length] == ']';
                        in_class = true;
                } else if (*at == '{') {
                        source->parse_steps += COPY_STEPS * repeat_count(at);
                        options += option_count(at);
                } else if (*at == '?') {
                        options += out > source->text && out[-1] != '(';
                } else if (named_group_length(at) > 0) {
                        dropped = named_group_length(at) - 1;
                }
                memmove(out, at, length);
                out += length;
                at += length + dropped;
        }
        if (is_quoted) {
                *out++ = '\\';
                *out++ = 'E';
        }
        options = options < UINT32_MAX ? options : UINT32_MAX;
        source->parse_steps += options * options / OPTION_PAIRS_PER_STEP;
        source->length = (size_t)(out - source->text);
}

int pattern_source_init(struct pattern_source *out, const char *text, size_t length)
{
        *out = (struct pattern_source){.text = calloc(1, length + sizeof("\\E")),
                                       .length = length,
                                       .parse_steps = (uint64_t)length * BYTE_STEPS};
        if (out->text == NULL)
                return -ENOMEM;
        memcpy(out->text, text, length);
        count_folding(out);
        count_names(out);
        rewrite(out);
        return 0;
}
