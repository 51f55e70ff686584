#include "control/cli/diagnose/output.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>

#define COLUMNS 100u

int output_set_format(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct output_options *options = context;

        (void)flag;
        options->as_json = strcmp(value, "json") == 0;
        *why = "must be pretty or json";
        return options->as_json || strcmp(value, "pretty") == 0 ? 0 : -EINVAL;
}

void output_line(const char *format, ...)
{
        va_list arguments;
        char line[8192];

        va_start(arguments, format);
        vsnprintf(line, sizeof(line), format, arguments);
        va_end(arguments);
        for (unsigned char *at = (unsigned char *)line; *at != '\0'; at++) {
                if (*at == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0)
                        at[0] = at[1] = '?';
                else if (*at < ' ' || *at == 0x7f)
                        *at = '?';
        }
        puts(line);
}

void output_folded(const char *label, const char *text)
{
        const size_t indent = strlen(label);

        do {
                size_t len = strcspn(text, " ");

                while (text[len] != '\0' && indent + len + strcspn(text + len + 1, " ") < COLUMNS)
                        len += 1 + strcspn(text + len + 1, " ");
                output_line("%-*s%.*s", (int)indent, label, (int)len, text);
                text += len + (text[len] != '\0');
                label = "";
        } while (*text != '\0');
}

void output_json(const json_t *value)
{
        json_dumpf(value, stdout, JSON_INDENT(4));
        putchar('\n');
}
