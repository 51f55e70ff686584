#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/base/json/json_read.h"
#include "control/base/pattern/pattern.h"
#include "control/cli/common/client_flags.h"
#include "lictor/bytes.h"

struct options {
        struct client_options client;
        bool detailed, wan;
        const char *status, *segment, *filter;
};

static const struct flag flags[] = {
    {"detailed", FLAG_BOOL, "", "Print all tags of each member.", FLAG_OPTION(detailed)},
    {"filter", FLAG_STRING, "<expression>",
     "Print the members that match, e.g. 'Tags.role == consul'.", FLAG_OPTION(filter)},
    {"segment", FLAG_STRING, "<name>",
     "Print members of this network segment only. Segments are Consul Enterprise's.",
     FLAG_OPTION(segment)},
    {"status", FLAG_STRING, "<regexp>", "Print members of a matching status only, e.g. alive.",
     FLAG_OPTION(status)},
    {"wan", FLAG_BOOL, "", "Print the servers of all datacenters, as a server knows them.",
     FLAG_OPTION(wan)},
    CLIENT_FLAGS,
};

const struct flag_set members_flag_set = {
    "Usage: lictor members [options]",
    "  Prints the members of the cluster as the agent knows them: servers first, then by name. "
    "When\n"
    "  none matches nothing is printed and the exit status is 2.\n"
    "\n"
    "      $ lictor members -detailed\n"
    "      $ lictor members -wan -status='alive|failed'",
    flags,
    ARRAY_LEN(flags),
};

static const char *status_name(const json_t *member)
{
        static const char *const names[] = {"none", "alive", "leaving", "left", "failed"};
        json_int_t status = json_integer_value(json_object_get(member, "Status"));

        return status >= 0 && status < (json_int_t)ARRAY_LEN(names) ? names[status] : "invalid";
}

static const char *tag(const json_t *member, const char *name)
{
        const char *value =
            json_string_value(json_object_get(json_object_get(member, "Tags"), name));

        return value != NULL ? value : "";
}

static bool is_server(const json_t *member)
{
        return strcmp(tag(member, "role"), "consul") == 0;
}

static int compare(const void *a, const void *b)
{
        const json_t *left = *(const json_t *const *)a, *right = *(const json_t *const *)b;

        if (is_server(left) != is_server(right))
                return is_server(left) ? -1 : 1;
        return strcmp(json_string_value(json_object_get(left, "Name")),
                      json_string_value(json_object_get(right, "Name")));
}

// Consul shows these two tags as if every member had them.
static void complete_tags(const json_t *member)
{
        json_t *tags = json_object_get(member, "Tags");

        if (*tag(member, "ap") == '\0')
                json_object_set_new(tags, "ap", json_string("default"));
        if (is_server(member) || *tag(member, "segment") == '\0')
                json_object_set_new(tags, "segment",
                                    json_string(is_server(member) ? "<all>" : "<default>"));
}

static char *tags_text(const json_t *member)
{
        const json_t *tags = json_object_get(member, "Tags");
        char *text = NULL, *dumped = json_dumps(tags, JSON_SORT_KEYS | JSON_COMPACT);
        json_t *sorted = dumped != NULL ? json_read_text(dumped) : NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);
        const char *key, *separator = "";
        json_t *value;

        // An object keeps the order it was read in.
        json_object_foreach(sorted, key, value)
        {
                if (out != NULL)
                        fprintf(out, "%s%s=%s", separator, key, json_string_value(value));
                separator = ",";
        }
        if (out != NULL)
                fclose(out);
        json_decref(sorted);
        free(dumped);
        return text;
}

