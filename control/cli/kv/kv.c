#include "control/cli/kv/kv.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

int kv_key(int argc, char *const argv[], bool optional, const char **key)
{
        if (argc > 1)
                return client_too_many(1, argc);
        if ((argc == 0 || argv[0][0] == '\0') && !optional) {
                fputs("Error! Missing KEY argument\n", stderr);
                return 1;
        }
        // Keys never begin with a slash, but paths that people type do.
        *key = argc > 0 ? argv[0] : "";
        if (**key == '/')
                ++*key;
        return 0;
}

char *kv_path(const char *key, const char *query_format, ...)
{
        char *escaped = client_escape(key), *query = NULL, *path = NULL;
        va_list arguments;

        va_start(arguments, query_format);
        if (vasprintf(&query, query_format, arguments) < 0)
                query = NULL;
        va_end(arguments);
        if (escaped == NULL || query == NULL ||
            asprintf(&path, "/v1/kv/%s%s%s", escaped, *query != '\0' ? "?" : "", query) < 0)
                path = NULL;
        if (path == NULL)
                fputs("Error! out of memory\n", stderr);
        free(escaped);
        free(query);
        return path;
}

int kv_ask(const struct client_options *options, const struct client_call *call, const char *what,
           struct client_reply *reply)
{
        int status = call->path == NULL ? 1 : client_ask(options, call, what, true, reply);

        free((char *)(uintptr_t)call->path);
        return status;
}
