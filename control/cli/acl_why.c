#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/base/text/json_text.h"
#include "control/base/text/uri.h"
#include "control/cli/client_flags.h"
#include "control/state/acl/explain.h"
#include "lictor/bytes.h"

#define EXIT_DENIED 2

static const struct flag flags[] = {CLIENT_FLAGS};

const struct flag_set acl_why_flag_set = {
    "Usage: lictor acl why [options] TOKEN OPERATION [NAME]",
    "  Tells whether a token may do something, which rule of which policy decides, and what would\n"
    "  allow it. TOKEN is \"self\", a secret, or with acl:read an accessor ID or \"anonymous\".\n"
    "  The exit status is 0 if it is allowed, 2 if it is denied, and 1 after an error.\n"
    "\n"
    "      $ lictor acl why self service:write web",
    flags,
    ARRAY_LEN(flags),
};

// returns  to be freed.
static char *make_path(const char *token, const char *operation, const char *name)
{
        const char *accessor = strcmp(token, "self") == 0        ? ""
                               : strcmp(token, "anonymous") == 0 ? ACL_ANONYMOUS_ACCESSOR
                                                                 : token;
        char *path = memory_get(64 + 3 * (strlen(accessor) + strlen(operation) + strlen(name)));
        char *end = uri_put_escaped(stpcpy(path, "/v1/acl/why?accessor="), accessor, URI_WORD);

        end = uri_put_escaped(stpcpy(end, "&operation="), operation, URI_WORD);
        *uri_put_escaped(stpcpy(end, "&name="), name, URI_WORD) = '\0';
        return path;
}

// Secrets and accessor IDs look alike, so the operand is first tried in the header, which is not
// logged. returns  the operand for make_path(), or NULL after an error has been printed.
static const char *adopt_secret(struct client_options *options, const char *token)
{
        const struct client_call call = {.method = "GET", .path = "/v1/acl/token/self"};
        struct client_options as_holder = *options;
        struct client_reply reply;
        char error[512];
        int ret;

        if (*token == '\0' || strcmp(token, "self") == 0 || strcmp(token, "anonymous") == 0)
                return token;
        as_holder.token = token;
        ret = client_send(&as_holder, &call, &reply, error, sizeof(error));
        if (ret == 0 && reply.status == 403) {
                free(reply.body);
                return token;
        }
        if (client_judge(ret, error, "Error explaining the right", false, &reply) != 0)
                return NULL;
        free(reply.body);
        *options = as_holder;
        return "self";
}

static int print_verdict(const struct client_reply *reply)
{
        static const char *const fields[] = {"AccessorID", "Rule",    "Source",
                                             "Reason",     "Skipped", "Remedy"};
        json_t *answer = json_loadb(reply->body, reply->length, 0, NULL);
        bool is_allowed = json_is_true(json_object_get(answer, "Allowed"));

        if (answer == NULL) {
                fputs("Error explaining the right: the answer is not JSON\n", stderr);
                return 1;
        }
        puts(is_allowed ? "Allowed" : "Denied");
        for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
                if (*json_text(answer, fields[i]) != '\0')
                        printf("%s:%*s%s\n", fields[i], 12 - (int)strlen(fields[i]), "",
                               json_text(answer, fields[i]));
        }
        json_decref(answer);
        return is_allowed ? 0 : EXIT_DENIED;
}

static bool are_arguments(int count, char *const words[])
{
        enum acl_resource resource;
        enum acl_access access;

        return count >= 2 && acl_operation_parse(words[1], &resource, &access) &&
               count == 2 + acl_resource_has_names(resource);
}

int command_acl_why(int argc, char *const argv[])
{
        struct client_options options = {0};
        struct client_reply reply;
        const char *token;
        char *path;
        int rest = 0, status;
        enum flags_outcome outcome = flags_parse(&acl_why_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (!are_arguments(argc - rest, argv + rest)) {
                fputs("Expected a token and an operation: \"self key:read app/port\", \"self "
                      "operator:write\"\n",
                      stderr);
                return 1;
        }
        token = adopt_secret(&options, argv[rest]);
        if (token == NULL)
                return 1;
        path = make_path(token, argv[rest + 1], argc - rest > 2 ? argv[rest + 2] : "");
        status = client_ask(&options, &(struct client_call){.method = "GET", .path = path},
                            "Error explaining the right", false, &reply);
        free(path);
        if (status != 0)
                return 1;
        status = print_verdict(&reply);
        free(reply.body);
        return status;
}
