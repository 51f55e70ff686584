// Objects in the layout of Consul's commands, which scripts take apart.

#include "control/base/text/base64.h"
#include "control/base/text/timestamp.h"
#include "control/cli/acl/acl_internal.h"
#include "control/state/acl/methods/templates.h"

enum { IF_SET = 1, IF_META = 2, NOT_LISTED = 4 };

// A line is "Label: value", and the member is the label without blanks.
struct line {
        const char *label;
        unsigned when;
};

// clang-format off
#define INDEXES {"Create Index", IF_META}, {"Modify Index", IF_META}

static const struct layout {
        int width;           // of the labels
        const char *heading; // the member above an item of a list; NULL: items look like objects
        struct line lines[11];
} layouts[] = {
    [ACL_TOKENS] = {18, NULL,
        {{"AccessorID", 0}, {"SecretID", 0}, {"Description", 0}, {"Local", 0},
         {"Auth Method", IF_SET}, {"Create Time", 0}, {"Expiration Time", IF_SET},
         {"Hash", IF_META}, INDEXES}},
    [ACL_POLICIES] = {14, "Name",
        {{"ID", 0}, {"Name", NOT_LISTED}, {"Description", 0}, {"Datacenters", 0},
         {"Hash", IF_META}, INDEXES}},
    [ACL_ROLES] = {14, "Name",
        {{"ID", 0}, {"Name", NOT_LISTED}, {"Description", 0}, {"Hash", IF_META}, INDEXES}},
    [ACL_BINDING_RULES] = {14, "ID",
        {{"ID", NOT_LISTED}, {"AuthMethod", 0}, {"Description", 0}, {"BindType", 0},
         {"BindName", 0}, {"BindVars", IF_SET}, {"Selector", 0}, INDEXES}},
    [ACL_AUTH_METHODS] = {15, "Name",
        {{"Name", NOT_LISTED}, {"Type", 0}, {"DisplayName", IF_SET}, {"Description", 0},
         {"MaxTokenTTL", IF_SET | NOT_LISTED}, {"TokenLocality", IF_SET | NOT_LISTED}, INDEXES}},
};
// clang-format on

static const char *const list_labels[] = {"Policies", "Roles", "Service Identities",
                                          "Node Identities", "Templated Policies"};

static json_t *member_of(struct acl_run *run, const json_t *object, const char *label)
{
        const char *blank = strchr(label, ' ');

        return json_object_get(
            object, blank != NULL
                        ? run_format(run, "%.*s%s", (int)(blank - label), label, blank + 1)
                        : label);
}

static void print_joined(const json_t *texts, const char *if_none)
{
        if (json_array_size(texts) == 0)
                fputs(if_none, stdout);
        for (size_t i = 0; i < json_array_size(texts); i++)
                printf("%s%s", i > 0 ? ", " : "", json_string_value(json_array_get(texts, i)));
}

static void print_text(const char *label, const char *text)
{
        char utc[TIMESTAMP_TEXT_MAX];
        struct timespec at;
        uint8_t hash[96];
        size_t bad_at;

        if (strcmp(label, "Hash") == 0 && strlen(text) <= sizeof(hash)) {
                for (long i = 0, size = base64_decode(text, strlen(text), hash, &bad_at); i < size;
                     i++)
                        printf("%02x", hash[i]);
        } else if (strstr(label, " Time") != NULL && timestamp_parse(text, &at)) {
                timestamp_format(at, utc);
                printf("%.10s %.*s +0000 UTC", utc, (int)strcspn(utc + 11, "Z"), utc + 11);
        } else {
                printf("%s%s", text, strcmp(label, "Auth Method") == 0 ? " (Namespace: )" : "");
        }
}

