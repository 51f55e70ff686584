#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/base/json/json_text.h"
#include "control/state/acl/methods/model.h"
#include "control/state/acl/methods/templates.h"
#include "lictor/bytes.h"
#include "lictor/siphash.h"

#define LOWER                         "abcdefghijklmnopqrstuvwxyz0123456789-_"
#define VARIABLE                      "{{.Name}}"
#define BLOCK(resource, name, access) "\n" resource " \"" name "\" {\n\tpolicy = \"" access "\"\n}"
#define ALL(resource, access)         BLOCK(resource "_prefix", "", access)
#define FLAG(resource, access)        "\n" resource " = \"" access "\""
#define ID(last)                      "00000000-0000-0000-0000-00000000000" last

// clang-format off
#define GLOBAL_RULES(a)                                                                            \
        FLAG("acl", a) ALL("agent", a) ALL("event", a) ALL("key", a) FLAG("keyring", a)            \
        ALL("node", a) FLAG("operator", a) FLAG("mesh", a) FLAG("peering", a) ALL("query", a)      \
        "\nservice_prefix \"\" {\n\tpolicy = \"" a "\"\n\tintentions = \"" a "\"\n}"               \
        ALL("session", a)

static const struct rule_template {
        const char *name, *id, *description, *rules;
} templates[] = {
    {"builtin/api-gateway", ID("8"), "Permissions for an API gateway.",
     FLAG("mesh", "read") ALL("node", "read") ALL("service", "read")
     BLOCK("service", VARIABLE, "write")},
    {"builtin/dns", ID("5"), "Permissions for DNS lookups of nodes, services and prepared queries.",
     ALL("node", "read") ALL("service", "read") ALL("query", "read")},
    {"builtin/node", ID("4"), "Permissions for an agent to register its node.",
     BLOCK("node", VARIABLE, "write") ALL("service", "read")},
    {"builtin/nomad-client", ID("9"), "Permissions for a Nomad client.",
     ALL("agent", "read") ALL("node", "read") ALL("service", "write") ALL("key", "read")},
    {"builtin/nomad-server", ID("6"), "Permissions for a Nomad server.",
     FLAG("acl", "write") ALL("agent", "read") ALL("node", "read") ALL("service", "write")},
    {"builtin/service", ID("3"), "Permissions to register a service and to discover others.",
     BLOCK("service", VARIABLE, "write") BLOCK("service", VARIABLE "-sidecar-proxy", "write")
     ALL("service", "read") ALL("node", "read")},
    {"builtin/workload-identity", ID("7"), "Permissions for a workload identity.",
     BLOCK("identity", VARIABLE, "write")},
};
// clang-format on

static const char name_schema[] = "{\"type\":\"object\",\"properties\":{\"name\":{\"type\":"
                                  "\"string\",\"minLength\":1}},\"required\":[\"name\"]}";

bool acl_is_plain_name(const char *name, size_t max)
{
        size_t length = strspn(name, LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ");

        return length > 0 && length <= max && name[length] == '\0';
}

json_t *acl_builtin_policy(bool writes)
{
        return json_pack(
            "{sssssoss}", "ID", writes ? ACL_MANAGEMENT_ID : ACL_READ_ONLY_ID, "Name",
            writes ? "global-management" : "builtin/global-read-only", "Description",
            json_sprintf("A built-in policy that grants %s access to all Consul features",
                         writes ? "read and write" : "read-only"),
            "Rules", writes ? GLOBAL_RULES("write") : GLOBAL_RULES("read"));
}

static const struct rule_template *find_template(const char *name)
{
        for (size_t i = 0; i < ARRAY_LEN(templates); i++) {
                if (strcmp(templates[i].name, name) == 0)
                        return &templates[i];
        }
        return NULL;
}

json_t *acl_templates(void)
{
        json_t *all = json_object();

        for (const struct rule_template *t = templates; t < templates + ARRAY_LEN(templates); t++)
                json_object_set_new(all, t->name,
                                    json_pack("{ssssssss}", "TemplateName", t->name, "Schema",
                                              strstr(t->rules, VARIABLE) != NULL ? name_schema : "",
                                              "Template", t->rules, "Description", t->description));
        return all;
}

const char *acl_template_id(const char *template)
{
        const struct rule_template *found = find_template(template);

        return found != NULL ? found->id : NULL;
}

const char *acl_template_variable(const json_t *templated)
{
        const json_t *variables = json_object_get(templated, "TemplateVariables");

        // Consul spells the member one way in JSON and the other in msgpack.
        return json_text(variables, json_object_get(variables, "Name") != NULL ? "Name" : "name");
}

const char *acl_template_check(const char *template, const char *variable)
{
        const struct rule_template *found = find_template(template);

        if (found == NULL)
                return "no such template";
        if (strstr(found->rules, VARIABLE) == NULL || acl_is_identity_name(variable))
                return NULL;
        return *variable == '\0' ? "name is required"
                                 : "invalid name. Only lowercase alphanumeric characters, '-' and "
                                   "'_' are allowed";
}

json_t *acl_template_policy(const char *template, const char *variable)
{
        static const uint8_t no_key[LICTOR_SIPHASH_KEY_SIZE];
        const struct rule_template *found = find_template(template);
        struct byte_buffer rules = BYTE_BUFFER_INIT;
        const char *rest, *mark;
        json_t *policy;
        char id[17];

        if (found == NULL || acl_template_check(template, variable) != NULL)
                return NULL;
        for (rest = found->rules; (mark = strstr(rest, VARIABLE)) != NULL;
             rest = mark + strlen(VARIABLE)) {
                byte_buffer_append(&rules, rest, (size_t)(mark - rest));
                byte_buffer_append(&rules, variable, strlen(variable));
        }
        byte_buffer_append(&rules, rest, strlen(rest) + 1);
        snprintf(id, sizeof(id), "%016" PRIx64, lictor_siphash64(no_key, rules.bytes, rules.len));
        policy =
            json_pack("{ssss+ss+sssisi}", "ID", id, "Name", "synthetic-policy-", id, "Description",
                      "synthetic policy generated from templated policy: ", template, "Rules",
                      rules.bytes, "CreateIndex", 0, "ModifyIndex", 0);
        acl_set_hash(ACL_POLICIES, policy);
        byte_buffer_fini(&rules);
        return policy;
}
