#include "control/cli/commands.h"

#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>

#include "control/base/text/nearest.h"
#include "control/cli/completion.h"
#include "lictor/bytes.h"

static void print_parts(const struct command *parts, FILE *out)
{
        for (; parts->name != NULL; parts++)
                fprintf(out, "    %-17s%s\n", parts->name, parts->about);
        fputs("\n", out);
}

static void print_commands(FILE *out)
{
        fputs("Usage: lictor [--version] [--help] <command> [<args>]\n\n"
              "Available commands are:\n",
              out);
        print_parts(commands, out);
}

static void print_group(const char *path, const struct command *group, FILE *out)
{
        fprintf(out, "Usage: lictor %s <subcommand> [options] [args]\n\n  %s.\n\nSubcommands:\n",
                path, group->about);
        print_parts(group->parts, out);
}

// Below the list of commands, where the eye comes to rest. @path  "" or a group's words.
static void print_nearest(const char *path, const struct command *parts, const char *typed)
{
        struct nearest nearest = {.typed = typed, .length = strlen(typed)};

        for (; parts->name != NULL; parts++)
                nearest_offer(&nearest, parts->name);
        if (nearest.name != NULL)
                fprintf(stderr, "Did you mean `lictor %s%s%s`?\n", path, *path != '\0' ? " " : "",
                        nearest.name);
}

static bool is_any(const char *argument, const char *const names[], size_t count)
{
        for (size_t i = 0; i < count; i++) {
                if (strcmp(argument, names[i]) == 0)
                        return true;
        }
        return false;
}

// Run the command that the arguments name; groups nest as deep as their table does.
static int run_command(const struct command *command, int argc, char *const argv[])
{
        static const char *const help[] = {"-h", "-help", "--help"};
        char path[64];
        size_t used = (size_t)snprintf(path, sizeof(path), "%s", command->name);

        while (command->parts != NULL) {
                const struct command *part =
                    argc > 0 ? command_find(command->parts, argv[0]) : NULL;

                if (part == NULL) {
                        bool asked = false;

                        for (int i = 0; i < argc && !asked; i++)
                                asked = is_any(argv[i], help, ARRAY_LEN(help));

                        print_group(path, command, asked ? stdout : stderr);
                        if (!asked && argc > 0)
                                print_nearest(path, command->parts, argv[0]);
                        return asked ? 0 : 1;
                }
                used += (size_t)snprintf(path + used, sizeof(path) - used, " %s", part->name);
                command = part;
                argc--;
                argv++;
        }
        // Memory holds tokens and keys. Unlike a limit, this does not pass to the programs that a
        // command runs. The agent goes by its settings.
        if (command->run != command_agent)
                (void)prctl(PR_SET_DUMPABLE, 0);
        return command->run(argc, argv);
}

int cli_run(int argc, char *const argv[])
{
        static const char *const help[] = {"-h", "-help", "--help", "help"};
        static const char *const version[] = {"-v", "-version", "--version"};
        const struct completion_request request = {.line = getenv("COMP_LINE"),
                                                   .point = getenv("COMP_POINT"),
                                                   .word = argc > 2 ? argv[2] : NULL,
                                                   .describe = getenv("COMP_DESCRIBE") != NULL};
        const struct command *command = argc > 1 ? command_find(commands, argv[1]) : NULL;

        if (request.line != NULL)
                return completion_print(&request, stdout);
        if (command != NULL)
                return run_command(command, argc - 2, argv + 2);
        if (argc > 1 && is_any(argv[1], help, ARRAY_LEN(help))) {
                print_commands(stdout);
                return 0;
        }
        if (argc > 1 && is_any(argv[1], version, ARRAY_LEN(version)))
                return command_version(0, argv);
        if (argc > 1 && completion_is_request(argv[1]))
                return completion_manage(argc, argv);
        print_commands(stderr);
        if (argc > 1)
                print_nearest("", commands, argv[1]);
        return 127;
}
