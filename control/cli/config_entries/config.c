#include <stdio.h>

#include "control/base/json/json_writer.h"
#include "control/cli/config_entries/client_form.h"
#include "control/cli/config_entries/commands.h"
#include "control/cli/config_entries/invocation.h"
#include "control/state/mesh/entries/entry.h"

#define MALFORMED "Failed to decode config entry input:"
#define KIND_FLAG INVOCATION_FLAG("kind", FLAG_STRING, "<kind>", "The kind of config entry.")
#define NAME_FLAG INVOCATION_FLAG("name", FLAG_STRING, "<name>", "The name of the config entry.")
#define CAS_FLAGS                                                                                  \
        INVOCATION_FLAG("cas", FLAG_BOOL, "", "Only if the entry still has -modify-index."),       \
            INVOCATION_FLAG("modify-index", FLAG_INT, "<index>",                                   \
                            "The entry's ModifyIndex, for -cas; 0: it does not exist.")

static const struct flag write_flags[] = {CAS_FLAGS, CLIENT_FLAGS};
static const struct flag read_flags[] = {KIND_FLAG, NAME_FLAG, CLIENT_FLAGS};
static const struct flag list_flags[] = {
    INVOCATION_FLAG("filter", FLAG_STRING, "<expression>", "Only the service-defaults that match."),
    KIND_FLAG, CLIENT_FLAGS};
static const struct flag delete_flags[] = {
    CAS_FLAGS,
    INVOCATION_FLAG("filename", FLAG_STRING, "<path>",
                    "A file with the entry, instead of -kind and -name."),
    KIND_FLAG, NAME_FLAG, CLIENT_FLAGS};

const struct flag_set config_write_flag_set = {
    "Usage: lictor config write [options] <configuration>",
    "  Creates or replaces a config entry from a file in HCL or JSON; \"-\" is standard input.",
    INVOCATION_FLAGS(write_flags)};
const struct flag_set config_read_flag_set = {
    "Usage: lictor config read [options] -kind <config kind> -name <config name>",
    "  Prints a config entry as JSON.", INVOCATION_FLAGS(read_flags)};
const struct flag_set config_list_flag_set = {
    "Usage: lictor config list [options] -kind <config kind>",
    "  Prints the names of all config entries of a kind.", INVOCATION_FLAGS(list_flags)};
const struct flag_set config_delete_flag_set = {
    "Usage: lictor config delete [options] (-kind <kind> -name <name> | -filename <path>)",
    "  Deletes a config entry.", INVOCATION_FLAGS(delete_flags)};

static bool has_flag(const struct invocation *in, const char *name)
{
        return mesh_has(in->flags, name) ||
               invocation_fail("Must specify the -%s parameter", name) == 0;
}

// @written  the file's content. returns  it decoded, or NULL after reporting.
static const json_t *load_entry(struct invocation *in, const char *path, const json_t **written)
{
        struct error error = {0};
        const json_t *entry;

        *written = invocation_load(in, path, "Failed to load data:", MALFORMED);
        if (*written == NULL)
                return NULL;
        entry = invocation_own(in, entry_decode(*written, &error));
        if (entry == NULL)
                invocation_fail(MALFORMED " %s", error.text);
        return entry;
}

// "kind/name" of an entry, or without one of the flags.
static const char *title_of(struct invocation *in, const json_t *entry)
{
        return invocation_text(in, "%s/%s",
                               mesh_text_or(entry, "Kind", json_text(in->flags, "kind")),
                               entry != NULL ? entry_name(entry) : json_text(in->flags, "name"));
}

// @body  NULL deletes.
static int change(struct invocation *in, const char *title, const json_t *body)
{
        bool writes = body != NULL;
        const char *path = writes
                               ? "/v1/config"
                               : invocation_text(in, "/v1/config/%s", invocation_escape(in, title));
        const json_t *answer;

        if (mesh_has(in->flags, "cas"))
                path = invocation_text(in, "%s?cas=%s", path,
                                       mesh_text_or(in->flags, "modify-index", "0"));
        answer = invocation_fetch(
            in, (struct fetch){.method = writes ? "PUT" : "DELETE",
                               .path = path,
                               .body = body,
                               .what = invocation_text(in, "Error %s config entry %s",
                                                       writes ? "writing" : "deleting", title)});
        if (answer == NULL)
                return 1;
        if (json_is_false(answer))
                return invocation_fail("Config entry not %s: %s", writes ? "updated" : "deleted",
                                       title);
        printf("Config entry %s: %s\n", writes ? "written" : "deleted", title);
        return 0;
}

