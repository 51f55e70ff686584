#include <stdio.h>
#include <string.h>

#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// api-gateway and its routes. No controller binds them, so their Status stays empty.

#define REFERENCE_FIELDS(kind)                                                                     \
        FIELD("Kind", TEXT, 0, .fallback = (kind)), SHOWN_TEXT("Name"), SHOWN_TEXT("SectionName")

static SCHEMA(status_schema, FIELD("Conditions", ANY, SCHEMA_LIST | SCHEMA_SHOWN | SCHEMA_IGNORED));
static SCHEMA(certificate_schema, REFERENCE_FIELDS("inline-certificate"));
static SCHEMA(tls_schema, SHOWN_OBJECTS("Certificates", certificate_schema),
              FIELD("MaxVersion", TEXT, SCHEMA_SHOWN, .alias = "TLSMaxVersion"),
              FIELD("MinVersion", TEXT, SCHEMA_SHOWN, .alias = "TLSMinVersion"),
              SHOWN_TEXTS("CipherSuites"));
static SCHEMA(listener_schema, SHOWN_TEXT("Name"), SHOWN_TEXT("Hostname"), SHOWN_NUMBER("Port"),
              FIELD("Protocol", TEXT, SCHEMA_SHOWN | SCHEMA_LOWER), OBJECT("TLS", tls_schema));
static SCHEMA(gateway_schema, HEAD_FIELDS, SHOWN_OBJECTS("Listeners", listener_schema),
              OBJECT("Status", status_schema), TAIL_FIELDS);
static SCHEMA(bound_schema, HEAD_FIELDS, FIELD("Listeners", ANY, SCHEMA_LIST | SCHEMA_SHOWN),
              FIELD("Services", ANY, SCHEMA_IGNORED), TAIL_FIELDS);

static SCHEMA(parent_schema, REFERENCE_FIELDS("api-gateway"));
static SCHEMA(headers_schema, FIELD("Add", TEXT, SCHEMA_MAP | SCHEMA_SHOWN), SHOWN_TEXTS("Remove"),
              FIELD("Set", TEXT, SCHEMA_MAP | SCHEMA_SHOWN));
static SCHEMA(rewrite_schema, SHOWN_TEXT("Path"));
static SCHEMA(filters_schema, SHOWN_OBJECTS("Headers", headers_schema),
              FIELD("URLRewrite", OBJECT, SCHEMA_OPTIONAL | SCHEMA_SHOWN,
                    .fields = rewrite_schema));
static SCHEMA(condition_schema, SHOWN_TEXT("Match"), SHOWN_TEXT("Name"), SHOWN_TEXT("Value"));
static SCHEMA(path_schema, SHOWN_TEXT("Match"), SHOWN_TEXT("Value"));
static SCHEMA(match_schema, SHOWN_OBJECTS("Headers", condition_schema),
              FIELD("Method", TEXT, SCHEMA_SHOWN | SCHEMA_UPPER), OBJECT("Path", path_schema),
              SHOWN_OBJECTS("Query", condition_schema));
static SCHEMA(http_service_schema, SHOWN_TEXT("Name"), SHOWN_NUMBER("Weight"),
              OBJECT("Filters", filters_schema));
static SCHEMA(rule_schema, OBJECT("Filters", filters_schema),
              SHOWN_OBJECTS("Matches", match_schema),
              SHOWN_OBJECTS("Services", http_service_schema));
static SCHEMA(http_schema, HEAD_FIELDS, SHOWN_OBJECTS("Parents", parent_schema),
              SHOWN_OBJECTS("Rules", rule_schema), SHOWN_TEXTS("Hostnames"),
              OBJECT("Status", status_schema), TAIL_FIELDS);
static SCHEMA(tcp_service_schema, SHOWN_TEXT("Name"));
static SCHEMA(tcp_schema, HEAD_FIELDS, SHOWN_OBJECTS("Parents", parent_schema),
              SHOWN_OBJECTS("Services", tcp_service_schema), OBJECT("Status", status_schema),
              TAIL_FIELDS);

