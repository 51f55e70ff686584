#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_file.h"
#include "control/cli/common/fetch.h"
#include "control/cli/connect/connect.h"
#include "lictor/bytes.h"

#define PATH "/v1/connect/ca/configuration"

struct options {
        struct client_options client;
        const char *file;
        bool forces;
};

static const struct flag get_flags[] = {CLIENT_FLAGS};

const struct flag_set connect_get_config_flag_set = {
    "Usage: lictor connect ca get-config [options]",
    "  Prints the configuration of the certificate authority, as JSON.",
    get_flags,
    ARRAY_LEN(get_flags),
};

static const struct flag set_flags[] = {
    {"config-file", FLAG_STRING, "<path>", "The configuration, as get-config prints it.",
     FLAG_OPTION(file)},
    {"force-without-cross-signing", FLAG_BOOL, "",
     "Rotate without the old root signing the new one. Connections fail until both ends know the "
     "new root.",
     FLAG_OPTION(forces)},
    CLIENT_FLAGS,
};

const struct flag_set connect_set_config_flag_set = {
    "Usage: lictor connect ca set-config [options]",
    "  Replaces the configuration of the certificate authority. Another PrivateKey, RootCert,\n"
    "  PrivateKeyType or PrivateKeyBits rotates the root.",
    set_flags,
    ARRAY_LEN(set_flags),
};

// Consul indents with tabs.
static int print_indented(const json_t *value)
{
        char *text = json_dumps(value, JSON_INDENT(1));
        bool indents = false;

        if (text == NULL)
                return 1;
        for (char *c = text; *c != '\0'; c++) {
                if (indents && *c == ' ')
                        *c = '\t';
                else
                        indents = *c == '\n';
        }
        puts(text);
        free(text);
        return 0;
}

int command_connect_get_config(int argc, char *const argv[])
{
        struct client_options client = {0};
        int rest = 0, status;
        enum flags_outcome outcome =
            flags_parse(&connect_get_config_flag_set, argc, argv, &client, &rest);
        json_t *configuration;

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_BAD;
        configuration = fetch_json(
            &client, &(struct fetch){.path = PATH, .what = "Error querying CA configuration"});
        status = print_indented(configuration);
        json_decref(configuration);
        return status;
}

static json_t *read_configuration(const char *path)
{
        json_error_t error;
        json_t *value;
        int ret = json_file_read(path, &value, &error);

        if (ret < 0)
                fprintf(stderr, "Error reading config file: open %s: %s\n", path,
                        ret == -ENOENT ? "no such file or directory" : strerror(-ret));
        else if (value == NULL)
                fprintf(stderr, "Error parsing config file: line %d: %s\n", error.line, error.text);
        return value;
}

int command_connect_set_config(int argc, char *const argv[])
{
        struct options options = {0};
        int rest = 0;
        enum flags_outcome outcome =
            flags_parse(&connect_set_config_flag_set, argc, argv, &options, &rest);
        json_t *body, *answer;

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_BAD;
        if (options.file == NULL) {
                fputs("The -config-file flag is required\n", stderr);
                return 1;
        }
        body = read_configuration(options.file);
        if (body == NULL)
                return 1;
        json_object_set_new(body, "ForceWithoutCrossSigning", json_boolean(options.forces));
        answer =
            fetch_json(&options.client, &(struct fetch){.method = "PUT",
                                                        .path = PATH,
                                                        .body = body,
                                                        .what = "Error setting CA configuration"});
        json_decref(body);
        if (answer == NULL)
                return 1;
        json_decref(answer);
        puts("Configuration updated!");
        return 0;
}
