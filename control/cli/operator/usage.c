#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_schema.h"
#include "control/cli/common/fetch.h"
#include "lictor/bytes.h"

// Widths of columns: the longest cell and the gap that Consul leaves.
#define GAP            6
#define SERVICES_WIDTH ((int)sizeof("Services") - 1 + GAP)
#define KIND_WIDTH     ((int)sizeof("terminating-gateway") - 1 + GAP)

struct options {
        struct client_options client;
        bool all, billable, connect;
};

struct report {
        json_t *usage;      // by datacenter
        const char **names; // of datacenters, sorted
        size_t count;
        int name_width;
        bool all; // tables name datacenters and have totals
};

static const struct flag flags[] = {
    {"all-datacenters", FLAG_BOOL, "", "Count in every datacenter.", FLAG_OPTION(all)},
    {"billable", FLAG_BOOL, "", "Print ordinary services and nodes only.", FLAG_OPTION(billable)},
    {"connect", FLAG_BOOL, "", "Print the instances of the service mesh only.",
     FLAG_OPTION(connect)},
    CLIENT_FLAGS,
};

const struct flag_set operator_usage_flag_set = {
    "Usage: lictor operator usage instances [options]",
    "  Prints how many services, instances and nodes are registered. \"Billable\" is Consul's\n"
    "  word for instances that are neither proxies, gateways nor servers.\n"
    "\n"
    "      $ lictor operator usage instances -all-datacenters",
    flags,
    ARRAY_LEN(flags),
};

static json_int_t figure(const struct report *report, size_t i, const char *key)
{
        return json_schema_int(json_object_get(report->usage, report->names[i]), key);
}

static json_int_t total(const struct report *report, const char *key)
{
        json_int_t sum = 0;

        for (size_t i = 0; i < report->count; i++)
                sum += figure(report, i, key);
        return sum;
}

static void begin_row(const struct report *report, const char *datacenter)
{
        if (report->all)
                printf("%-*s", report->name_width, datacenter);
}

static void print_billable(const struct report *report)
{
        static const char key[] = "BillableServiceInstances";

        printf("Billable Service Instances Total: %lld\n", total(report, key));
        for (size_t i = 0; i < report->count; i++)
                printf("%s Billable Service Instances: %lld\n", report->names[i],
                       figure(report, i, key));
        puts("\nBillable Services");
        begin_row(report, "Datacenter");
        printf("%-*sService instances\n", SERVICES_WIDTH, "Services");
        for (size_t i = 0; i < report->count; i++) {
                begin_row(report, report->names[i]);
                printf("%-*lld%lld\n", SERVICES_WIDTH, figure(report, i, "Services"),
                       figure(report, i, key));
        }
        if (report->all)
                printf("\n%-*s%-*lld%lld\n", report->name_width, "Total", SERVICES_WIDTH,
                       total(report, "Services"), total(report, key));
}

static void print_nodes(const struct report *report)
{
        printf("\n\nNodes\n%-*sCount\n", report->name_width, "Datacenter");
        for (size_t i = 0; i < report->count; i++)
                printf("%-*s%lld\n", report->name_width, report->names[i],
                       figure(report, i, "Nodes"));
        printf("\n%-*s%lld\n\n\n", report->name_width, "Total", total(report, "Nodes"));
}

static void print_mesh(const struct report *report)
{
        json_int_t sum = 0;

        puts("Connect Services");
        begin_row(report, "Datacenter");
        printf("%-*sService instances\n", KIND_WIDTH, "Type");
        for (size_t i = 0; i < report->count; i++) {
                json_t *usage = json_object_get(report->usage, report->names[i]), *count;
                json_t *kinds = json_object_get(usage, "ConnectServiceInstances");
                const char *kind;

                json_object_foreach(kinds, kind, count)
                {
                        begin_row(report, report->names[i]);
                        printf("%-*s%lld\n", KIND_WIDTH, kind, json_integer_value(count));
                        sum += json_integer_value(count);
                }
        }
        if (report->all)
                printf("\n%-*s%lld\n", report->name_width + KIND_WIDTH, "Total", sum);
}

static int print_report(const struct options *options, json_t *usage)
{
        struct report report = {.usage = usage,
                                .names = calloc(json_object_size(usage) + 1, sizeof(*report.names)),
                                .all = options->all};
        size_t longest = strlen("Datacenter");
        const char *name;
        json_t *value;

        if (report.names == NULL)
                return 1;
        json_object_foreach(usage, name, value)
        {
                report.names[report.count++] = name;
                longest = strlen(name) > longest ? strlen(name) : longest;
        }
        report.name_width = (int)longest + GAP;
        qsort(report.names, report.count, sizeof(*report.names), text_order);
        if (!options->connect) {
                print_billable(&report);
                print_nodes(&report);
        }
        if (!options->billable)
                print_mesh(&report);
        free(report.names);
        return 0;
}

int command_operator_usage(int argc, char *const argv[])
{
        struct fetch fetch = {.what = "Error fetching usage information"};
        struct options options = {0};
        int rest = 0, status;
        json_t *answer;
        enum flags_outcome outcome =
            flags_parse(&operator_usage_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (rest < argc)
                return client_too_many(0, argc - rest);
        if (options.billable && options.connect) {
                fputs("Cannot specify both -billable and -connect flags\n", stderr);
                return 1;
        }
        fetch.path = options.all ? "/v1/operator/usage?global" : "/v1/operator/usage";
        answer = fetch_json(&options.client, &fetch);
        status = answer != NULL ? print_report(&options, json_object_get(answer, "Usage")) : 1;
        json_decref(answer);
        return status;
}