static int write_entry(struct invocation *in)
{
        const json_t *entry, *written;

        if (in->arg_count != 1)
                return invocation_fail("Must provide exactly one positional argument to specify "
                                       "the config entry to write");
        entry = load_entry(in, in->args[0], &written);
        if (entry == NULL || change(in, title_of(in, entry), written) != 0)
                return 1;
        if (mesh_is(entry, "MutualTLSMode", "permissive"))
                fputs("WARNING: MutualTLSMode=permissive is insecure: it admits traffic without "
                      "mutual TLS.\n",
                      stderr);
        if (mesh_has(entry, "AllowEnablingPermissiveMutualTLS"))
                fputs("WARNING: AllowEnablingPermissiveMutualTLS=true allows insecure "
                      "MutualTLSMode=permissive configurations.\n",
                      stderr);
        return 0;
}

static int delete_entry(struct invocation *in)
{
        bool has_index =
            mesh_has(in->flags, "modify-index") && !mesh_is(in->flags, "modify-index", "0");
        bool by_file = mesh_has(in->flags, "filename"),
             by_name = mesh_count(in->flags, "kind name") > 0;
        const json_t *entry, *written;

        if (by_file == by_name)
                return invocation_fail("%s", by_file
                                                 ? "filename can't be used with kind or name"
                                                 : "Must specify the -kind or -filename parameter");
        if (by_name && (!has_flag(in, "kind") || !has_flag(in, "name")))
                return 1;
        if (has_index != mesh_has(in->flags, "cas"))
                return invocation_fail(
                    "%s", has_index ? "Cannot specify -modify-index without -cas"
                                    : "Must specify a -modify-index greater than 0 with -cas");
        entry = by_file ? load_entry(in, json_text(in->flags, "filename"), &written) : NULL;
        return by_file && entry == NULL ? 1 : change(in, title_of(in, entry), NULL);
}

static int read_entry(struct invocation *in)
{
        const char *title = title_of(in, NULL),
                   *what = invocation_text(in, "Error reading config entry %s", title);
        struct error error;
        struct json_writer w;
        json_t *entry;

        if (!has_flag(in, "kind") || !has_flag(in, "name"))
                return 1;
        if (entry_kind_find(json_text(in->flags, "kind"), &error) == NULL)
                return invocation_fail("%s: %s", what, error.text);
        entry = invocation_fetch(
            in, (struct fetch){.path = "/v1/config/", .name = title, .what = what});
        if (entry == NULL)
                return 1;
        entry_to_client_form(entry);
        json_writer_init(&w, true);
        mesh_write(&w, entry);
        printf("%.*s\n", (int)w.len, w.data);
        json_writer_fini(&w);
        return 0;
}

static int list_entries(struct invocation *in)
{
        const char *kind = json_text(in->flags, "kind");
        const json_t *entries, *entry;

        if (!has_flag(in, "kind"))
                return 1;
        entries = invocation_fetch(
            in,
            (struct fetch){
                .path = invocation_text(in, "/v1/config/%s?filter=%s", invocation_escape(in, kind),
                                        invocation_escape(in, json_text(in->flags, "filter"))),
                .what = invocation_text(in, "Error listing config entries for kind \"%s\"", kind)});
        for (size_t i = 0; (entry = json_array_get(entries, i)) != NULL; i++)
                puts(entry_name(entry));
        return entries != NULL ? 0 : 1;
}

int command_config_write(int argc, char *const argv[])
{
        return invocation_run(&config_write_flag_set, argc, argv, write_entry, 1);
}

int command_config_delete(int argc, char *const argv[])
{
        return invocation_run(&config_delete_flag_set, argc, argv, delete_entry, 1);
}

int command_config_read(int argc, char *const argv[])
{
        return invocation_run(&config_read_flag_set, argc, argv, read_entry, 1);
}

int command_config_list(int argc, char *const argv[])
{
        return invocation_run(&config_list_flag_set, argc, argv, list_entries, 1);
}