static char *make_row(const struct options *options, const json_t *member)
{
        const char *address = json_string_value(json_object_get(member, "Addr"));
        const char *name = json_string_value(json_object_get(member, "Name"));
        int port = (int)json_integer_value(json_object_get(member, "Port"));
        const char *build = tag(member, "build");
        bool v6 = address != NULL && strchr(address, ':') != NULL;
        char *row = NULL, *tags;

        complete_tags(member);
        if (options->detailed) {
                tags = tags_text(member);
                if (asprintf(&row, v6 ? "%s\x1f[%s]:%d\x1f%s\x1f%s" : "%s\x1f%s:%d\x1f%s\x1f%s",
                             name, address, port, status_name(member), tags) < 0)
                        row = NULL;
                free(tags);
                return row;
        }
        if (asprintf(&row,
                     v6 ? "%s\x1f[%s]:%d\x1f%s\x1f%s\x1f%.*s\x1f%s\x1f%s\x1f%s\x1f%s"
                        : "%s\x1f%s:%d\x1f%s\x1f%s\x1f%.*s\x1f%s\x1f%s\x1f%s\x1f%s",
                     name, address, port, status_name(member),
                     is_server(member) ? "server" : "client", (int)strcspn(build, ":"), build,
                     tag(member, "vsn"), tag(member, "dc"), tag(member, "ap"),
                     tag(member, "segment")) < 0)
                row = NULL;
        return row;
}

static int print_members(const struct options *options, const json_t **members, size_t count)
{
        char **rows = calloc(count + 1, sizeof(*rows));

        if (rows != NULL)
                rows[0] = strdup(options->detailed ? "Node\x1f"
                                                     "Address\x1f"
                                                     "Status\x1f"
                                                     "Tags"
                                                   : "Node\x1f"
                                                     "Address\x1f"
                                                     "Status\x1f"
                                                     "Type\x1f"
                                                     "Build\x1f"
                                                     "Protocol\x1f"
                                                     "DC\x1f"
                                                     "Partition\x1f"
                                                     "Segment");
        for (size_t i = 0; rows != NULL && i < count; i++)
                rows[i + 1] = make_row(options, members[i]);
        return columns_print(rows, count + 1);
}

static int print_matching(const struct options *options, const json_t *list,
                          const struct pattern *pattern, struct pattern_budget *budget)
{
        const json_t **members = calloc(json_array_size(list) + 1, sizeof(const json_t *));
        const json_t *member;
        size_t count = 0, i;
        int status = 1;

        if (members == NULL)
                goto out;
        json_array_foreach(list, i, member)
        {
                const char *text = status_name(member);
                int found = pattern_match(pattern, text, strlen(text), budget, NULL, 0);

                if (found < 0) {
                        fprintf(stderr, "Failed to match status regexp: %s\n",
                                pattern_strerror(found));
                        goto out;
                }
                if (found > 0 && json_is_string(json_object_get(member, "Name")))
                        members[count++] = member;
        }
        qsort(members, count, sizeof(const json_t *), compare);
        status = count > 0 ? print_members(options, members, count) : 2;
out:
        free(members);
        return status;
}

int command_members(int argc, char *const argv[])
{
        struct options options = {.status = ".*", .segment = "_all", .filter = ""};
        struct client_call call = {.method = "GET"};
        struct client_reply reply;
        struct pattern_budget budget = PATTERN_BUDGET(PATTERN_REQUEST_STEPS);
        struct pattern *pattern;
        char reason[PATTERN_ERROR_MAX];
        char *segment, *filter, *path;
        int rest = 0, status;
        json_t *list;
        enum flags_outcome outcome = flags_parse(&members_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (pattern_compile(options.status, strlen(options.status), &budget, &pattern, reason) <
            0) {
                fprintf(stderr, "Failed to compile status regexp: %s\n", reason);
                return 1;
        }
        segment = client_escape(options.segment);
        filter = client_escape(options.filter);
        if (segment == NULL || filter == NULL ||
            asprintf(&path, "/v1/agent/members?segment=%s&filter=%s%s", segment, filter,
                     options.wan ? "&wan=1" : "") < 0)
                abort();
        call.path = path;
        status = client_ask(&options.client, &call, "Error retrieving members", false, &reply);
        if (status == 0) {
                list = json_read(reply.body, reply.length, 0, NULL);
                status = print_matching(&options, list, pattern, &budget);
                // An agent is its own member, and tells only callers with a token of hidden rows.
                // Scripts expect silence, as from Consul.
                if (json_is_array(list) && json_array_size(list) == 0 && *options.filter == '\0' &&
                    !options.wan && strcmp(options.segment, "_all") == 0 && isatty(STDERR_FILENO))
                        fputs("No member is visible. With ACLs, set CONSUL_HTTP_TOKEN to a token "
                              "with node:read.\n",
                              stderr);
                json_decref(list);
                free(reply.body);
        }
        free(segment);
        free(filter);
        free(path);
        pattern_destroy(pattern);
        return status;
}
