#include <string.h>

#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// service-intentions: all intentions of one destination.

// A wildcard source has one less.
#define PRECEDENCE_EXACT    9
#define PRECEDENCE_WILDCARD 6

static SCHEMA(claim_schema, TEXTS("Path"), TEXT("Value"));
static SCHEMA(provider_schema, TEXT("Name"), OBJECTS("VerifyClaims", claim_schema));
SCHEMA(entry_jwt_schema, OBJECTS("Providers", provider_schema));
static SCHEMA(http_schema, MATCH_FIELDS);
SCHEMA(entry_permission_schema, SHOWN_TEXT("Action"), OPTION("HTTP", http_schema),
       OPTION("JWT", entry_jwt_schema));
static SCHEMA(source_schema, SHOWN_TEXT("Name"), TEXT("Action"),
              OBJECTS("Permissions", entry_permission_schema), SHOWN_NUMBER("Precedence"),
              TEXT("LegacyID"), FIELD("Type", TEXT, 0, .fallback = "consul"), TEXT("Description"),
              TEXT_MAP("LegacyMeta"), FIELD("LegacyCreateTime", TIME, 0),
              FIELD("LegacyUpdateTime", TIME, 0), TEXT("Peer"), TEXT("SamenessGroup"));
static SCHEMA(intentions_schema, HEAD_FIELDS, SHOWN_OBJECTS("Sources", source_schema),
              OPTION("JWT", entry_jwt_schema), TAIL_FIELDS);

static void rank_sources(json_t *entry)
{
        int highest = mesh_is(entry, "Name", "*") ? PRECEDENCE_WILDCARD : PRECEDENCE_EXACT;
        json_t *exact = json_array(), *wildcards = json_array(), *source;

        for (size_t i = 0; (source = mesh_at(entry, "Sources", i)) != NULL; i++) {
                bool is_wildcard = mesh_is(source, "Name", "*");

                json_object_set_new(source, "Precedence", json_integer(highest - is_wildcard));
                json_array_append(is_wildcard ? wildcards : exact, source);
        }
        json_array_extend(exact, wildcards);
        json_decref(wildcards);
        json_object_set_new(entry, "Sources", exact);
}

static bool check_name(const json_t *object, struct error *error)
{
        if (!mesh_is(object, "Name", "*") && strchr(json_text(object, "Name"), '*') != NULL)
                return mesh_fail(error,
                                 "Name: wildcard character '*' cannot be used with partial values");
        return entry_check_name(object, error);
}

static bool check_jwt(const json_t *object, struct error *error)
{
        const json_t *jwt = json_object_get(object, "JWT"), *provider;

        for (size_t i = 0; (provider = mesh_at(jwt, "Providers", i)) != NULL; i++) {
                if (!mesh_has(provider, "Name"))
                        mesh_add_fault(error, "JWT provider name is required");
        }
        return mesh_sum_up(error);
}

static bool check_action(const json_t *object, struct error *error)
{
        return mesh_is(object, "Action", "allow deny") ||
               mesh_fail(error, "Action must be set to 'allow' or 'deny'");
}

static bool check_permission(const json_t *permission, struct error *error)
{
        const json_t *http = json_object_get(permission, "HTTP");

        if (!check_action(permission, error))
                return false;
        if (json_object_size(http) == 0)
                return mesh_fail(error, "HTTP %s",
                                 http == NULL ? "is required" : "should not be empty");
        return entry_check_match(http, '.', error) || mesh_fail_within(error, "HTTP");
}

static bool check_source(const json_t *entry, const json_t *source, struct error *error)
{
        if (!check_name(source, error))
                return false;
        if (mesh_has(source, "SamenessGroup"))
                return mesh_fail(
                    error, "SamenessGroup: Sameness groups are a Consul Enterprise feature. ");
        if (strchr(json_text(source, "Peer"), '*') != NULL)
                return mesh_fail(error, "Peer: cannot use wildcard '*' in peer");
        if (strlen(json_text(source, "Description")) > META_VALUE_MAX)
                return mesh_fail(error, "Description exceeds maximum length %d", META_VALUE_MAX);
        if (mesh_has(source, "LegacyMeta") && !mesh_has(source, "LegacyID"))
                return mesh_fail(error, "LegacyMeta must be omitted");
        if (!mesh_is(source, "Type", "consul"))
                return mesh_fail(error, "Type must be set to 'consul'");
        if (!mesh_has(source, "Permissions"))
                return check_action(source, error);
        if (mesh_has(source, "Action"))
                return mesh_fail(error, "Action must be omitted if Permissions are specified");
        return !mesh_is(entry, "Name", "*") ||
               mesh_fail(
                   error,
                   "Permissions cannot be specified on intentions with wildcarded destinations");
}

bool entry_check_legacy(json_t *entry, struct error *error)
{
        const json_t *source, *permission;
        size_t repeat;

        rank_sources(entry);
        if (!check_name(entry, error) || !check_jwt(entry, error) ||
            !entry_check_meta(entry, error))
                return false;
        if (!mesh_has(entry, "Sources"))
                return mesh_fail(error, "At least one source is required");
        repeat = mesh_find_repeat(json_object_get(entry, "Sources"), "Name Peer");
        for (size_t i = 0; (source = mesh_at(entry, "Sources", i)) != NULL; i++) {
                if (!check_source(entry, source, error))
                        return mesh_fail_within(error, "Sources[%zu].", i);
                for (size_t k = 0; (permission = mesh_at(source, "Permissions", k)) != NULL; k++) {
                        if (!check_permission(permission, error))
                                return mesh_fail_within(error, "Sources[%zu].Permissions[%zu].", i,
                                                        k);
                        if (!check_jwt(permission, error))
                                return false;
                }
                if (i == repeat && mesh_has(source, "Peer"))
                        return mesh_fail(error,
                                         "Sources[%zu] defines peer(\"%s\") \"%s\" more than once",
                                         i, json_text(source, "Peer"), json_text(source, "Name"));
                if (i == repeat)
                        return mesh_fail(error, "Sources[%zu] defines \"%s\" more than once", i,
                                         json_text(source, "Name"));
        }
        return true;
}

static bool check_intentions(json_t *entry, struct error *error)
{
        json_t *source;

        for (size_t i = 0; (source = mesh_at(entry, "Sources", i)) != NULL; i++) {
                json_object_del(source, "LegacyID");
                json_object_del(source, "LegacyCreateTime");
                json_object_del(source, "LegacyUpdateTime");
        }
        return entry_check_legacy(entry, error);
}

const struct entry_kind entry_intentions = {ENTRY_INTENTIONS, intentions_schema, check_intentions,
                                            ENTRY_BY_INTENTION, ENTRY_BY_INTENTION};
