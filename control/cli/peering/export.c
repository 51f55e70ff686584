#include <string.h>

#include "control/base/json/json_schema.h"
#include "control/cli/common/fetch.h"
#include "lictor/bytes.h"

struct options {
        struct client_options client;
        const char *name, *peers, *partitions;
};

static const struct flag flags[] = {
    {"consumer-partitions", FLAG_STRING, "<list>", "Partitions of Consul Enterprise; refused.",
     FLAG_OPTION(partitions)},
    {"consumer-peers", FLAG_STRING, "<list>", "Peers, separated by commas. Required.",
     FLAG_OPTION(peers)},
    {"name", FLAG_STRING, "<name>", "The service to export. Required.", FLAG_OPTION(name)},
    CLIENT_FLAGS,
};

const struct flag_set services_export_flag_set = {
    "Usage: lictor services export [options]",
    "  Adds a service and its consumers to the exported-services config entry. Lictor's servers\n"
    "  keep the entry, but have no peers to export to.\n"
    "\n"
    "      $ lictor services export -name=web -consumer-peers=east,west",
    flags,
    ARRAY_LEN(flags),
};

// The item of a list whose @key has a value; list and item are made where they are missing.
static json_t *find_or_add(json_t *parent, const char *list, const char *key, json_t *take_value)
{
        json_t *item;
        size_t i;

        if (!json_is_array(json_object_get(parent, list)))
                json_object_set_new(parent, list, json_array());
        json_array_foreach(json_object_get(parent, list), i, item)
        {
                if (json_equal(json_object_get(item, key), take_value)) {
                        json_decref(take_value);
                        return item;
                }
        }
        item = json_pack("{s:o}", key, take_value);
        return json_array_append_new(json_object_get(parent, list), item) == 0 ? item : NULL;
}

static bool add_consumers(json_t *entry, const struct options *options)
{
        json_t *service = find_or_add(entry, "Services", "Name", json_string(options->name));
        const char *peer = options->peers;

        do {
                size_t len = strcspn(peer, ",");

                if (len == 0 ||
                    find_or_add(service, "Consumers", "Peer", json_stringn(peer, len)) == NULL) {
                        fprintf(stderr, "Invalid peer \"%.*s\"\n", (int)len, peer);
                        return false;
                }
                peer += len;
        } while (*peer++ != '\0');
        return true;
}

static int write_entry(const struct options *options, const json_t *entry)
{
        char path[48];
        const struct fetch fetch = {
            .method = "PUT", .path = path, .body = entry, .what = "Error writing config entry"};
        json_t *answer;
        bool written;

        snprintf(path, sizeof(path), "/v1/config?cas=%lld", json_schema_int(entry, "ModifyIndex"));
        answer = fetch_json(&options->client, &fetch);
        written = json_is_true(answer);
        if (written)
                printf("Successfully exported service \"%s\" to cluster peers \"%s\"\n",
                       options->name, options->peers);
        else if (answer != NULL)
                fputs("Config entry was changed during update. Please try again\n", stderr);
        json_decref(answer);
        return written ? 0 : 1;
}

static const char *find_mistake(const struct options *options)
{
        if (*options->name == '\0')
                return "Missing the required -name flag";
        if (*options->partitions != '\0')
                return "Partitions are a Consul Enterprise feature";
        return *options->peers == '\0'
                   ? "Missing the required -consumer-peers or -consumer-partitions flag"
                   : NULL;
}

int command_services_export(int argc, char *const argv[])
{
        static const struct fetch fetch = {
            .path = "/v1/config/exported-services/default",
            .what = "Error reading config entry exported-services/default",
            .absent = true};
        struct options options = {.name = "", .peers = "", .partitions = ""};
        int rest = 0, status;
        json_t *entry;
        enum flags_outcome outcome =
            flags_parse(&services_export_flag_set, argc, argv, &options, &rest);
        const char *mistake = find_mistake(&options);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (mistake != NULL) {
                fprintf(stderr, "%s\n", mistake);
                return 1;
        }
        entry = fetch_json(&options.client, &fetch);
        if (json_is_null(entry))
                entry = json_pack("{s:s, s:s}", "Kind", "exported-services", "Name", "default");
        status = entry != NULL && add_consumers(entry, &options) ? write_entry(&options, entry) : 1;
        json_decref(entry);
        return status;
}
