#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/text/uri.h"
#include "control/cli/common/fetch.h"
#include "control/cli/diagnose/commands.h"
#include "control/cli/diagnose/output.h"
#include "lictor/bytes.h"

#define SHOWN_MAX 20u // records, and instances of each sort

struct options {
        struct output_options output;
        const char *client, *type;
};

static const struct flag flags[] = {
    OUTPUT_FLAGS,
    {"client", FLAG_STRING, "<address>",
     "Ask as this IP address, for its view, subset and limits. Needs agent:read.",
     FLAG_OPTION(client)},
    {"type", FLAG_STRING, "<type>", "The type of the question, such as AAAA or SRV. Default: A.",
     FLAG_OPTION(type)},
};

const struct flag_set why_flag_set = {
    "Usage: lictor why NAME [options]",
    "  Tells what the agent's DNS answers for a name, and why: which instances there are, which\n"
    "  checks hide which, the TTL and limits, where the answer is made and how old it is.\n"
    "  A NAME without a dot is a service's. The exit status is 0 if the answer has records,\n"
    "  2 if it has none, and 1 after an error.\n"
    "\n"
    "      $ lictor why web\n"
    "      $ lictor why primary.db.service.consul -type=SRV -client=10.0.4.7",
    flags,
    ARRAY_LEN(flags),
};

static long long number(const json_t *object, const char *name)
{
        return json_integer_value(json_object_get(object, name));
}

static const char *age_text(long long ms, char out[32])
{
        static const struct {
                long long ms;
                const char *name;
        } units[] = {{86400000, "days"}, {3600000, "h"}, {60000, "min"}, {1000, "s"}, {1, "ms"}};
        size_t i = 0;

        while (i + 1 < ARRAY_LEN(units) && ms < 2 * units[i].ms)
                i++;
        snprintf(out, 32, "%lld %s", ms > 0 ? ms / units[i].ms : 0, units[i].name);
        return out;
}

// --- A client agent's copy of the catalog has no times, so its servers are asked for them.

static json_t *fetch_service(const struct client_options *options, const char *service)
{
        char *path = memory_get(32 + 3 * strlen(service)), error[512];
        struct client_reply reply;
        json_t *answer = NULL;

        *uri_put_escaped(stpcpy(path, "/v1/lictor/service/"), service, URI_WORD) = '\0';
        if (client_send(options,
                        &(struct client_call){.method = "GET", .path = path, .timeout_s = 3},
                        &reply, error, sizeof(error)) == 0) {
                answer = json_read(reply.body, reply.length, 0, NULL);
                free(reply.body);
        }
        free(path);
        return answer != NULL ? answer : json_null();
}

// The item of a list that agrees with an object in two members.
static const json_t *find_like(const json_t *list, const json_t *object, const char *first,
                               const char *second)
{
        for (size_t i = 0; i < json_array_size(list); i++) {
                const json_t *item = json_array_get(list, i);

                if (strcmp(json_text(item, first), json_text(object, first)) == 0 &&
                    strcmp(json_text(item, second), json_text(object, second)) == 0)
                        return item;
        }
        return NULL;
}

static void add_times(const struct client_options *options, json_t *report)
{
        json_t *service = NULL, *instance, *check;
        size_t i, n;

        json_array_foreach(json_object_get(report, "Instances"), i, instance)
        {
                json_array_foreach(json_object_get(instance, "Checks"), n, check)
                {
                        const json_t *known;

                        if (number(check, "Since") != 0)
                                continue;
                        if (service == NULL)
                                service = fetch_service(options, json_text(report, "Service"));
                        known = find_like(json_object_get(service, "Instances"), instance, "Node",
                                          "ID");
                        known =
                            find_like(json_object_get(known, "Checks"), check, "CheckID", "Status");
                        json_object_set(check, "Since", json_object_get(known, "Since"));
                }
        }
        json_decref(service);
}

// --- Printing.

static void print_instance(const json_t *instance, long long now_ms)
{
        const json_t *checks = json_object_get(instance, "Checks");
        const char *reason = json_text(instance, "Reason");

        output_line("  %s on %s, %s port %lld%s%s", json_text(instance, "ID"),
                    json_text(instance, "Node"), json_text(instance, "Address"),
                    number(instance, "Port"), *reason != '\0' ? ": " : "", reason);
        for (size_t i = 0; i < json_array_size(checks); i++) {
                const json_t *check = json_array_get(checks, i);
                const char *output = json_text(check, "Output");
                const long long since_ms = number(check, "Since");
                char age[32];

                output_line("      %s \"%s\" is %s%s%s%s%s",
                            *json_text(check, "Service") != '\0' ? "check" : "the node's check",
                            json_text(check, "CheckID"), json_text(check, "Status"),
                            since_ms != 0 ? " for " : "",
                            since_ms != 0 ? age_text(now_ms - since_ms, age) : "",
                            *output != '\0' ? ": " : "", output);
        }
}

