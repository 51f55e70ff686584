#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/base/text/uri.h"
#include "control/cli/acl/acl_internal.h"
#include "control/state/acl/explain.h"
#include "lictor/bytes.h"

#define EXIT_DENIED 2
#define FAILED      "Error explaining the right"

static const struct flag flags[] = {{"format", FLAG_STRING, "<value>",
                                     "Output format: pretty (the default) or json.",
                                     acl_run_set_flag, NULL},
                                    CLIENT_FLAGS};

const struct flag_set acl_why_flag_set = {
    "Usage: lictor acl why [options] TOKEN OPERATION [NAME]",
    "  Tells whether a token may do something, which rule of which policy decides, and what would\n"
    "  allow it. TOKEN is \"self\", a secret, or with acl:read an accessor ID, a unique prefix of\n"
    "  one, or \"anonymous\". OPERATION is RESOURCE:read, RESOURCE:write, key:list, or for "
    "deleting\n"
    "  a tree of keys " ACL_OPERATION_TREE ".\n"
    "  The exit status is 0 if it is allowed, 2 if it is denied, and 1 after an error.\n"
    "\n"
    "      $ lictor acl why self service:write web",
    flags,
    ARRAY_LEN(flags),
};

// returns  to be freed.
static char *make_path(const char *accessor, const char *operation, const char *name)
{
        char *path = memory_get(64 + 3 * (strlen(accessor) + strlen(operation) + strlen(name)));
        char *end = uri_put_escaped(stpcpy(path, "/v1/acl/why?accessor="), accessor, URI_WORD);

        end = uri_put_escaped(stpcpy(end, "&operation="), operation, URI_WORD);
        *uri_put_escaped(stpcpy(end, "&name="), name, URI_WORD) = '\0';
        return path;
}

// Secrets and accessor IDs look alike, so the operand is first tried in the header, which is not
// logged. returns  the accessor ID, "" for the caller's own, or NULL after an error has been
// printed.
static const char *find_accessor(struct acl_run *run, const char *token)
{
        const struct client_call call = {.method = "GET", .path = "/v1/acl/token/self"};
        struct client_options as_holder = run->client;
        struct client_reply reply;
        char error[512];
        int ret;

        if (*token == '\0' || strcmp(token, "self") == 0)
                return "";
        if (strcmp(token, "anonymous") == 0)
                return ACL_ANONYMOUS_ACCESSOR;
        as_holder.token = token;
        as_holder.token_file = NULL;
        ret = client_send(&as_holder, &call, &reply, error, sizeof(error));
        if (ret == 0 && reply.status == 403) {
                free(reply.body);
                return run_complete_id(run, ACL_TOKENS, token, FAILED);
        }
        if (client_judge(ret, error, FAILED, false, &reply) != 0)
                return NULL;
        free(reply.body);
        run->client = as_holder;
        return "";
}

static void print_verdict(const json_t *answer, bool is_allowed)
{
        static const char *const fields[] = {"AccessorID", "Rule",    "Source",
                                             "Reason",     "Skipped", "Remedy"};

        puts(is_allowed ? "Allowed" : "Denied");
        for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
                if (*json_text(answer, fields[i]) != '\0')
                        printf("%s:%*s%s\n", fields[i], 12 - (int)strlen(fields[i]), "",
                               json_text(answer, fields[i]));
        }
}

static bool are_arguments(int count, char *const words[])
{
        enum acl_resource resource;
        enum acl_access access;

        return count >= 2 && acl_operation_parse(words[1], &resource, &access) &&
               count == 2 + acl_resource_has_names(resource);
}

static bool explain(struct acl_run *run)
{
        struct client_reply reply;
        const char *accessor;
        const json_t *answer;
        bool is_allowed;
        char *path;
        int status;

        if (!are_arguments(run->arg_count, run->args))
                return run_fail("Expected a token and an operation: \"self key:read app/port\", "
                                "\"self operator:write\"");
        accessor = find_accessor(run, run->args[0]);
        if (accessor == NULL)
                return false;
        path = make_path(accessor, run->args[1], run->arg_count > 2 ? run->args[2] : "");
        status = client_ask(&run->client, &(struct client_call){.method = "GET", .path = path},
                            FAILED, false, &reply);
        free(path);
        if (status != 0)
                return false;
        answer = run_keep(run, json_read(reply.body, reply.length, 0, NULL));
        free(reply.body);
        if (answer == NULL)
                return run_fail(FAILED ": the answer is not JSON");
        is_allowed = json_is_true(json_object_get(answer, "Allowed"));
        if (strcmp(run_flag(run, "format"), "json") == 0)
                run_print_json(answer);
        else
                print_verdict(answer, is_allowed);
        run->status = is_allowed ? 0 : EXIT_DENIED;
        return true;
}

int command_acl_why(int argc, char *const argv[])
{
        return acl_run_command(&acl_why_flag_set, ACL_TOKENS, explain, argc, argv);
}
