#include "control/cli/common/secret_arguments.h"

#include <string.h>

#include "control/base/bytes/memory.h"
#include "lictor/bytes.h"

static char **copy_arguments(size_t count, char *const argv[])
{
        size_t size = (count + 1) * sizeof(char *);
        char **copy, *text;

        for (size_t i = 0; i < count; i++)
                size += strlen(argv[i]) + 1;
        copy = memory_get_zeroed(1, size);
        text = (char *)(copy + count + 1);
        for (size_t i = 0; i < count; i++) {
                copy[i] = text;
                text = mempcpy(text, argv[i], strlen(argv[i]) + 1);
        }
        return copy;
}

// By the end of its name, so that -follow-token counts and -token-file does not.
static bool is_secret_flag(const char *argument)
{
        static const char *const endings[] = {"-token",   "-secret",  "-access-key", "-jwt",
                                              "-encrypt", "-install", "-use",        "-remove",
                                              "-hcl",     "-config"};
        const size_t length = strcspn(argument, "=");

        for (size_t i = 0; argument[0] == '-' && i < ARRAY_LEN(endings); i++) {
                const size_t ending = strlen(endings[i]);

                if (length >= ending && memcmp(argument + length - ending, endings[i], ending) == 0)
                        return true;
        }
        return false;
}

static void hide(char *text)
{
        if (text != NULL)
                memset(text, '*', strlen(text));
}

// The user and password of a URL, or of an address that needs no scheme.
static void hide_login(char *argument, bool is_address)
{
        char *scheme_end = strstr(argument, "://"), *end = strrchr(argument, '@');
        char *start = scheme_end != NULL ? scheme_end + 3 : argument;

        if (end != NULL && end > start && (scheme_end != NULL || is_address))
                memset(start, '*', (size_t)(end - start));
}

char **secret_arguments_hide(int argc, char *argv[])
{
        char **copy = copy_arguments((size_t)argc, argv);

        for (int i = 1; i < argc; i++) {
                const size_t name = strcspn(copy[i], "=");

                if (is_secret_flag(copy[i]))
                        hide(copy[i][name] == '=' ? argv[i] + name + 1 : argv[i + 1]);
                hide_login(argv[i], strstr(copy[i], "-http-addr=") != NULL ||
                                        strstr(copy[i - 1], "-http-addr") != NULL);
                // A cloud provider's address for -retry-join may hold credentials.
                if (strstr(copy[i], "provider=") != NULL)
                        hide(argv[i] + name + 1);
                // These commands take a token among their operands.
                if (i > 2 && strcmp(copy[1], "acl") == 0 &&
                    (strcmp(copy[2], "set-agent-token") == 0 || strcmp(copy[2], "why") == 0))
                        hide(argv[i]);
        }
        return copy;
}