static bool is_listener_name(const char *name)
{
        do {
                size_t len = strcspn(name, ".");

                if (!entry_is_label(name, len))
                        return false;
                name += len;
        } while (*name++ == '.');
        return true;
}

static bool check_listener(const json_t *listener, struct error *error)
{
        const json_t *tls = json_object_get(listener, "TLS"), *item;
        json_int_t port = mesh_int(listener, "Port");

        if (!is_listener_name(json_text(listener, "Name")))
                return mesh_fail(error,
                                 "listener name \"%s\" is invalid, must be at least 1 character "
                                 "and contain only letters, numbers, or dashes",
                                 json_text(listener, "Name"));
        if (!mesh_is(listener, "Protocol", "tcp http"))
                return mesh_fail(
                    error, "unsupported listener protocol \"%s\", must be one of 'tcp', or 'http'",
                    json_text(listener, "Protocol"));
        if (mesh_is(listener, "Protocol", "tcp") && mesh_has(listener, "Hostname"))
                return mesh_fail(error, "hostname specification is not supported when using TCP");
        if (port < 1 || port > UINT16_MAX)
                return mesh_fail(error, "listener port %lld not in the range 1-65535", port);
        if (entry_has_inner_wildcard(json_text(listener, "Hostname")))
                return mesh_fail(error,
                                 "host \"%s\" is not valid, a wildcard specifier is only allowed "
                                 "as the left-most label",
                                 json_text(listener, "Hostname"));
        for (size_t i = 0; (item = mesh_at(tls, "Certificates", i)) != NULL; i++) {
                if (!mesh_is(item, "Kind", "inline-certificate"))
                        return mesh_fail(
                            error,
                            "unsupported certificate kind: \"%s\", must be 'inline-certificate'",
                            json_text(item, "Kind"));
                if (!mesh_has(item, "Name"))
                        return mesh_fail(error, "certificate reference must have a name");
        }
        return entry_check_tls(tls, error);
}

// Listeners may share a port if they differ in name only.
static bool check_port(json_t *listener, json_t *by_port, struct error *error)
{
        char port[24];
        const json_t *other;

        snprintf(port, sizeof(port), "%lld", mesh_int(listener, "Port"));
        other = json_object_get(by_port, port);
        if (other != NULL &&
            (strcmp(json_text(other, "Hostname"), json_text(listener, "Hostname")) != 0 ||
             strcmp(json_text(other, "Protocol"), json_text(listener, "Protocol")) != 0))
                return mesh_fail(error, "listeners \"%s\" and \"%s\" cannot be merged",
                                 json_text(other, "Name"), json_text(listener, "Name"));
        json_object_set(by_port, port, listener);
        return true;
}

static bool check_gateway(json_t *entry, struct error *error)
{
        const json_t *listeners = json_object_get(entry, "Listeners");
        json_t *listener = json_array_get(listeners, mesh_find_repeat(listeners, "Name")), *by_port;
        bool ok = true;

        if (json_array_size(listeners) == 0)
                return mesh_fail(error, "api gateway must have at least one listener");
        if (listener != NULL)
                return mesh_fail(error, "found multiple listeners with the name \"%s\"",
                                 json_text(listener, "Name"));
        by_port = json_object();
        for (size_t i = 0; (listener = json_array_get(listeners, i)) != NULL; i++)
                ok = ok && check_port(listener, by_port, error) && check_listener(listener, error);
        json_decref(by_port);
        return ok && entry_check_meta(entry, error);
}

static bool check_bound(json_t *entry, struct error *error)
{
        return entry_check_meta(entry, error);
}

static bool check_route(const json_t *entry, struct error *error)
{
        const json_t *parent;

        for (size_t i = 0; (parent = mesh_at(entry, "Parents", i)) != NULL; i++) {
                if (!mesh_is(parent, "Kind", "api-gateway"))
                        return mesh_fail(error,
                                         "unsupported parent kind: \"%s\", must be 'api-gateway'",
                                         json_text(parent, "Kind"));
        }
        if (mesh_find_repeat(json_object_get(entry, "Parents"), NULL) != SIZE_MAX)
                return mesh_fail(error, "route parents must be unique");
        return entry_check_meta(entry, error);
}

