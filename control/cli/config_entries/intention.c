#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/base/bytes/ascii.h"
#include "control/base/text/timestamp.h"
#include "control/cli/config_entries/commands.h"
#include "control/cli/config_entries/invocation.h"
#include "control/state/mesh/intentions/intentions.h"

#define PATH "/v1/connect/intentions"
// The exit status of `check` is 1 for a denied connection.
#define FAILED 2

static const struct flag plain_flags[] = {CLIENT_FLAGS};
static const struct flag create_flags[] = {
    INVOCATION_FLAG("allow", FLAG_BOOL, "", "Allow the connections; the default."),
    INVOCATION_FLAG("deny", FLAG_BOOL, "", "Deny the connections."),
    INVOCATION_FLAG("file", FLAG_BOOL, "", "The arguments are files with an intention each."),
    INVOCATION_FLAG("meta", FLAG_PAIR, "<key=value>", "Metadata; may be repeated."),
    INVOCATION_FLAG("replace", FLAG_BOOL, "", "Replace an intention with the same names."),
    CLIENT_FLAGS};
static const struct flag match_flags[] = {
    INVOCATION_FLAG("destination", FLAG_BOOL, "", "The name is a destination; the default."),
    INVOCATION_FLAG("source", FLAG_BOOL, "", "The name is a source."), CLIENT_FLAGS};

const struct flag_set intention_check_flag_set = {
    "Usage: lictor intention check [options] SRC DST",
    "  Tells whether SRC may connect to DST. Exits with 0 if so, 1 if not, 2 on errors.",
    INVOCATION_FLAGS(plain_flags)};
const struct flag_set intention_create_flag_set = {
    "Usage: lictor intention create [options] (SRC DST | -file FILE...)",
    "  Allows or denies connections from SRC to DST; \"*\" is any service.",
    INVOCATION_FLAGS(create_flags)};
const struct flag_set intention_delete_flag_set = {
    "Usage: lictor intention delete [options] (SRC DST | ID)", "  Deletes an intention.",
    INVOCATION_FLAGS(plain_flags)};
const struct flag_set intention_get_flag_set = {
    "Usage: lictor intention get [options] (SRC DST | ID)", "  Shows an intention.",
    INVOCATION_FLAGS(plain_flags)};
const struct flag_set intention_list_flag_set = {"Usage: lictor intention list [options]",
                                                 "  Lists all intentions, by precedence.",
                                                 INVOCATION_FLAGS(plain_flags)};
const struct flag_set intention_match_flag_set = {
    "Usage: lictor intention match [options] SRC|DST",
    "  Lists the intentions that apply to a service, by precedence.",
    INVOCATION_FLAGS(match_flags)};

static const char *describe(struct invocation *in, const json_t *intention)
{
        size_t count = json_array_size(json_object_get(intention, "Permissions"));

        return invocation_text(
            in, "%s => %s (%s)", json_text(intention, "SourceName"),
            json_text(intention, "DestinationName"),
            count == 0 ? json_text(intention, "Action")
                       : invocation_text(in, "%zu permission%s", count, count > 1 ? "s" : ""));
}

static const char *pair_path(struct invocation *in, const char *endpoint, const char *source,
                             const char *destination)
{
        return invocation_text(in, PATH "/%s?source=%s&destination=%s", endpoint,
                               invocation_escape(in, source), invocation_escape(in, destination));
}

// Makes a request for the intention that the arguments name.
static const json_t *fetch_named(struct invocation *in, struct fetch fetch)
{
        if (in->arg_count != 1 && in->arg_count != 2) {
                invocation_fail("command requires exactly 1 or 2 arguments");
                return NULL;
        }
        fetch.path =
            in->arg_count == 2 ? pair_path(in, "exact", in->args[0], in->args[1]) : PATH "/";
        fetch.name = in->arg_count == 1 ? in->args[0] : NULL;
        return invocation_fetch(in, fetch);
}

static int print_rows(const json_t *list)
{
        size_t count = json_array_size(list);
        char **rows = calloc(count, sizeof(*rows));

        for (size_t i = 0; rows != NULL && i < count; i++)
                rows[i] = strdup(json_string_value(json_array_get(list, i)));
        return columns_print(rows, count);
}

