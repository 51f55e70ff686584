#include "control/cli/config_entries/client_form.h"

#include <stdio.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/state/mesh/entries/entry.h"

#define MEMBER_SIZE 64

#define LIMITS  "MaxConnections=null MaxPendingRequests=null MaxConcurrentRequests=null"
#define OUTLIER "MaxFailures=0 EnforcingConsecutive5xx MaxEjectionPercent BaseEjectionTime"
#define TAIL    " CreateIndex ModifyIndex"

static const struct rule {
        const char *kind;    // NULL: all
        const char *path[4]; // to objects, through lists
        const char *omitted; // members that are left out when they are zero
        const char *last;    // members that move to the end; with "=JSON" absent ones are added
} rules[] = {
    {NULL, {NULL}, "Protocol Config Routes", ""},
    {NULL, {"Expose", "Paths"}, "", "ParsedFromCheck=false"},
    {NULL, {"UpstreamConfig", "Defaults"}, "Peer", ""},
    {NULL, {"UpstreamConfig", "Defaults", "Limits"}, "", LIMITS},
    {NULL, {"UpstreamConfig", "Defaults", "PassiveHealthCheck"}, "", OUTLIER},
    {NULL, {"UpstreamConfig", "Overrides"}, "Peer", ""},
    {NULL, {"UpstreamConfig", "Overrides", "Limits"}, "", LIMITS},
    {NULL, {"UpstreamConfig", "Overrides", "PassiveHealthCheck"}, "", OUTLIER},
    {ENTRY_PROXY_DEFAULTS,
     {NULL},
     "",
     "Config MeshGateway Expose AccessLogs EnvoyExtensions FailoverPolicy "
     "PrioritizeByLocality Meta" TAIL},
    {ENTRY_ROUTER, {"Routes", "Match", "HTTP"}, "", "Methods"},
    {ENTRY_ROUTER, {"Routes", "Destination"}, "", "RetryOn RequestHeaders ResponseHeaders"},
    {ENTRY_INTENTIONS,
     {"Sources"},
     "",
     "Action Permissions Precedence Type Description LegacyID LegacyMeta "
     "LegacyCreateTime LegacyUpdateTime"},
    {ENTRY_INGRESS, {NULL}, "", "Defaults" TAIL},
    {ENTRY_INGRESS, {"Defaults", "PassiveHealthCheck"}, "", OUTLIER},
    {ENTRY_INGRESS, {"Listeners"}, "", "TLS"},
    {ENTRY_INGRESS, {"Listeners", "Services", "PassiveHealthCheck"}, "", OUTLIER},
    {ENTRY_TERMINATING, {NULL}, "Services", ""},
    {ENTRY_MESH, {"Peering"}, "PeerThroughMeshGateways", ""},
    {ENTRY_JWT_PROVIDER, {"Forwarding"}, "PadForwardPayloadHeader", ""},
    {"api-gateway", {NULL}, "", "Listeners Status" TAIL},
    {"api-gateway", {"Listeners", "TLS"}, "MaxVersion MinVersion CipherSuites", ""},
    {"http-route", {NULL}, "", "Status"},
    {"tcp-route", {NULL}, "", "Status" TAIL},
};

static void apply(const struct rule *rule, json_t *object)
{
        char name[MEMBER_SIZE];
        const char *key;
        json_t *value;
        void *next;
        int len = 0;

        json_object_foreach_safe(object, next, key, value)
        {
                if (mesh_is_among(key, rule->omitted) && schema_is_zero(value))
                        json_object_del(object, key);
        }
        for (const char *at = rule->last; sscanf(at, "%63s%n", name, &len) == 1; at += len) {
                char *fallback = strchr(name, '=');

                if (fallback != NULL)
                        *fallback++ = '\0';
                value = json_incref(json_object_get(object, name));
                if (value == NULL && fallback != NULL)
                        value = json_read(fallback, strlen(fallback), JSON_DECODE_ANY, NULL);
                json_object_del(object, name);
                json_object_set_new(object, name, value);
        }
}

// returns  a new list.
static json_t *objects_at(json_t *entry, const char *const path[])
{
        json_t *found = json_pack("[O]", entry);

        for (; *path != NULL; path++) {
                json_t *inner = json_array();

                for (size_t i = 0; i < json_array_size(found); i++) {
                        json_t *value = json_object_get(json_array_get(found, i), *path);

                        if (json_is_array(value))
                                json_array_extend(inner, value);
                        else
                                json_array_append(inner, value);
                }
                json_decref(found);
                found = inner;
        }
        return found;
}

void entry_to_client_form(json_t *entry)
{
        json_object_del(entry, "Hash");
        for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
                json_t *objects;

                if (rules[i].kind != NULL && !mesh_is(entry, "Kind", rules[i].kind))
                        continue;
                objects = objects_at(entry, rules[i].path);
                for (size_t k = 0; k < json_array_size(objects); k++)
                        apply(&rules[i], json_array_get(objects, k));
                json_decref(objects);
        }
}