static bool check_conditions(const json_t *match, const char *member, bool has_affixes,
                             struct error *error)
{
        const json_t *item;

        for (size_t i = 0; (item = mesh_at(match, member, i)) != NULL; i++) {
                if (!mesh_has(item, "Name"))
                        return mesh_fail(error, "%s[%zu], missing required Name field", member, i);
                if (!mesh_is(item, "Match", "present exact regex") &&
                    !(has_affixes && mesh_is(item, "Match", "prefix suffix")))
                        return mesh_fail(
                            error,
                            "%s[%zu], match type should be one of present, exact, %sor regex",
                            member, i, has_affixes ? "prefix, suffix, " : "");
        }
        return true;
}

static bool check_match(json_t *match, struct error *error)
{
        const json_t *path = json_object_get(match, "Path");

        if (mesh_has(match, "Method") && !mesh_is(match, "Method", HTTP_METHODS))
                return mesh_fail(error, "Method contains an invalid method \"%s\"",
                                 json_text(match, "Method"));
        if (!check_conditions(match, "Query", false, error) ||
            !check_conditions(match, "Headers", true, error))
                return false;
        if (!mesh_has(path, "Match"))
                json_object_set_new(match, "Path",
                                    json_pack("{ssss}", "Match", "prefix", "Value", "/"));
        else if (!mesh_is(path, "Match", "exact prefix regex"))
                return mesh_fail(error,
                                 "Path, match type should be one of exact, prefix, or regex");
        else if (!mesh_is(path, "Match", "regex") && *json_text(path, "Value") != '/')
                return mesh_fail(error, "Path, %s type match doesn't start with '/': \"%s\"",
                                 json_text(path, "Match"), json_text(path, "Value"));
        return true;
}

static bool check_http(json_t *entry, struct error *error)
{
        json_t *rule, *item;

        for (size_t i = 0; (item = mesh_at(entry, "Hostnames", i)) != NULL; i++) {
                const char *host = json_string_value(item);

                if (!entry_is_domain(host))
                        return mesh_fail(error, "host \"%s\" must be a valid DNS hostname", host);
                if (strchr(host, '*') != NULL)
                        return mesh_fail(error, "host \"%s\" must not be a wildcard", host);
        }
        for (size_t i = 0; (rule = mesh_at(entry, "Rules", i)) != NULL; i++) {
                for (size_t k = 0; (item = mesh_at(rule, "Matches", k)) != NULL; k++) {
                        if (!check_match(item, error))
                                return mesh_fail_within(error, "Rule[%zu], Match[%zu], ", i, k);
                }
                for (size_t k = 0; (item = mesh_at(rule, "Services", k)) != NULL; k++) {
                        if (mesh_int(item, "Weight") < 1)
                                json_object_set_new(item, "Weight", json_integer(1));
                }
        }
        return check_route(entry, error);
}

static bool check_tcp(json_t *entry, struct error *error)
{
        if (mesh_at(entry, "Services", 1) != NULL)
                return mesh_fail(error, "tcp-route currently only supports one service");
        return check_route(entry, error);
}

const struct entry_kind entry_api_gateway = {"api-gateway", gateway_schema, check_gateway,
                                             ENTRY_BY_SERVICE, ENTRY_BY_MESH};
const struct entry_kind entry_bound_gateway = {"bound-api-gateway", bound_schema, check_bound,
                                               ENTRY_BY_SERVICE, ENTRY_BY_NOBODY};
const struct entry_kind entry_http_route = {"http-route", http_schema, check_http, ENTRY_BY_MESH,
                                            ENTRY_BY_MESH};
const struct entry_kind entry_tcp_route = {"tcp-route", tcp_schema, check_tcp, ENTRY_BY_MESH,
                                           ENTRY_BY_MESH};
