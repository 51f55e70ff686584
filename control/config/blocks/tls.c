#include <string.h>

#include "control/config/internal.h"
#include "lictor/bytes.h"

#define GRPC_TLS_PORT 8503

static const char *const stanzas[] = {
    [TLS_RPC] = "internal_rpc", [TLS_HTTPS] = "https", [TLS_GRPC] = "grpc"};

// A stanza's own value. The top-level keys of Consul 1.11 and older stand in for "defaults".
static const json_t *own(const json_t *merged, const char *stanza, const char *key)
{
        const json_t *value =
            json_object_get(json_object_get(json_object_get(merged, "tls"), stanza), key);

        return value == NULL && strcmp(stanza, "defaults") == 0 ? json_object_get(merged, key)
                                                                : value;
}

static const json_t *inherited(const json_t *merged, const char *stanza, const char *key)
{
        const json_t *value = own(merged, stanza, key);

        return value != NULL ? value : own(merged, "defaults", key);
}

static const char *path_of(const json_t *merged, const char *stanza, const char *key)
{
        const json_t *value = inherited(merged, stanza, key);

        return json_string_length(value) > 0 ? json_string_value(value) : NULL;
}

static int check_places(struct build *build)
{
        static const char *const all[] = {"defaults", "internal_rpc", "https", "grpc"};
        static const struct {
                const char *key, *stanza;
        } only[] = {{"verify_server_hostname", "internal_rpc"}, {"use_auto_cert", "grpc"}};
        const json_t *tls = json_object_get(build->merged, "tls");

        if (own(build->merged, "grpc", "verify_outgoing") != NULL)
                return lines_add(&build->errors,
                                 "verify_outgoing is not valid in the tls.grpc stanza");
        for (size_t i = 0; i < ARRAY_LEN(only); i++) {
                for (size_t k = 0; k < ARRAY_LEN(all); k++) {
                        if (strcmp(all[k], only[i].stanza) != 0 &&
                            json_object_get(json_object_get(tls, all[k]), only[i].key) != NULL)
                                return lines_add(&build->errors,
                                                 "%s is only valid in the tls.%s stanza",
                                                 only[i].key, only[i].stanza);
                }
        }
        return 0;
}

static int read_version(struct build *build, const char *stanza, enum tls_version *out)
{
        static const char *const names[][2] = {[TLS_AUTO] = {"TLS_AUTO", ""},
                                               [TLS_1_0] = {"TLSv1_0", "tls10"},
                                               [TLS_1_1] = {"TLSv1_1", "tls11"},
                                               [TLS_1_2] = {"TLSv1_2", "tls12"},
                                               [TLS_1_3] = {"TLSv1_3", "tls13"}};
        const json_t *value = own(build->merged, stanza, "tls_min_version");
        const bool is_old_key = value == json_object_get(build->merged, "tls_min_version");
        const char *text = json_string_value(value);

        if (text == NULL || text[0] == '\0')
                return 0;
        for (unsigned i = 0; i < ARRAY_LEN(names); i++) {
                *out = i;
                if (strcmp(text, names[i][0]) == 0)
                        return 0;
                if (is_old_key && strcmp(text, names[i][1]) == 0)
                        return lines_add(&build->warnings,
                                         "'tls_min_version' value '%s' is deprecated, please "
                                         "specify '%s' instead",
                                         text, names[i][0]);
        }
        *out = TLS_AUTO;
        if (is_old_key)
                return lines_add(&build->errors,
                                 "tls_min_version: value %s not supported, please specify one of "
                                 "[tls10,tls11,tls12,tls13]",
                                 text);
        build->gathered = true;
        return lines_add(&build->errors,
                         "tls.%s.tls_min_version: invalid TLS version: no matching TLS version "
                         "found for %s, please specify one of [TLS_AUTO, TLSv1_0, TLSv1_1, "
                         "TLSv1_2, TLSv1_3]",
                         stanza, text);
}

static unsigned suite_bit(const char *name, size_t len)
{
        for (unsigned i = 0; i < TLS_SUITE_COUNT; i++) {
                if (strlen(tls_suites[i].name) == len && memcmp(name, tls_suites[i].name, len) == 0)
                        return 1u << i;
        }
        return 0;
}

static int read_suites(struct build *build, const char *stanza, struct config_tls_listener *out)
{
        static const char separators[] = ", \t\n";
        const char *list = json_string_value(own(build->merged, stanza, "tls_cipher_suites"));

        if (list != NULL || out->min_version == TLS_1_3)
                out->suites = 0;
        if (list == NULL)
                return 0;
        if (out->min_version == TLS_1_3) {
                build->gathered = true;
                return lines_add(
                    &build->errors,
                    "tls.%s.tls_cipher_suites: TLS 1.3 cipher suites are not configurable", stanza);
        }
        for (list += strspn(list, separators); *list != '\0'; list += strspn(list, separators)) {
                const size_t len = strcspn(list, separators);
                const unsigned bit = suite_bit(list, len);

                if (bit == 0) {
                        build->gathered = true;
                        return lines_add(&build->errors,
                                         "tls.%s.tls_cipher_suites: invalid TLS cipher suites: no "
                                         "matching Consul Agent TLS cipher suite found for %.*s",
                                         stanza, (int)len, list);
                }
                out->suites |= bit;
                list += len;
        }
        return 0;
}