static void print_lines(struct acl_run *run, const json_t *object, const char *indent)
{
        const struct layout *layout = &layouts[run->kind];
        unsigned left_out =
            (run_has(run, "meta") ? 0u : IF_META) | (*indent != '\0' ? NOT_LISTED : 0u);

        for (const struct line *line = layout->lines; line->label != NULL; line++) {
                const json_t *value = member_of(run, object, line->label);

                if ((line->when & left_out) || ((line->when & IF_SET) && value == NULL))
                        continue;
                printf("%s%-*s", indent, *indent != '\0' ? 14 : layout->width,
                       run_format(run, "%s:", line->label));
                if (json_is_string(value))
                        print_text(line->label, json_string_value(value));
                else if (json_is_array(value))
                        print_joined(value, "");
                else if (!json_is_null(value))
                        json_dumpf(value, stdout, JSON_ENCODE_ANY);
                putchar('\n');
        }
}

static void print_link(const json_t *link)
{
        const char *variable = acl_template_variable(link);

        if (json_object_get(link, "ID") != NULL) {
                printf("%s - %s\n", json_text(link, "ID"), json_text(link, "Name"));
        } else if (json_object_get(link, "NodeName") != NULL) {
                printf("%s (Datacenter: %s)\n", json_text(link, "NodeName"),
                       json_text(link, "Datacenter"));
        } else {
                printf("%s%s%s%s (Datacenters: ", json_text(link, "ServiceName"),
                       json_text(link, "TemplateName"), *variable != '\0' ? " name:" : "",
                       variable);
                print_joined(json_object_get(link, "Datacenters"), "all");
                puts(")");
        }
}

static void print_object(struct acl_run *run, const json_t *object, const char *indent)
{
        print_lines(run, object, indent);
        for (size_t i = 0; i < ARRAY_LEN(list_labels); i++) {
                const json_t *links = member_of(run, object, list_labels[i]);

                if (json_array_size(links) > 0)
                        printf("%s%s:\n", indent, list_labels[i]);
                for (size_t k = 0; k < json_array_size(links); k++) {
                        printf("%s   ", indent);
                        print_link(json_array_get(links, k));
                }
        }
        if (json_object_get(object, "Rules") != NULL)
                printf("Rules:\n%s", json_text(object, "Rules"));
        if (json_object_get(object, "Config") != NULL) {
                puts("Config:");
                json_dumpf(json_object_get(object, "Config"), stdout,
                           JSON_INDENT(2) | JSON_SORT_KEYS | JSON_ENCODE_ANY);
        }
}

// --- token read -expanded

static const json_t *synthetic_policy(struct acl_run *run, const json_t *link)
{
        const char *node = json_text(link, "NodeName"), *what = *node != '\0' ? "node" : "service";
        const char *name = *node != '\0' ? node : json_text(link, "ServiceName");
        json_t *policy;

        if (*name == '\0')
                return run_keep(run, acl_template_policy(json_text(link, "TemplateName"),
                                                         acl_template_variable(link)));
        policy = run_keep(run, acl_template_policy(run_format(run, "builtin/%s", what), name));
        json_object_set_new(policy, "Description",
                            json_sprintf("synthetic policy for %s identity \"%s\"", what, name));
        return policy;
}

static void expand_link(struct acl_run *run, const json_t *token, const json_t *link,
                        const char *indent)
{
        const char *id = json_text(link, "ID"), *rules;
        const json_t *policy =
            *id != '\0' ? acl_list_find(json_object_get(token, "ExpandedPolicies"), "ID", id)
                        : synthetic_policy(run, link);

        if (*id != '\0') {
                printf("%sPolicy Name: %s\n%s\tID: %s\n", indent, json_text(policy, "Name"), indent,
                       id);
        } else {
                printf("%sName: ", indent);
                print_link(link);
        }
        printf("%s\tDescription: %s\n%s\tRules:", indent, json_text(policy, "Description"), indent);
        for (rules = run_format(run, "%s%s", *id != '\0' ? "\n" : "", json_text(policy, "Rules"));
             *rules != '\0'; rules++) {
                putchar(*rules);
                if (*rules == '\n')
                        printf("%s\t\t", indent);
        }
        puts("\n");
}