static int submit(struct invocation *in, const json_t *intention)
{
        const char *source = json_text(intention, "SourceName"),
                   *destination = json_text(intention, "DestinationName");
        const char *exact = pair_path(in, "exact", source, destination);
        const char *names =
            invocation_text(in, "with source \"%s\" and destination \"%s\"", source, destination);
        const json_t *old = json_null();

        if (mesh_has(in->flags, "replace"))
                old = invocation_fetch(
                    in,
                    (struct fetch){.path = exact,
                                   .what = invocation_text(
                                       in, "Error looking up intention for replacement %s", names),
                                   .absent = true});
        if (old == NULL)
                return 1;
        if (json_is_object(old))
                return invocation_fetch(
                           in, (struct fetch){.method = "PUT",
                                              .path = mesh_has(old, "ID") ? PATH "/" : exact,
                                              .name = json_text(old, "ID"),
                                              .body = intention,
                                              .what = invocation_text(
                                                  in, "Error replacing intention %s", names)}) ==
                       NULL;
        if (invocation_fetch(
                in, (struct fetch){.method = "POST",
                                   .path = PATH,
                                   .body = intention,
                                   .what = invocation_text(in, "Error creating intention \"%s\"",
                                                           describe(in, intention))}) == NULL)
                return 1;
        printf("Created: %s\n", describe(in, intention));
        return 0;
}

// All files are read before the first intention is created.
static int create_from_files(struct invocation *in)
{
        json_t *list = invocation_own(in, json_array()), *intention;
        struct error error = {0};

        for (int i = 0; i < in->arg_count; i++) {
                const json_t *written = invocation_load(in, in->args[i], "Error:", "Error:");

                if (written == NULL)
                        return 1;
                intention = schema_decode(intention_schema, written, SCHEMA_FROM_ANY, &error);
                if (json_array_append_new(list, intention) < 0)
                        return invocation_fail("Error: %s", error.text);
                if (mesh_has(intention, "Permissions"))
                        return invocation_fail("Error: cannot create L7 intention from file \"%s\" "
                                               "using this CLI; use 'lictor config write' instead",
                                               in->args[i]);
        }
        for (size_t i = 0; (intention = json_array_get(list, i)) != NULL; i++) {
                if (submit(in, intention) != 0)
                        return 1;
        }
        return 0;
}

static int create(struct invocation *in)
{
        json_t *intention = invocation_own(
            in, json_pack("{sssO*}", "Action", mesh_has(in->flags, "deny") ? "deny" : "allow",
                          "Meta", json_object_get(in->flags, "meta")));

        if (mesh_count(in->flags, "allow deny") == 2)
                return invocation_fail("Only one of -allow or -deny may be specified.");
        if (mesh_has(in->flags, "file"))
                return create_from_files(in);
        if (in->arg_count != 2)
                return invocation_fail("Error: Must specify two arguments: source and destination");
        for (int i = 0; i < 2; i++) {
                const char *fault = intention_parse_name(
                    in->args[i], i == 0 ? INTENTION_SOURCE : INTENTION_DESTINATION, intention);

                if (fault != NULL)
                        return invocation_fail("Error: Invalid intention %s: %s",
                                               i == 0 ? "source" : "destination", fault);
        }
        return submit(in, intention);
}

static json_t *created_row(const json_t *intention)
{
        struct timespec created = {TIMESTAMP_ZERO_S, 0};
        char text[64];
        struct tm local;

        (void)timestamp_parse(json_text(intention, "CreatedAt"), &created);
        localtime_r(&created.tv_sec, &local);
        strftime(text, sizeof(text), "%A, %d-%b", &local);
        return json_sprintf("Created At:\x1f%s-%02d %02d:%02d:%02d %s", text,
                            (local.tm_year + 1900) % 100, local.tm_hour, local.tm_min, local.tm_sec,
                            local.tm_zone);
}

