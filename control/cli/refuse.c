#include <string.h>

#include "control/cli/cli.h"

// Say why a command is missing: on stdout when help was asked for, otherwise as an error.
static int refuse(int argc, char *const argv[], const char *line)
{
        bool asked = argc > 0 &&
                     (strcmp(argv[argc - 1], "-h") == 0 || strcmp(argv[argc - 1], "-help") == 0 ||
                      strcmp(argv[argc - 1], "--help") == 0);

        fprintf(asked ? stdout : stderr, "%s\n", line);
        return asked ? 0 : 1;
}

int command_refuse_envoy(int argc, char *const argv[])
{
        return refuse(argc, argv,
                      "Envoy (xDS), gateways and transparent proxies are not part of Lictor. Run "
                      "sidecars with `lictor connect proxy`.");
}
