#include <string.h>

#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// ingress-gateway and terminating-gateway.

#define LIMIT_FIELDS(flags)                                                                        \
        FIELD("MaxConnections", UINT32, flags), FIELD("MaxPendingRequests", UINT32, flags),        \
            FIELD("MaxConcurrentRequests", UINT32, flags),                                         \
            OPTION("PassiveHealthCheck", entry_outlier_schema)

static SCHEMA(sds_schema, TEXT("ClusterName"), TEXT("CertResource"));
static SCHEMA(tls_schema, SHOWN_FLAG("Enabled"), OPTION("SDS", sds_schema), TLS_FIELDS);
static SCHEMA(service_tls_schema, OPTION("SDS", sds_schema));
static SCHEMA(service_schema, SHOWN_TEXT("Name"), SHOWN_TEXTS("Hosts"),
              OPTION("TLS", service_tls_schema), HEADER_FIELDS, LIMIT_FIELDS(0), TEXT_MAP("Meta"));
static SCHEMA(listener_schema, SHOWN_NUMBER("Port"),
              FIELD("Protocol", TEXT, SCHEMA_LOWER, .fallback = "tcp"), OPTION("TLS", tls_schema),
              SHOWN_OBJECTS("Services", service_schema));
static SCHEMA(defaults_schema, LIMIT_FIELDS(SCHEMA_SHOWN));
static SCHEMA(ingress_schema, HEAD_FIELDS, OBJECT("TLS", tls_schema),
              SHOWN_OBJECTS("Listeners", listener_schema), OPTION("Defaults", defaults_schema),
              TAIL_FIELDS);
static SCHEMA(linked_schema, TEXT("Name"), TEXT("CAFile"), TEXT("CertFile"), TEXT("KeyFile"),
              TEXT("SNI"));
static SCHEMA(terminating_schema, HEAD_FIELDS, SHOWN_OBJECTS("Services", linked_schema),
              TAIL_FIELDS);

#define NO_CLUSTER_TEXT "TLS.SDS.ClusterName is required if CertResource is set"

static bool has_cluster(const json_t *object)
{
        return mesh_has(json_object_get(json_object_get(object, "TLS"), "SDS"), "ClusterName");
}

static bool has_certificate(const json_t *object)
{
        return mesh_has(json_object_get(json_object_get(object, "TLS"), "SDS"), "CertResource");
}

// A fault that is reported with the listener alone, or NULL.
static const char *listener_fault(const json_t *entry, const json_t *listener,
                                  const json_t *service)
{
        bool is_tcp = mesh_is(listener, "Protocol", "tcp"),
             is_wildcard = mesh_is(service, "Name", "*");

        if (is_tcp && mesh_at(listener, "Services", 1) != NULL)
                return "Multiple services per listener are only supported for L7 protocols, "
                       "'http', 'grpc' and 'http2'";
        if (is_tcp && is_wildcard)
                return "Wildcard service name is only valid for protocol = 'http'";
        if (is_tcp && mesh_has(service, "Hosts"))
                return "Associating hosts to a service is not supported for the tcp protocol";
        if (!mesh_has(service, "Name"))
                return "Service name cannot be blank";
        if (is_wildcard && mesh_has(service, "Hosts"))
                return "Associating hosts to a wildcard service is not supported";
        if (has_certificate(listener))
                return has_cluster(listener) || has_cluster(entry) ? NULL : NO_CLUSTER_TEXT;
        if (has_cluster(entry) && !has_certificate(entry))
                return "TLS.SDS.CertResource is required if ClusterName is set for gateway";
        return has_cluster(listener)
                   ? "TLS.SDS.CertResource is required if ClusterName is set for listener"
                   : NULL;
}

// One that is reported with the service.
static const char *service_fault(const json_t *entry, const json_t *listener, const json_t *service)
{
        bool is_tcp = mesh_is(listener, "Protocol", "tcp");

        if (is_tcp && json_object_size(json_object_get(service, "RequestHeaders")) > 0)
                return "request headers only valid for http, http2 and grpc protocols";
        if (is_tcp && json_object_size(json_object_get(service, "ResponseHeaders")) > 0)
                return "response headers only valid for http, http2 and grpc protocols";
        if (!has_certificate(service))
                return NULL;
        if (!mesh_has(service, "Hosts"))
                return "A service specifying TLS.SDS.CertResource must have at least one item in "
                       "Hosts";
        return has_cluster(service) || has_cluster(listener) || has_cluster(entry)
                   ? NULL
                   : NO_CLUSTER_TEXT;
}

