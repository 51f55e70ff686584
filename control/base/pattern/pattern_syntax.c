#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/pattern/pattern_internal.h"

// What RE2's parser spends on a byte, on a class of Unicode or a range that it may fold, and on
// each copy that a counted repetition makes.
#define BYTE_STEPS          4u
#define UNICODE_CLASS_STEPS 2000u
#define RANGE_STEPS         100u
#define COPY_STEPS          4u
#define REPEAT_MAX          1000u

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

// Rewrites in place the copy in @source, which ends with a NUL and has room for "\E". Groups lose
// their names, since RE2 refuses a name given twice, and before 2023 the form "(?<name>".
static void rewrite(struct pattern_source *source)
{
        const char *at = source->text, *end = at + source->length;
        char *out = source->text;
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
                } else if (in_class) {
                        length = class_member_length(at);
                        in_class = *at != ']';
                        source->parse_steps += *at == '-' ? RANGE_STEPS : 0;
                } else if (*at == '[') {
                        // A "]" that comes first is a member.
                        length += at[length] == '^';
                        length += at[length] == ']';
                        in_class = true;
                } else if (*at == '{') {
                        source->parse_steps += COPY_STEPS * repeat_count(at);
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
        source->length = (size_t)(out - source->text);
}

int pattern_source_init(struct pattern_source *out, const char *text, size_t length)
{
        *out = (struct pattern_source){calloc(1, length + sizeof("\\E")), length,
                                       (uint64_t)length * BYTE_STEPS, false};
        if (out->text == NULL)
                return -ENOMEM;
        memcpy(out->text, text, length);
        rewrite(out);
        return 0;
}
