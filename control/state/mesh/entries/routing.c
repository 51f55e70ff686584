#include <math.h>

#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// service-router and service-splitter.

#define RETRY_CONDITIONS                                                                           \
        "5xx gateway-error reset connect-failure envoy-ratelimited retriable-4xx refused-stream "  \
        "cancelled deadline-exceeded internal resource-exhausted unavailable"
#define TARGET_FIELDS TEXT("Service"), TEXT("ServiceSubset"), TEXT("Namespace"), TEXT("Partition")

static SCHEMA(param_schema, SHOWN_TEXT("Name"), FLAG("Present"), TEXT("Exact"), TEXT("Regex"));
static SCHEMA(http_schema, MATCH_FIELDS, OBJECTS("QueryParam", param_schema));
static SCHEMA(match_schema, OPTION("HTTP", http_schema));
static SCHEMA(destination_schema, TIMEOUT("RequestTimeout"), TIMEOUT("IdleTimeout"), TARGET_FIELDS,
              TEXT("PrefixRewrite"), COUNT("NumRetries"), FLAG("RetryOnConnectFailure"),
              TEXTS("RetryOn"), FIELD("RetryOnStatusCodes", UINT32, SCHEMA_LIST), HEADER_FIELDS);
SCHEMA(entry_route_schema, OPTION("Match", match_schema),
       OPTION("Destination", destination_schema));
static SCHEMA(router_schema, HEAD_FIELDS, SHOWN_OBJECTS("Routes", entry_route_schema), TAIL_FIELDS);
SCHEMA(entry_split_schema, FIELD("Weight", FLOAT, SCHEMA_SHOWN), TARGET_FIELDS, HEADER_FIELDS);
static SCHEMA(splitter_schema, HEAD_FIELDS, SHOWN_OBJECTS("Splits", entry_split_schema),
              TAIL_FIELDS);

static bool check_route(const json_t *route, struct error *error)
{
        const json_t *http = json_object_get(json_object_get(route, "Match"), "HTTP");
        const json_t *destination = json_object_get(route, "Destination"), *item;

        if (!entry_check_match(http, ' ', error))
                return false;
        if (mesh_has(destination, "PrefixRewrite") && mesh_count(http, "PathExact PathPrefix") == 0)
                return mesh_fail(error, " cannot make use of PrefixRewrite without configuring "
                                        "either PathExact or PathPrefix");
        for (size_t i = 0; (item = mesh_at(destination, "RetryOn", i)) != NULL; i++) {
                if (!mesh_is_among(json_string_value(item), RETRY_CONDITIONS))
                        return mesh_fail(error, " contains an invalid retry condition: \"%s\"",
                                         json_string_value(item));
        }
        return true;
}

static bool check_router(json_t *entry, struct error *error)
{
        const json_t *route;

        if (!entry_check_name(entry, error) || !entry_check_meta(entry, error))
                return false;
        for (size_t i = 0; (route = mesh_at(entry, "Routes", i)) != NULL; i++) {
                if (!check_route(route, error))
                        return mesh_fail_within(error, "Route[%zu]", i);
        }
        return true;
}

static bool check_distinct(const json_t *entry, struct error *error)
{
        json_t *splits = json_deep_copy(json_object_get(entry, "Splits")), *split;
        bool distinct;

        for (size_t i = 0; (split = json_array_get(splits, i)) != NULL; i++) {
                json_object_del(split, "Weight");
                mesh_put_text(split, "Service", mesh_text_or(split, "Service", entry_name(entry)));
        }
        split = json_array_get(splits, mesh_find_repeat(splits, NULL));
        distinct = split == NULL ||
                   mesh_fail(error,
                             "split destination occurs more than once: service=\"%s\", "
                             "subset=\"%s\", namespace=\"%s\", partition=\"%s\"",
                             json_text(split, "Service"), json_text(split, "ServiceSubset"),
                             json_text(split, "Namespace"), json_text(split, "Partition"));
        json_decref(splits);
        return distinct;
}

static bool check_splitter(json_t *entry, struct error *error)
{
        double sum = 0;
        json_t *split;

        if (!entry_check_name(entry, error))
                return false;
        if (!mesh_has(entry, "Splits"))
                return mesh_fail(error, "no splits configured");
        if (!entry_check_meta(entry, error) || !check_distinct(entry, error))
                return false;
        for (size_t i = 0; (split = mesh_at(entry, "Splits", i)) != NULL; i++) {
                json_t *weight = json_object_get(split, "Weight");
                // In single precision, so that weights add up exactly when they do for Consul.
                double hundredths = (double)roundf((float)json_number_value(weight) * 100);

                json_real_set(weight, hundredths / 100);
                sum += hundredths;
        }
        return sum == 100 * 100 ||
               mesh_fail(error, "the sum of all split weights must be 100, not %f",
                         (double)((float)sum / 100));
}

const struct entry_kind entry_router = {ENTRY_ROUTER, router_schema, check_router, ENTRY_BY_SERVICE,
                                        ENTRY_BY_SERVICE};
const struct entry_kind entry_splitter = {ENTRY_SPLITTER, splitter_schema, check_splitter,
                                          ENTRY_BY_SERVICE, ENTRY_BY_SERVICE};