// @out  holds the version and suites of "defaults" before.
static int read_stanza(struct build *build, const char *stanza, struct config_tls_listener *out)
{
        const json_t *merged = build->config->merged;
        int ret = read_version(build, stanza, &out->min_version);

        out->ca_file = path_of(merged, stanza, "ca_file");
        out->ca_path = path_of(merged, stanza, "ca_path");
        out->cert_file = path_of(merged, stanza, "cert_file");
        out->key_file = path_of(merged, stanza, "key_file");
        out->verify_outgoing = json_is_true(inherited(merged, stanza, "verify_outgoing"));
        return ret < 0 ? ret : read_suites(build, stanza, out);
}

static bool verifies_incoming(const json_t *merged, enum tls_listener listener)
{
        const json_t *value = own(merged, stanzas[listener], "verify_incoming");

        if (value != NULL)
                return json_is_true(value);
        // The top-level key never reached gRPC.
        if (listener == TLS_GRPC)
                return setting_bool(merged, "tls.defaults.verify_incoming", false);
        return setting_bool(merged,
                            listener == TLS_RPC ? "verify_incoming_rpc" : "verify_incoming_https",
                            json_is_true(own(merged, "defaults", "verify_incoming")));
}

int build_tls(struct build *build)
{
        const json_t *merged = build->config->merged;
        struct config_tls *tls = &build->config->tls;
        struct config_tls_listener defaults = {.min_version = TLS_1_2};
        int ret = check_places(build);

        if (ret == 0)
                ret = read_stanza(build, "defaults", &defaults);
        for (unsigned i = 0; ret == 0 && i < TLS_LISTENER_COUNT; i++) {
                tls->listeners[i] = defaults;
                tls->listeners[i].verify_incoming = verifies_incoming(merged, i);
                ret = read_stanza(build, stanzas[i], &tls->listeners[i]);
        }
        tls->verify_server_hostname =
            setting_bool(merged, "tls.internal_rpc.verify_server_hostname",
                         setting_bool(merged, "verify_server_hostname", false));
        tls->listeners[TLS_RPC].verify_outgoing |= tls->verify_server_hostname;
        tls->listeners[TLS_GRPC].verify_outgoing = false;
        tls->grpc_uses_auto_cert = setting_bool(merged, "tls.grpc.use_auto_cert", false);
        tls->is_automatic = setting_bool(merged, "auto_encrypt.tls", false) ||
                            setting_bool(merged, "auto_config.enabled", false);
        tls->is_for_checks = setting_bool(merged, "enable_agent_tls_for_checks", false);
        tls->server_name = setting_string(merged, "server_name", "");
        if (tls->server_name[0] == '\0')
                tls->server_name = build->config->node_name;
        return ret;
}

// Not an error: Consul's test servers open both ports so, and nothing is served in plain text.
static int warn_without_certificate(struct build *build, const char *port)
{
        return lines_add(&build->warnings,
                         "ports.%s is set without a certificate: connections to it are refused",
                         port);
}

static bool has_grpc_certificate(const struct config_tls *tls)
{
        return tls->listeners[TLS_GRPC].cert_file != NULL ||
               (tls->is_automatic && tls->grpc_uses_auto_cert);
}

int build_tls_warnings(struct build *build)
{
        const struct config *config = build->config;
        int ret = 0;

        if (config->ports.https > 0 && config->tls.listeners[TLS_HTTPS].cert_file == NULL &&
            !config->tls.is_automatic)
                ret = warn_without_certificate(build, "https");
        if (ret == 0 && config->ports.grpc_tls > 0 && !has_grpc_certificate(&config->tls))
                ret = warn_without_certificate(build, "grpc_tls");
        return ret;
}

int build_tls_ports(struct build *build)
{
        struct config *config = build->config;

        if (!has_grpc_certificate(&config->tls) ||
            setting_get(build->merged, "ports.grpc_tls") != NULL)
                return 0;
        if (config->ports.grpc > 0)
                return lines_add(&build->errors,
                                 "the `ports.grpc` listener no longer supports TLS. Use "
                                 "`ports.grpc_tls` instead. This message is appearing because GRPC "
                                 "is configured to use TLS, but `ports.grpc_tls` is not defined");
        if (config->server)
                config->ports.grpc_tls = GRPC_TLS_PORT;
        return 0;
}
