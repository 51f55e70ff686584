#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_text.h"
#include "control/cli/common/fetch.h"
#include "lictor/bytes.h"

struct options {
        struct client_options client;
        const char *format;
        json_t *body; // the other flags, as members of a request
};

static int set_format(void *context, const struct flag *flag, const char *value, const char **why)
{
        (void)flag, (void)why;
        ((struct options *)context)->format = value;
        return 0;
}

static int set_member(void *context, const struct flag *flag, const char *value, const char **why)
{
        json_t *body = ((struct options *)context)->body;
        size_t len = strcspn(value, "=");

        (void)why;
        if (flag->kind == FLAG_PAIR)
                json_object_setn_new(json_object_get(body, flag->target), value, len,
                                     json_string(value + len + (value[len] != '\0')));
        else
                json_object_set_new(body, flag->target, json_string(value));
        return 0;
}

static int set_list(void *context, const struct flag *flag, const char *value, const char **why)
{
        json_t *list = json_array();

        (void)why;
        while (*value != '\0') {
                size_t len = strcspn(value, ",");

                json_array_append_new(list, json_stringn(value, len));
                value += len + (value[len] != '\0');
        }
        json_object_set_new(((struct options *)context)->body, flag->target, list);
        return 0;
}

#define NAME   "name", FLAG_STRING, "<name>", "The peer's name. Required.", set_member, "PeerName"
#define META   "meta", FLAG_PAIR, "<key=value>", "Metadata; may be repeated.", set_member, "Meta"
#define FORMAT "format", FLAG_STRING, "<pretty|json>", "Output format.", set_format, NULL

#define NO_PEERINGS "  Lictor's servers have no peerings and make none; Consul's do.\n\n"

static const struct flag list_flags[] = {
    {FORMAT},
    CLIENT_FLAGS,
};

const struct flag_set peering_list_flag_set = {
    "Usage: lictor peering list [options]",
    "  Lists the peerings with other clusters.\n" NO_PEERINGS
    "      $ lictor peering list -format=json",
    list_flags,
    ARRAY_LEN(list_flags),
};

static const struct flag read_flags[] = {
    {FORMAT},
    {NAME},
    CLIENT_FLAGS,
};

const struct flag_set peering_read_flag_set = {
    "Usage: lictor peering read [options]",
    "  Prints one peering.\n" NO_PEERINGS "      $ lictor peering read -name=east",
    read_flags,
    ARRAY_LEN(read_flags),
};

static const struct flag delete_flags[] = {
    {NAME},
    CLIENT_FLAGS,
};

const struct flag_set peering_delete_flag_set = {
    "Usage: lictor peering delete [options]",
    "  Deletes a peering.\n" NO_PEERINGS "      $ lictor peering delete -name=east",
    delete_flags,
    ARRAY_LEN(delete_flags),
};

static const struct flag token_flags[] = {
    {FORMAT},
    {META},
    {NAME},
    {"server-external-addresses", FLAG_STRING, "<list>",
     "Addresses for the token, separated by commas.", set_list, "ServerExternalAddresses"},
    CLIENT_FLAGS,
};

const struct flag_set peering_token_flag_set = {
    "Usage: lictor peering generate-token [options]",
    "  Makes the token with which another cluster peers with this one.\n" NO_PEERINGS
    "      $ lictor peering generate-token -name=east",
    token_flags,
    ARRAY_LEN(token_flags),
};

static const struct flag establish_flags[] = {
    {META},
    {NAME},
    {"peering-token", FLAG_STRING, "<token>", "The other cluster's token. Required.", set_member,
     "PeeringToken"},
    CLIENT_FLAGS,
};

const struct flag_set peering_establish_flag_set = {
    "Usage: lictor peering establish [options]",
    "  Peers with the cluster that made a token.\n" NO_PEERINGS
    "      $ lictor peering establish -name=west -peering-token=TOKEN",
    establish_flags,
    ARRAY_LEN(establish_flags),
};

static int print_list(const char *name, const json_t *peerings)
{
        size_t count = json_array_size(peerings);
        char **rows;

        (void)name;
        if (count == 0)
                return puts("There are no peering connections.") < 0;
        rows = calloc(count + 1, sizeof(*rows));
        if (rows != NULL)
                rows[0] = strdup("Name\x1fState\x1fImported Svcs\x1f"
                                 "Exported Svcs");
        for (size_t i = 0; rows != NULL && i < count; i++) {
                const json_t *peering = json_array_get(peerings, i);
                const json_t *stream = json_object_get(peering, "StreamStatus");

                if (asprintf(&rows[i + 1], "%s\x1f%s\x1f%zu\x1f%zu", json_text(peering, "Name"),
                             json_text(peering, "State"),
                             json_array_size(json_object_get(stream, "ImportedServices")),
                             json_array_size(json_object_get(stream, "ExportedServices"))) < 0)
                        rows[i + 1] = NULL;
        }
        return columns_print(rows, count + 1);
}

