#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/text/base64.h"
#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// jwt-provider.

#define CLOCK_SKEW_S 30

static SCHEMA(local_schema, TEXT("JWKS"), TEXT("Filename"));
static SCHEMA(backoff_schema, DURATION("BaseInterval"), DURATION("MaxInterval"));
static SCHEMA(retry_schema, NUMBER("NumRetries"), OPTION("RetryPolicyBackOff", backoff_schema));
static SCHEMA(instance_schema, TEXT("InstanceName"), TEXT("CertificateName"));
static SCHEMA(trusted_schema, TEXT("Filename"), TEXT("EnvironmentVariable"), TEXT("InlineString"),
              FIELD("InlineBytes", BYTES, 0));
static SCHEMA(tls_schema, OPTION("CaCertificateProviderInstance", instance_schema),
              OPTION("TrustedCA", trusted_schema));
static SCHEMA(cluster_schema, TEXT("DiscoveryType"), OPTION("TLSCertificates", tls_schema),
              DURATION("ConnectTimeout"));
static SCHEMA(remote_schema, TEXT("URI"), NUMBER("RequestTimeoutMs"), DURATION("CacheDuration"),
              FLAG("FetchAsynchronously"), OPTION("RetryPolicy", retry_schema),
              OPTION("JWKSCluster", cluster_schema));
static SCHEMA(keys_schema, OPTION("Local", local_schema), OPTION("Remote", remote_schema));
static SCHEMA(header_schema, TEXT("Name"), TEXT("ValuePrefix"), FLAG("Forward"));
static SCHEMA(name_schema, TEXT("Name"));
static SCHEMA(location_schema, OPTION("Header", header_schema), OPTION("QueryParam", name_schema),
              OPTION("Cookie", name_schema));
static SCHEMA(forwarding_schema, TEXT("HeaderName"), SHOWN_FLAG("PadForwardPayloadHeader"));
static SCHEMA(cache_schema, NUMBER("Size"));
static SCHEMA(provider_schema, HEAD_FIELDS, OPTION("JSONWebKeySet", keys_schema), TEXT("Issuer"),
              TEXTS("Audiences"), OBJECTS("Locations", location_schema),
              OPTION("Forwarding", forwarding_schema), NUMBER("ClockSkewSeconds"),
              OPTION("CacheConfig", cache_schema), TAIL_FIELDS);

// An object whose members are alternatives, if it is there.
static bool check_choice(const json_t *object, const char *choices, struct error *error)
{
        return object == NULL || json_object_size(object) == 1 ||
               mesh_fail(error, "must specify exactly one of%s", choices);
}

static bool check_local(const json_t *local, struct error *error)
{
        const char *text = json_text(local, "JWKS");
        uint8_t *bytes = memory_get(strlen(text));
        size_t bad_at;
        long len = base64_decode(text, strlen(text), bytes, &bad_at);

        free(bytes);
        return check_choice(local, " String or filename for local keyset", error) &&
               (len >= 0 || mesh_fail(error, "JWKS must be valid base64 encoded string"));
}

static bool check_remote(const json_t *remote, struct error *error)
{
        const json_t *backoff =
            json_object_get(json_object_get(remote, "RetryPolicy"), "RetryPolicyBackOff");
        const json_t *cluster = json_object_get(remote, "JWKSCluster");
        const json_t *tls = json_object_get(cluster, "TLSCertificates");
        const char *uri = json_text(remote, "URI");

        if (*uri == '\0')
                return mesh_fail(error, "Remote JWKS URI is required");
        if (*uri != '/' && !(text_is_letter(*uri) && uri[strcspn(uri, ":/ ")] == ':'))
                return mesh_fail(
                    error,
                    "Remote JWKS URI is invalid: parse \"%s\": invalid URI for request, uri: %s",
                    uri, uri);
        if (mesh_has(backoff, "MaxInterval") &&
            mesh_int(backoff, "BaseInterval") > mesh_int(backoff, "MaxInterval"))
                return mesh_fail(error, "retry policy backoff's MaxInterval should be greater or "
                                        "equal to BaseInterval");
        if (mesh_has(cluster, "DiscoveryType") &&
            !mesh_is(cluster, "DiscoveryType", "STATIC STRICT_DNS LOGICAL_DNS EDS ORIGINAL_DST"))
                return mesh_fail(error, "unsupported jwks cluster discovery type: \"%s\"",
                                 json_text(cluster, "DiscoveryType"));
        return check_choice(
                   tls, ": CaCertificateProviderInstance or TrustedCA for JKWS' TLSCertificates",
                   error) &&
               check_choice(json_object_get(tls, "TrustedCA"),
                            ": Filename, EnvironmentVariable, InlineString or InlineBytes for "
                            "JWKS' TrustedCA",
                            error);
}

static void check_location(const json_t *location, struct error *error)
{
        static const char *const places[][2] = {
            {"Header", "header"}, {"QueryParam", "query param"}, {"Cookie", "cookie"}};

        if (json_object_size(location) != 1) {
                mesh_add_fault(
                    error, "must set exactly one of: JWT location header, query param or cookie");
                return;
        }
        for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
                const json_t *place = json_object_get(location, places[i][0]);

                if (place != NULL && !mesh_has(place, "Name"))
                        mesh_add_fault(error, "JWT location %s name must be specified",
                                       places[i][1]);
        }
}

static bool check_provider(json_t *entry, struct error *error)
{
        const json_t *keys = json_object_get(entry, "JSONWebKeySet"), *location;

        if (!mesh_has(entry, "ClockSkewSeconds"))
                json_object_set_new(entry, "ClockSkewSeconds", json_integer(CLOCK_SKEW_S));
        if (!entry_check_name(entry, error) || !entry_check_meta(entry, error))
                return false;
        if (keys == NULL)
                return mesh_fail(error, "JSONWebKeySet is required");
        if (!check_choice(keys, " Local or Remote JSON Web key set", error) ||
            !check_local(json_object_get(keys, "Local"), error) ||
            (mesh_has(keys, "Remote") && !check_remote(json_object_get(keys, "Remote"), error)))
                return false;
        if (mesh_has(entry, "Forwarding") &&
            !mesh_has(json_object_get(entry, "Forwarding"), "HeaderName"))
                return mesh_fail(error, "Header name required for forwarding config");
        for (size_t i = 0; (location = mesh_at(entry, "Locations", i)) != NULL; i++)
                check_location(location, error);
        return mesh_sum_up(error);
}

const struct entry_kind entry_jwt_provider = {ENTRY_JWT_PROVIDER, provider_schema, check_provider,
                                              ENTRY_BY_MESH_OR_PROXY, ENTRY_BY_MESH};
