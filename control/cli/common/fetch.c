#include "control/cli/common/fetch.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"

static json_t *ask(const struct client_options *options, const struct fetch *fetch,
                   const char *path, const char *body)
{
        const struct client_call call = {.method = fetch->method != NULL ? fetch->method : "GET",
                                         .path = path,
                                         .body = body,
                                         .body_length = body != NULL ? strlen(body) : 0};
        struct client_reply reply;
        json_t *answer = json_null();

        if (client_ask(options, &call, fetch->what, fetch->absent, &reply) != 0)
                return NULL;
        if (reply.status == 200 && reply.length > 0)
                answer = json_read(reply.body, reply.length, JSON_DECODE_ANY, NULL);
        if (answer == NULL)
                fprintf(stderr, "%s: the answer is not JSON\n", fetch->what);
        free(reply.body);
        return answer;
}

json_t *fetch_json(const struct client_options *options, const struct fetch *fetch)
{
        char *name = client_escape(fetch->name != NULL ? fetch->name : ""), *path;
        char *body = fetch->body != NULL ? json_dumps(fetch->body, JSON_COMPACT) : NULL;
        json_t *answer = NULL;

        if (name == NULL || (fetch->body != NULL && body == NULL) ||
            asprintf(&path, "%s%s", fetch->path, name) < 0) {
                fprintf(stderr, "%s: out of memory\n", fetch->what);
        } else {
                answer = ask(options, fetch, path, body);
                free(path);
        }
        free(body);
        free(name);
        return answer;
}
