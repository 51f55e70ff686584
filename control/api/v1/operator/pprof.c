#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/acl/require.h"
#include "control/api/v1/handlers.h"
#include "control/config/settings.h"

#define COMMAND_LINE_MAX 65536u
#define NO_PROFILES_TEXT                                                                           \
        "Lictor is not a Go program and has no pprof profiles: use perf record -p PID"

// The arguments, separated by NULs.
static void reply_command_line(struct http_request *request)
{
        FILE *file = fopen("/proc/self/cmdline", "re");
        char *text = malloc(COMMAND_LINE_MAX);
        size_t len = file != NULL && text != NULL ? fread(text, 1, COMMAND_LINE_MAX, file) : 0;

        if (file != NULL)
                fclose(file);
        if (len > 0) {
                http_reply_bytes(request, 200, HTTP_TEXT, text, len - 1);
                return;
        }
        free(text);
        http_reply_text(request, 500, "the command line cannot be read");
}

void api_pprof(struct http_request *request, void *app)
{
        const struct config *config = ((const struct api *)app)->agent->config;
        const char *name = http_request_rest(request);

        // With ACLs the route's permission takes the place of enable_debug.
        if (api_identity(request) == NULL &&
            !setting_bool(config->merged, "enable_debug", config->dev_mode))
                http_reply_empty(request, 404);
        else if (strcmp(name, "cmdline") == 0)
                reply_command_line(request);
        else
                http_reply_text(request, *name == '\0' ? 200 : 501, NO_PROFILES_TEXT);
}
