#include <string.h>

#include "control/base/filter/filter_grammar.h"
#include "control/base/text/duration.h"
#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// service-resolver.

#define SUBSET_MAX     63
#define SERVICE_FIELDS TEXT("Service"), TEXT("ServiceSubset"), TEXT("Namespace")
#define TARGET_FIELDS  SERVICE_FIELDS, TEXT("Partition"), TEXT("Datacenter"), TEXT("Peer")

SCHEMA(entry_subset_schema, TEXT("Filter"), FLAG("OnlyPassing"));
SCHEMA(entry_failover_policy_schema, TEXT("Mode"), TEXTS("Regions"));
static SCHEMA(redirect_schema, TARGET_FIELDS, TEXT("SamenessGroup"));
static SCHEMA(target_schema, TARGET_FIELDS);
static SCHEMA(failover_schema, SERVICE_FIELDS, TEXTS("Datacenters"),
              OBJECTS("Targets", target_schema), OPTION("Policy", entry_failover_policy_schema),
              TEXT("SamenessGroup"));
static SCHEMA(ring_schema, FIELD("MinimumRingSize", UINT64, 0),
              FIELD("MaximumRingSize", UINT64, 0));
static SCHEMA(least_schema, COUNT("ChoiceCount"));
static SCHEMA(cookie_schema, FLAG("Session"), DURATION("TTL"), TEXT("Path"));
static SCHEMA(hash_schema, TEXT("Field"), TEXT("FieldValue"), OPTION("CookieConfig", cookie_schema),
              FLAG("SourceIP"), FLAG("Terminal"));
SCHEMA(entry_balancer_schema, TEXT("Policy"), OPTION("RingHashConfig", ring_schema),
       OPTION("LeastRequestConfig", least_schema), OBJECTS("HashPolicies", hash_schema));
static SCHEMA(resolver_schema, TIMEOUT("ConnectTimeout"), TIMEOUT("RequestTimeout"), HEAD_FIELDS,
              TEXT("DefaultSubset"), OBJECT_MAP("Subsets", entry_subset_schema),
              OPTION("Redirect", redirect_schema), OBJECT_MAP("Failover", failover_schema),
              OPTION("PrioritizeByLocality", mesh_gateway_schema),
              OPTION("LoadBalancer", entry_balancer_schema), TAIL_FIELDS);

static bool has_subset(const json_t *entry, const char *name)
{
        return mesh_has(json_object_get(entry, "Subsets"), name);
}

static bool check_subsets(const json_t *entry, struct error *error)
{
        const char *name;
        json_t *subset;

        json_object_foreach(json_object_get(entry, "Subsets"), name, subset)
        {
                if (*name == '\0')
                        return mesh_fail(error, "Subset defined with empty name");
                if (strlen(name) > SUBSET_MAX)
                        return mesh_fail(error,
                                         "Subset \"%s\" is invalid: must be non-empty and 63 "
                                         "characters or fewer",
                                         name);
                if (!entry_is_label(name, strlen(name)))
                        return mesh_fail(
                            error,
                            "Subset \"%s\" is invalid: must be 63 characters or fewer, begin or "
                            "end with lower case alphanumeric characters, and contain lower case "
                            "alphanumeric characters or '-' in between",
                            name);
                if (mesh_has(subset, "Filter") &&
                    filter_check(json_text(subset, "Filter"), error->text, sizeof(error->text)) < 0)
                        return mesh_fail_within(
                            error, "Filter for subset \"%s\" is not a valid expression: ", name);
        }
        name = json_text(entry, "DefaultSubset");
        return *name == '\0' || has_subset(entry, name) ||
               mesh_fail(error, "DefaultSubset \"%s\" is not a valid subset", name);
}

static bool check_edition(const json_t *target, struct error *error)
{
        static const char *const members[] = {"Partition", "Namespace", "SamenessGroup"};

        for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
                if (mesh_has(target, members[i]))
                        return mesh_fail(error, "Setting %s requires Consul Enterprise",
                                         members[i]);
        }
        return true;
}

// What redirects, failovers and their targets have in common. @prefix  of members' names in errors.
static bool check_target(const json_t *entry, const json_t *target, const char *prefix,
                         struct error *error)
{
        static const char *const exclusive[][2] = {{"Peer", "ServiceSubset"},
                                                   {"Peer", "Datacenter"},
                                                   {"Targets", "Datacenters"},
                                                   {"Targets", "ServiceSubset"},
                                                   {"Targets", "Service"}};
        const char *own = entry_name(entry), *subset = json_text(target, "ServiceSubset");

        for (size_t i = 0; i < sizeof(exclusive) / sizeof(exclusive[0]); i++) {
                if (mesh_has(target, exclusive[i][0]) && mesh_has(target, exclusive[i][1]))
                        return mesh_fail(error, "%s%s cannot be set with %s%s", prefix,
                                         exclusive[i][0], prefix, exclusive[i][1]);
        }
        if (*subset != '\0' && strcmp(mesh_text_or(target, "Service", own), own) == 0 &&
            !has_subset(entry, subset))
                return mesh_fail(error, "%sServiceSubset \"%s\" is not a valid subset of \"%s\"",
                                 prefix, subset, own);
        return true;
}