static bool check_host(const json_t *entry, const char *host, struct error *error)
{
        if (strcmp(host, "*") == 0)
                return !mesh_has(json_object_get(entry, "TLS"), "Enabled") ||
                       mesh_fail(error, "Host '*' is not allowed when TLS is enabled, all hosts "
                                        "must be valid DNS records to add as a DNSSAN");
        if (!entry_is_domain(host))
                return mesh_fail(error, "Host \"%s\" must be a valid DNS hostname", host);
        return !entry_has_inner_wildcard(host) ||
               mesh_fail(error,
                         "Host \"%s\" is not valid, a wildcard specifier is only allowed as the "
                         "leftmost label",
                         host);
}

// @hosts  an empty set.
static bool check_listener(const json_t *entry, const json_t *listener, json_t *hosts,
                           struct error *error)
{
        size_t repeat = mesh_find_repeat(json_object_get(listener, "Services"), "Name");
        json_int_t port = mesh_int(listener, "Port");
        const json_t *service, *host;

        if (!mesh_is(listener, "Protocol", "tcp " ENTRY_HTTP_PROTOCOLS))
                return mesh_fail(error,
                                 "protocol must be 'tcp', 'http', 'http2', or 'grpc'. '%s' is an "
                                 "unsupported protocol",
                                 json_text(listener, "Protocol"));
        if (!mesh_has(listener, "Services"))
                return mesh_fail(error, "No service declared for listener with port %lld", port);
        if (has_certificate(entry) && !has_cluster(entry))
                return mesh_fail(error, NO_CLUSTER_TEXT);
        for (size_t i = 0; (service = mesh_at(listener, "Services", i)) != NULL; i++) {
                const char *fault = listener_fault(entry, listener, service),
                           *name = json_text(service, "Name");

                if (fault != NULL)
                        return mesh_fail(error, "%s (listener on port %lld)", fault, port);
                if (i == repeat)
                        return mesh_fail(
                            error,
                            "Service %s cannot be added multiple times (listener on port %lld)",
                            name, port);
                fault = service_fault(entry, listener, service);
                if (fault != NULL)
                        return mesh_fail(error, "%s (service \"%s\" on listener on port %lld)",
                                         fault, name, port);
                for (size_t k = 0; (host = mesh_at(service, "Hosts", k)) != NULL; k++) {
                        if (!mesh_set_add(hosts, json_string_value(host)))
                                return mesh_fail(error,
                                                 "Hosts must be unique within a specific listener "
                                                 "(listener on port %lld)",
                                                 port);
                        if (!check_host(entry, json_string_value(host), error))
                                return false;
                }
        }
        return entry_check_tls(json_object_get(listener, "TLS"), error);
}

static bool check_ingress(json_t *entry, struct error *error)
{
        size_t repeat = mesh_find_repeat(json_object_get(entry, "Listeners"), "Port");
        bool ok =
            entry_check_meta(entry, error) && entry_check_tls(json_object_get(entry, "TLS"), error);
        const json_t *listener;

        for (size_t i = 0; ok && (listener = mesh_at(entry, "Listeners", i)) != NULL; i++) {
                json_t *hosts;

                if (i == repeat)
                        return mesh_fail(error, "port %lld declared on two listeners",
                                         mesh_int(listener, "Port"));
                hosts = json_object();
                ok = check_listener(entry, listener, hosts, error);
                json_decref(hosts);
        }
        return ok;
}

static bool check_terminating(json_t *entry, struct error *error)
{
        size_t repeat = mesh_find_repeat(json_object_get(entry, "Services"), "Name");
        const json_t *service;

        for (size_t i = 0; (service = mesh_at(entry, "Services", i)) != NULL; i++) {
                const char *name = json_text(service, "Name");

                if (*name == '\0')
                        return mesh_fail(error, "Service name cannot be blank.");
                if (i == repeat)
                        return mesh_fail(
                            error, "Service \"%s\" was specified more than once within a namespace",
                            name);
                if (mesh_count(service, "CertFile KeyFile") > 0 &&
                    mesh_count(service, "CAFile CertFile KeyFile") < 3)
                        return mesh_fail(error,
                                         "Service \"%s\" must have a CertFile, CAFile, and KeyFile "
                                         "specified for TLS origination",
                                         name);
        }
        return entry_check_meta(entry, error);
}

const struct entry_kind entry_ingress = {ENTRY_INGRESS, ingress_schema, check_ingress,
                                         ENTRY_BY_SERVICE, ENTRY_BY_MESH};
const struct entry_kind entry_terminating = {ENTRY_TERMINATING, terminating_schema,
                                             check_terminating, ENTRY_BY_SERVICE, ENTRY_BY_MESH};
