#include <stdlib.h>
#include <string.h>

#include "control/cli/kv/kv.h"
#include "lictor/bytes.h"

struct options {
        struct client_options client;
        bool cas, recurse, index_given;
        uint64_t modify_index;
};

static int set_index(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct options *options = context;

        (void)flag;
        options->index_given = true;
        return flag_parse_uint(value, &options->modify_index, why);
}

static const struct flag flags[] = {
    {"cas", FLAG_BOOL, "", "Delete only when the key is still as -modify-index knows it.",
     FLAG_OPTION(cas)},
    {"modify-index", FLAG_STRING, "<number>", "ModifyIndex for -cas.", set_index, NULL},
    {"recurse", FLAG_BOOL, "", "Delete all keys that begin with KEY.", FLAG_OPTION(recurse)},
    CLIENT_FLAGS,
};

const struct flag_set kv_delete_flag_set = {
    "Usage: lictor kv delete [options] KEY_OR_PREFIX",
    "  Deletes a key, or with -recurse all that begin with a prefix.\n"
    "\n"
    "      $ lictor kv delete app/config/limit",
    flags,
    ARRAY_LEN(flags),
};

static const char *check(const struct options *options)
{
        if (options->cas && options->recurse)
                return "Cannot specify both -cas and -recurse!";
        if (options->index_given && !options->cas)
                return "Cannot specify -modify-index without -cas!";
        if (options->cas && options->modify_index == 0)
                return "Cannot delete a key that does not exist. Provide a -modify-index greater "
                       "than than 0.";
        return NULL;
}

static int print_result(const struct options *options, const char *key, bool deleted)
{
        if (options->recurse)
                printf("Success! Deleted keys with prefix: %s\n", key);
        else if (deleted)
                printf("Success! Deleted key: %s\n", key);
        else
                fprintf(stderr, "Error! Did not delete key %s: CAS failed\n", key);
        return options->recurse || deleted ? 0 : 1;
}

int command_kv_delete(int argc, char *const argv[])
{
        struct options options = {0};
        struct client_call call = {.method = "DELETE"};
        struct client_reply reply;
        const char *key, *problem;
        char what[512];
        int rest = 0, status;
        enum flags_outcome outcome = flags_parse(&kv_delete_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        status = kv_key(argc - rest, argv + rest, options.recurse, &key);
        if (status != 0)
                return status;
        problem = check(&options);
        if (problem != NULL) {
                fprintf(stderr, "%s\n", problem);
                return 1;
        }
        if (options.cas)
                call.path = kv_path(key, "cas=%llu", (unsigned long long)options.modify_index);
        else
                call.path = kv_path(key, "%s", options.recurse ? "recurse=" : "");
        snprintf(what, sizeof(what), "%s %s %s",
                 options.recurse || options.cas ? "Error! Did not delete" : "Error deleting",
                 options.recurse ? "prefix" : "key", key);
        status = kv_ask(&options.client, &call, what, &reply);
        if (status != 0)
                return status;
        status = print_result(&options, key, strncmp(reply.body, "true", 4) == 0);
        free(reply.body);
        return status;
}