static void expand_holder(struct acl_run *run, const json_t *token, const json_t *holder,
                          const char *indent)
{
        for (size_t i = 0; i < ARRAY_LEN(list_labels); i++) {
                const json_t *links = member_of(run, holder, list_labels[i]);

                if (json_array_size(links) == 0 || strcmp(list_labels[i], "Roles") == 0)
                        continue;
                printf("%s%s:\n", indent, list_labels[i]);
                for (size_t k = 0; k < json_array_size(links); k++)
                        expand_link(run, token, json_array_get(links, k),
                                    run_format(run, "%s\t", indent));
        }
}

static void print_expanded(struct acl_run *run, const json_t *token)
{
        const json_t *role;
        size_t i;

        print_lines(run, token, "");
        expand_holder(run, token, token, "");
        json_array_foreach(json_object_get(token, "ExpandedRoles"), i, role)
        {
                printf("%s\tRole Name: %s\n\t\tID: %s\n\t\tDescription: %s\n",
                       i == 0 ? "Roles:\n" : "", json_text(role, "Name"), json_text(role, "ID"),
                       json_text(role, "Description"));
                expand_holder(run, token, role, "\t\t");
        }
        printf("=== End of Authorizer Layer 0: Token ===\n"
               "=== Start of Authorizer Layer 2: Agent Configuration Defaults (Inherited) ===\n"
               "Description: Defined at request-time by the agent that resolves the ACL token; "
               "other agents may have different configuration defaults\n"
               "Resolved By Agent: \"%s\"\n\n"
               "Default Policy: %s\n"
               "\tDescription: Backstop rule used if no preceding layer has a matching rule (refer "
               "to default_policy option in agent configuration)\n\n"
               "Down Policy: %s\n"
               "\tDescription: Defines what to do if this Token's information cannot be read from "
               "the primary_datacenter (refer to down_policy option in agent configuration)\n\n",
               json_text(token, "ResolvedByAgent"), json_text(token, "AgentACLDefaultPolicy"),
               json_text(token, "AgentACLDownPolicy"));
}

// --- JSON

void run_print_json(const json_t *value)
{
        json_dumpf(value, stdout, JSON_INDENT(4));
        putchar('\n');
}

// Go's client has a token's indexes first, and never omits a policy's datacenters.
static json_t *as_client_has(enum acl_kind kind, json_t *object)
{
        json_t *out = kind == ACL_TOKENS ? json_pack("{snsn}", "CreateIndex", "ModifyIndex")
                                         : json_object(),
               *value;
        const char *name;

        json_object_foreach(object, name, value)
        {
                if (kind != ACL_TOKENS || strcmp(name, "ID") != 0)
                        json_object_set(out, name, value);
                if (strcmp(name, "Rules") == 0)
                        json_object_set_new(out, "Datacenters", json_null());
        }
        return out;
}

bool run_print(struct acl_run *run, json_t *value)
{
        const char *heading = layouts[run->kind].heading;
        size_t count = json_array_size(value);

        if (value == NULL)
                return false;
        if (strcmp(run_flag(run, "format"), "json") == 0) {
                for (size_t i = 0; i < count; i++)
                        json_array_set_new(value, i,
                                           as_client_has(run->kind, json_array_get(value, i)));
                run_print_json(
                    json_is_array(value) ? value : run_keep(run, as_client_has(run->kind, value)));
                return true;
        }
        for (size_t i = 0; i < count; i++) {
                if (heading != NULL)
                        printf("%s:\n", json_text(json_array_get(value, i), heading));
                else if (i > 0)
                        putchar('\n');
                print_object(run, json_array_get(value, i), heading != NULL ? "   " : "");
        }
        if (run_has(run, "expanded"))
                print_expanded(run, value);
        else if (json_is_object(value))
                print_object(run, value, "");
        if (json_is_object(value) || count > 0)
                putchar('\n');
        return true;
}