static void print_rest(long long count)
{
        if (count > SHOWN_MAX)
                printf("  and %lld more\n", count - SHOWN_MAX);
}

static void print_instances(const json_t *report, bool in_dns, long long count)
{
        const json_t *instances = json_object_get(report, "Instances");

        if (count > 0)
                puts(in_dns ? "\nAnswered" : "\nLeft out");
        for (size_t i = 0, shown = 0; i < json_array_size(instances) && shown < SHOWN_MAX; i++) {
                const json_t *instance = json_array_get(instances, i);

                if (json_is_true(json_object_get(instance, "InDNS")) == in_dns) {
                        print_instance(instance, number(report, "Now"));
                        shown++;
                }
        }
        print_rest(count);
}

static void print_records(const json_t *records)
{
        if (json_array_size(records) > 0)
                puts("\nRecords");
        for (size_t i = 0; i < json_array_size(records) && i < SHOWN_MAX; i++) {
                const json_t *record = json_array_get(records, i);

                output_line("  %s %lld %s %s", json_text(record, "Name"), number(record, "TTL"),
                            json_text(record, "Type"), json_text(record, "Data"));
        }
        print_rest((long long)json_array_size(records));
}

static void print_report(const json_t *report)
{
        const json_t *notes = json_object_get(report, "Notes");
        const long long answered = number(report, "AnsweredCount");
        char age[32];

        output_line("%s %s: %s", json_text(report, "Name"), json_text(report, "Type"),
                    json_text(report, "Rcode"));
        output_folded("", json_text(report, "Verdict"));
        print_instances(report, false, number(report, "InstanceCount") - answered);
        print_instances(report, true, answered);
        print_records(json_object_get(report, "Answers"));
        putchar('\n');
        output_line("Agent    %s in %s", json_text(report, "Node"),
                    json_text(report, "Datacenter"));
        output_folded("Made by  ", json_text(report, "MadeBy"));
        if (json_object_get(report, "AgeMilliseconds") != NULL)
                output_line("Age      %s", number(report, "AgeMilliseconds") > 0
                                               ? age_text(number(report, "AgeMilliseconds"), age)
                                               : "current");
        if (json_object_get(report, "TTL") != NULL)
                output_line("TTL      %lld s: %s", number(report, "TTL"),
                            number(report, "TTL") > 0
                                ? "resolvers may keep the answer for that long"
                                : "resolvers do not keep the answer");
        for (size_t i = 0; i < json_array_size(notes); i++) {
                if (json_is_string(json_array_get(notes, i)))
                        output_folded("Note     ", json_string_value(json_array_get(notes, i)));
        }
}

static int run(const struct options *options, const char *name)
{
        char *path =
            memory_get(64 + 3 * (strlen(name) + strlen(options->type) + strlen(options->client)));
        char *end = uri_put_escaped(stpcpy(path, "/v1/lictor/why/"), name, URI_WORD);
        json_t *report;
        bool resolves;

        end = uri_put_escaped(stpcpy(end, "?type="), options->type, URI_WORD);
        *uri_put_escaped(stpcpy(end, "&client="), options->client, URI_WORD) = '\0';
        report = fetch_json(&options->output.client,
                            &(struct fetch){.path = path, .what = "Error asking the agent"});
        free(path);
        if (report == NULL)
                return 1;
        add_times(&options->output.client, report);
        (options->output.as_json ? output_json : print_report)(report);
        resolves = json_is_true(json_object_get(report, "Resolves"));
        json_decref(report);
        return resolves ? 0 : OUTPUT_EXIT_TROUBLE;
}

int command_why(int argc, char *const argv[])
{
        struct options options = {.client = "", .type = ""};
        int name = 0, rest = 0;
        enum flags_outcome outcome = flags_parse(&why_flag_set, argc, argv, &options, &name);

        // Flags may also follow the name.
        if (outcome == FLAGS_OK && name < argc)
                outcome =
                    flags_parse(&why_flag_set, argc - name - 1, argv + name + 1, &options, &rest);
        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (name + 1 + rest != argc) {
                fputs("Expected one name: \"lictor why web\", \"lictor why web -type=SRV\"\n",
                      stderr);
                return 1;
        }
        return run(&options, argv[name]);
}