static bool check_redirect(const json_t *entry, struct error *error)
{
        const json_t *redirect = json_object_get(entry, "Redirect");

        if (redirect == NULL)
                return true;
        if (!check_edition(redirect, error))
                return mesh_fail_within(error, "Redirect: ");
        if (mesh_has(entry, "Failover"))
                return mesh_fail(error, "Redirect and Failover cannot both be set");
        if (json_object_size(redirect) == 0)
                return mesh_fail(error, "Redirect is empty");
        if (!mesh_has(redirect, "Service") && mesh_count(redirect, "ServiceSubset Peer") == 1)
                return mesh_fail(error, "Redirect.%s defined without Redirect.Service",
                                 mesh_has(redirect, "Peer") ? "Peer" : "ServiceSubset");
        return check_target(entry, redirect, "Redirect.", error);
}

static bool check_failover(const json_t *entry, const char *subset, const json_t *failover,
                           struct error *error)
{
        const json_t *target;

        if (strcmp(subset, "*") != 0 && !has_subset(entry, subset))
                return mesh_fail(error, ": not a valid subset subset");
        if (!check_edition(failover, error) || !check_target(entry, failover, "", error))
                return mesh_fail_within(error, ": ");
        if (mesh_count(failover, "Service ServiceSubset Datacenters Targets") == 0)
                return mesh_fail(error, ": one of Service, ServiceSubset, Namespace, Targets, "
                                        "SamenessGroup, or Datacenters is required");
        if (mesh_has(json_object_get(failover, "Policy"), "Mode"))
                return mesh_fail(error, ": Setting failover policies requires Consul Enterprise");
        for (size_t i = 0; (target = mesh_at(failover, "Targets", i)) != NULL; i++) {
                if (!check_edition(target, error) || !check_target(entry, target, "", error))
                        return mesh_fail_within(error, ".Targets[%zu]: ", i);
        }
        return !mesh_list_has(json_object_get(failover, "Datacenters"), "") ||
               mesh_fail(error, ".Datacenters: found empty datacenter");
}

static bool check_hash_policy(const json_t *policy, struct error *error)
{
        const char *field = json_text(policy, "Field");
        bool has_field = *field != '\0', has_value = mesh_has(policy, "FieldValue");

        if (has_field && !mesh_is_among(field, "header cookie query_parameter"))
                return mesh_fail(error, "\"%s\" is not a supported field", field);
        if (mesh_has(policy, "SourceIP") && has_field)
                return mesh_fail(
                    error, "A single hash policy cannot hash both a source address and a \"%s\"",
                    field);
        if (mesh_has(policy, "SourceIP") && has_value)
                return mesh_fail(error, "A FieldValue cannot be specified when hashing SourceIP");
        if (has_field && !has_value)
                return mesh_fail(error, "Field \"%s\" was specified without a FieldValue", field);
        if (has_value && !has_field)
                return mesh_fail(error, "FieldValue requires a Field to apply to");
        if (mesh_has(policy, "CookieConfig") && strcmp(field, "cookie") != 0)
                return mesh_fail(error, "cookie_config provided for \"%s\"", field);
        return mesh_count(json_object_get(policy, "CookieConfig"), "Session TTL") < 2 ||
               mesh_fail(error, "a session cookie cannot have an associated TTL");
}

static bool check_balancer(const json_t *balancer, struct error *error)
{
        static const char *const settings[][2] = {{"RingHashConfig", "ring_hash"},
                                                  {"LeastRequestConfig", "least_request"}};
        const char *policy = json_text(balancer, "Policy");
        const json_t *item;

        if (*policy != '\0' &&
            !mesh_is_among(policy, "random round_robin least_request ring_hash maglev"))
                return mesh_fail(error, "policy: \"%s\" is not supported", policy);
        for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
                if (mesh_has(balancer, settings[i][0]) && strcmp(policy, settings[i][1]) != 0)
                        return mesh_fail(error,
                                         "configuration. %s specified for incompatible load "
                                         "balancing policy \"%s\"",
                                         settings[i][0], policy);
        }
        if (mesh_has(balancer, "HashPolicies") && !mesh_is_among(policy, "ring_hash maglev"))
                return mesh_fail(
                    error,
                    "configuration: HashPolicies specified for non-hash-based Policy: \"%s\"",
                    policy);
        for (size_t i = 0; (item = mesh_at(balancer, "HashPolicies", i)) != NULL; i++) {
                if (!check_hash_policy(item, error))
                        return mesh_fail_within(error, "HashPolicy[%zu]: ", i);
        }
        return true;
}

static bool check_timeout(const json_t *entry, const char *member, struct error *error)
{
        char text[DURATION_TEXT_MAX];

        return mesh_int(entry, member) >= 0 ||
               mesh_fail(error, "Bad %s '%s', must be >= 0", member,
                         duration_format(mesh_int(entry, member), text));
}

static bool check_resolver(json_t *entry, struct error *error)
{
        const char *subset;
        json_t *failover;

        if (!entry_check_name(entry, error) || !entry_check_meta(entry, error) ||
            !check_subsets(entry, error) || !entry_check_locality(entry, error) ||
            !check_redirect(entry, error))
                return false;
        json_object_foreach(json_object_get(entry, "Failover"), subset, failover)
        {
                if (!check_failover(entry, subset, failover, error))
                        return mesh_fail_within(error, "Bad Failover[\"%s\"]", subset);
        }
        if (!check_timeout(entry, "ConnectTimeout", error) ||
            !check_timeout(entry, "RequestTimeout", error))
                return false;
        return check_balancer(json_object_get(entry, "LoadBalancer"), error) ||
               mesh_fail_within(error, "Bad LoadBalancer ");
}

const struct entry_kind entry_resolver = {ENTRY_RESOLVER, resolver_schema, check_resolver,
                                          ENTRY_BY_SERVICE, ENTRY_BY_SERVICE};