static int get(struct invocation *in)
{
        static const char *const lines[][2] = {{"Source", "SourceName"},
                                               {"Destination", "DestinationName"},
                                               {"Action", "Action"},
                                               {"ID", "ID"},
                                               {"Description", "Description"}};
        const json_t *intention =
            fetch_named(in, (struct fetch){.what = "Error reading the intention", .absent = true});
        json_t *rows = invocation_own(in, json_array()), *value;
        const char *key;
        int status;

        if (intention == NULL)
                return 1;
        if (json_is_null(intention) && in->arg_count == 1)
                return invocation_fail("Intention not found with ID \"%s\"", in->args[0]);
        if (json_is_null(intention))
                return invocation_fail(
                    "Intention not found with source \"%s\" and destination \"%s\"", in->args[0],
                    in->args[1]);
        for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
                if (mesh_has(intention, lines[i][1]))
                        json_array_append_new(rows,
                                              json_sprintf("%s:\x1f%s", lines[i][0],
                                                           json_text(intention, lines[i][1])));
        }
        json_object_foreach(json_object_get(intention, "Meta"), key, value)
        {
                json_array_append_new(
                    rows, json_sprintf("Meta[%s]:\x1f%s", key,
                                       json_is_string(value) ? json_string_value(value) : ""));
        }
        json_array_append_new(rows, created_row(intention));
        status = print_rows(rows);
        if (mesh_has(intention, "Permissions")) {
                puts("Permissions:");
                json_dumpf(json_object_get(intention, "Permissions"), stdout, JSON_INDENT(2));
                putchar('\n');
        }
        return status;
}

static int delete_intention(struct invocation *in)
{
        if (fetch_named(in, (struct fetch){.method = "DELETE",
                                           .what = "Error deleting the intention"}) == NULL)
                return 1;
        puts("Intention deleted.");
        return 0;
}

static int list_intentions(struct invocation *in)
{
        const json_t *list = invocation_fetch(
                         in, (struct fetch){.path = PATH,
                                            .what = "Failed to retrieve the intentions list"}),
                     *item;
        json_t *rows = invocation_own(
            in, json_pack("[s]", "ID\037Source\037Action\037Destination\037Precedence"));

        if (list == NULL)
                return 1;
        if (json_array_size(list) == 0) {
                invocation_fail("There are no intentions.");
                return FAILED;
        }
        for (size_t i = 0; (item = json_array_get(list, i)) != NULL; i++)
                json_array_append_new(
                    rows,
                    json_sprintf("%s\x1f%s\x1f%s\x1f%s\x1f%lld", json_text(item, "ID"),
                                 json_text(item, "SourceName"), json_text(item, "Action"),
                                 json_text(item, "DestinationName"), mesh_int(item, "Precedence")));
        return print_rows(rows);
}

static int match(struct invocation *in)
{
        const json_t *matches, *item;
        const char *name;

        if (in->arg_count != 1)
                return invocation_fail("Error: command requires exactly one argument: src or dst");
        if (mesh_count(in->flags, "source destination") == 2)
                return invocation_fail(
                    "Error: only one of -source or -destination may be specified");
        name = in->args[0];
        matches =
            invocation_fetch(in, (struct fetch){.path = mesh_has(in->flags, "source")
                                                            ? PATH "/match?by=source&name="
                                                            : PATH "/match?by=destination&name=",
                                                .name = name,
                                                .what = "Error matching the connection"});
        for (size_t i = 0; (item = mesh_at(matches, name, i)) != NULL; i++)
                puts(describe(in, item));
        return matches != NULL ? 0 : 1;
}

static int check(struct invocation *in)
{
        const json_t *answer = NULL;
        bool allowed;

        if (in->arg_count != 2)
                invocation_fail("Error: command requires exactly two arguments: src and dst");
        else
                answer = invocation_fetch(
                    in, (struct fetch){.path = pair_path(in, "check", in->args[0], in->args[1]),
                                       .what = "Error checking the connection"});
        if (answer == NULL)
                return FAILED;
        allowed = json_is_true(json_object_get(answer, "Allowed"));
        puts(allowed ? "Allowed" : "Denied");
        return allowed ? 0 : 1;
}

int command_intention_check(int argc, char *const argv[])
{
        return invocation_run(&intention_check_flag_set, argc, argv, check, FAILED);
}

int command_intention_create(int argc, char *const argv[])
{
        return invocation_run(&intention_create_flag_set, argc, argv, create, 1);
}

int command_intention_delete(int argc, char *const argv[])
{
        return invocation_run(&intention_delete_flag_set, argc, argv, delete_intention, 1);
}

int command_intention_get(int argc, char *const argv[])
{
        return invocation_run(&intention_get_flag_set, argc, argv, get, 1);
}

int command_intention_list(int argc, char *const argv[])
{
        return invocation_run(&intention_list_flag_set, argc, argv, list_intentions, 1);
}

int command_intention_match(int argc, char *const argv[])
{
        return invocation_run(&intention_match_flag_set, argc, argv, match, FAILED);
}
