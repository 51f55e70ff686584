#include <string.h>

#include "control/base/text/service_rules.h"
#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

#define META_KEY_MAX 128
#define LABEL_MAX    63
#define DOMAIN_MAX   255
// In the order of strcmp().
#define TLS_VERSIONS "TLSv1_0 TLSv1_1 TLSv1_2 TLSv1_3"

SCHEMA(entry_headers_schema, TEXT_MAP("Add"), TEXT_MAP("Set"), TEXTS("Remove"));
SCHEMA(entry_header_match_schema, SHOWN_TEXT("Name"), FLAG("Present"), TEXT("Exact"),
       TEXT("Prefix"), TEXT("Suffix"), TEXT("Regex"), FLAG("Invert"));

bool entry_check_name(const json_t *entry, struct error *error)
{
        return *entry_name(entry) != '\0' || mesh_fail(error, "Name is required");
}

void entry_add_meta_faults(const json_t *object, struct error *error)
{
        json_t *meta = json_object_get(object, "Meta"), *value;
        const char *key;

        if (json_object_size(meta) > META_PAIRS_MAX)
                mesh_add_fault(error, "Meta exceeds maximum element count %d", META_PAIRS_MAX);
        json_object_foreach(meta, key, value)
        {
                if (strlen(key) > META_KEY_MAX)
                        mesh_add_fault(error, "Meta key \"%s\" exceeds maximum length %d", key,
                                       META_KEY_MAX);
                if (json_string_length(value) > META_VALUE_MAX)
                        mesh_add_fault(error, "Meta value for key \"%s\" exceeds maximum length %d",
                                       key, META_VALUE_MAX);
        }
}

bool entry_check_meta(const json_t *entry, struct error *error)
{
        entry_add_meta_faults(entry, error);
        return mesh_sum_up(error);
}

bool entry_check_locality(const json_t *entry, struct error *error)
{
        return !mesh_has(json_object_get(entry, "PrioritizeByLocality"), "Mode") ||
               mesh_fail(error, "Prioritize-by-locality requires Consul Enterprise ");
}

static bool check_tls_version(const char *version, struct error *error)
{
        if (*version == '\0' || mesh_is_among(version, "TLS_AUTO " TLS_VERSIONS))
                return true;
        return mesh_fail(error,
                         "no matching TLS version found for %s, please specify one of [TLS_AUTO, "
                         "TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3]",
                         version);
}

static bool is_cipher_suite(const char *name)
{
        static const char *const exchanges[] = {"TLS_RSA_WITH_", "TLS_ECDHE_RSA_WITH_",
                                                "TLS_ECDHE_ECDSA_WITH_"};

        for (size_t i = 0; i < sizeof(exchanges) / sizeof(exchanges[0]); i++) {
                size_t len = strlen(exchanges[i]);

                if (strncmp(name, exchanges[i], len) == 0)
                        return mesh_is_among(name + len, "AES_128_GCM_SHA256 AES_128_CBC_SHA "
                                                         "AES_256_GCM_SHA384 AES_256_CBC_SHA") ||
                               (i > 0 && strcmp(name + len, "CHACHA20_POLY1305_SHA256") == 0);
        }
        return false;
}

bool entry_check_tls(const json_t *tls, struct error *error)
{
        const char *min = mesh_text_or(tls, "TLSMinVersion", json_text(tls, "MinVersion"));
        const char *max = mesh_text_or(tls, "TLSMaxVersion", json_text(tls, "MaxVersion"));
        bool ok = true;

        if (!check_tls_version(min, error) || !check_tls_version(max, error))
                return false;
        if (mesh_is_among(min, TLS_VERSIONS) && mesh_is_among(max, TLS_VERSIONS) &&
            strcmp(max, min) < 0)
                return mesh_fail(
                    error,
                    "configuring max version %s less than the configured min version %s is invalid",
                    max, min);
        if (mesh_has(tls, "CipherSuites") && strcmp(min, "TLSv1_3") == 0)
                return mesh_fail(error,
                                 "configuring CipherSuites is only applicable to connections "
                                 "negotiated with TLS 1.2 or earlier, TLSMinVersion is set to %s",
                                 min);
        for (size_t i = json_array_size(json_object_get(tls, "CipherSuites")); i-- > 0;) {
                const char *name = json_string_value(mesh_at(tls, "CipherSuites", i));

                if (!is_cipher_suite(name))
                        ok = mesh_fail_within(error, "%s%s", name, ok ? "" : ",");
        }
        return ok || mesh_fail_within(error, "no matching Envoy TLS cipher suite found for ");
}

static bool check_path(const json_t *match, const char *member, char joint, struct error *error)
{
        return *mesh_text_or(match, member, "/") == '/' ||
               mesh_fail(error, "%c%s doesn't start with '/': \"%s\"", joint, member,
                         json_text(match, member));
}

static bool check_conditions(const json_t *match, const char *member, const char *choices,
                             char joint, struct error *error)
{
        const json_t *item;

        for (size_t i = 0; (item = mesh_at(match, member, i)) != NULL; i++) {
                if (!mesh_has(item, "Name"))
                        return mesh_fail(error, "%c%s[%zu] missing required Name field", joint,
                                         member, i);
                if (mesh_count(item, "Present Exact Prefix Suffix Regex") != 1)
                        return mesh_fail(error, "%c%s[%zu] should only contain one of %s, or Regex",
                                         joint, member, i, choices);
        }
        return true;
}

bool entry_check_match(const json_t *match, char joint, struct error *error)
{
        size_t repeat = mesh_find_repeat(json_object_get(match, "Methods"), NULL);
        const json_t *item;

        if (!check_path(match, "PathExact", joint, error) ||
            !check_path(match, "PathPrefix", joint, error))
                return false;
        if (mesh_count(match, "PathExact PathPrefix PathRegex") > 1)
                return mesh_fail(
                    error,
                    " should only contain at most one of PathExact, PathPrefix, or PathRegex");
        if (!check_conditions(match, "Header", "Present, Exact, Prefix, Suffix", joint, error) ||
            !check_conditions(match, "QueryParam", "Present, Exact", joint, error))
                return false;
        for (size_t i = 0; (item = mesh_at(match, "Methods", i)) != NULL; i++) {
                const char *method = json_string_value(item);

                if (!mesh_is_among(method, HTTP_METHODS))
                        return mesh_fail(error, "%cMethods contains an invalid method \"%s\"",
                                         joint, method);
                if (i == repeat)
                        return mesh_fail(error, "%cMethods contains \"%s\" more than once", joint,
                                         method);
        }
        return true;
}

bool entry_is_domain(const char *name)
{
        if (strlen(name) > DOMAIN_MAX)
                return false;
        do {
                size_t len = strcspn(name, ".");

                if (len == 0 || len > LABEL_MAX)
                        return false;
                name += len + (name[len] == '.');
        } while (*name != '\0');
        return true;
}

bool entry_is_label(const char *text, size_t len)
{
        return len > 0 && strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") >= len &&
               text[0] != '-' && text[len - 1] != '-';
}

bool entry_has_inner_wildcard(const char *host)
{
        return strchr(strncmp(host, "*.", 2) == 0 ? host + 2 : host, '*') != NULL;
}