static int print_peering(const char *name, const json_t *peering)
{
        return printf("Name:         %s\nID:           %s\nState:        %s\n", name,
                      json_text(peering, "ID"), json_text(peering, "State")) < 0;
}

static int print_deleted(const char *name, const json_t *answer)
{
        (void)answer;
        return printf("Successfully submitted peering connection, %s, for deletion\n", name) < 0;
}

static int print_token(const char *name, const json_t *answer)
{
        (void)name;
        return puts(json_text(answer, "PeeringToken")) < 0;
}

static int print_established(const char *name, const json_t *answer)
{
        (void)answer;
        return printf("Successfully established peering connection with %s\n", name) < 0;
}

struct action {
        const struct flag_set *flags;
        const char *method, *path;
        const char *failure; // for changes the peer's name follows
        int (*print)(const char *name, const json_t *answer);
};

static bool check(const struct action *action, const struct options *options)
{
        for (size_t i = 0; i < action->flags->flag_count; i++) {
                const struct flag *flag = &action->flags->flags[i];

                if (flag->set == set_member && flag->kind == FLAG_STRING &&
                    *json_text(options->body, flag->target) == '\0') {
                        fprintf(stderr, "Missing the required -%s flag\n", flag->name);
                        return false;
                }
        }
        if (strcmp(options->format, "json") == 0 || strcmp(options->format, "pretty") == 0)
                return true;
        fputs("Invalid format, valid formats are {json|pretty}\n", stderr);
        return false;
}

static int carry_out(const struct action *action, const struct options *options)
{
        const char *name = json_text(options->body, "PeerName");
        bool posts = strcmp(action->method, "POST") == 0,
             reads = strcmp(action->method, "GET") == 0;
        char what[256];
        const struct fetch fetch = {.method = action->method,
                                    .path = action->path,
                                    .name = posts ? NULL : name,
                                    .body = posts ? options->body : NULL,
                                    .what = what,
                                    .absent = reads && *name != '\0'};
        json_t *answer;
        int status = 1;

        snprintf(what, sizeof(what), "%s%s", action->failure, reads ? "" : name);
        answer = fetch_json(&options->client, &fetch);
        if (answer == NULL)
                return 1;
        if (fetch.absent && json_is_null(answer))
                fprintf(stderr, "No peering with name %s found.\n", name);
        else if (strcmp(options->format, "json") == 0)
                status = json_dumpf(answer, stdout, JSON_COMPACT) < 0 || putchar('\n') < 0;
        else
                status = action->print(name, answer);
        json_decref(answer);
        return status;
}

static int run(const struct action *action, int argc, char *const argv[])
{
        struct options options = {.format = "pretty", .body = json_pack("{s:{}}", "Meta")};
        int rest = 0;
        enum flags_outcome outcome = flags_parse(action->flags, argc, argv, &options, &rest);
        int status = outcome == FLAGS_OK && check(action, &options) ? carry_out(action, &options)
                                                                    : outcome != FLAGS_HELP;

        json_decref(options.body);
        return status;
}

int command_peering_list(int argc, char *const argv[])
{
        static const struct action action = {&peering_list_flag_set, "GET", "/v1/peerings",
                                             "Error listing peerings", print_list};

        return run(&action, argc, argv);
}

int command_peering_read(int argc, char *const argv[])
{
        static const struct action action = {&peering_read_flag_set, "GET", "/v1/peering/",
                                             "Error reading peering", print_peering};

        return run(&action, argc, argv);
}

int command_peering_delete(int argc, char *const argv[])
{
        static const struct action action = {&peering_delete_flag_set, "DELETE", "/v1/peering/",
                                             "Error deleting peering for ", print_deleted};

        return run(&action, argc, argv);
}

int command_peering_token(int argc, char *const argv[])
{
        static const struct action action = {&peering_token_flag_set, "POST", "/v1/peering/token",
                                             "Error generating peering token for ", print_token};

        return run(&action, argc, argv);
}

int command_peering_establish(int argc, char *const argv[])
{
        static const struct action action = {&peering_establish_flag_set, "POST",
                                             "/v1/peering/establish",
                                             "Error establishing peering for ", print_established};

        return run(&action, argc, argv);
}
