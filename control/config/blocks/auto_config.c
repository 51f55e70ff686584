#include <stdlib.h>
#include <string.h>

#include "control/config/blocks/connect.h"
#include "control/config/internal.h"

// auto_config: its own settings, and those that it brings from the servers.

const char *config_intro_token(const json_t *merged)
{
        const char *token = getenv("LICTOR_INTRO_TOKEN");

        if (token == NULL || *token == '\0')
                token = getenv("CONSUL_INTRO_TOKEN");
        return token != NULL && *token != '\0'
                   ? token
                   : setting_string(merged, "auto_config.intro_token", "");
}

static const char *server_fault(const struct config *config)
{
        const char *certificate = config->tls.listeners[TLS_RPC].cert_file;

        if (config->acl.enabled && !config->acl.replicates_tokens &&
            *config->primary_datacenter != '\0' &&
            strcmp(config->primary_datacenter, config->datacenter) != 0)
                return "Enabling auto-config authorization (auto_config.authorization.enabled) in "
                       "non primary datacenters with ACLs enabled (acl.enabled) requires also "
                       "enabling ACL token replication (acl.enable_token_replication)";
        if (!config->server)
                return "auto_config.authorization.enabled cannot be set to true for client agents";
        if (certificate == NULL || *certificate == '\0')
                return "auto_config.authorization.enabled cannot be set without providing a TLS "
                       "certificate for the server";
        return NULL;
}

static const char *client_fault(const struct config *config, const json_t *merged)
{
        if (setting_bool(merged, "auto_encrypt.tls", false))
                return "both auto_encrypt.tls and auto_config.enabled cannot be set to true.";
        if (!config->tls.listeners[TLS_RPC].verify_outgoing)
                return "auto_config.enabled cannot be set without configuring TLS for server "
                       "communications";
        if (config->server)
                return "auto_config.enabled cannot be set to true for server agents.";
        if (*config_intro_token(merged) == '\0' &&
            *setting_string(merged, "auto_config.intro_token_file", "") == '\0')
                return "One of auto_config.intro_token, auto_config.intro_token_file or the "
                       "CONSUL_INTRO_TOKEN environment variable must be set to enable auto_config";
        if (json_array_size(setting_get(merged, "auto_config.server_addresses")) == 0)
                return "auto_config.enabled is set without providing a list of addresses";
        return NULL;
}

int build_automatic(struct build *build)
{
        const json_t *merged = build->merged;
        const char *fault = NULL;

        if (setting_bool(merged, "auto_config.authorization.enabled", false))
                fault = server_fault(build->config);
        if (fault == NULL && setting_bool(merged, "auto_config.enabled", false))
                fault = client_fault(build->config, merged);
        if (fault == NULL && setting_bool(merged, "auto_encrypt.allow_tls", false) &&
            build->config->tls.listeners[TLS_RPC].cert_file == NULL)
                fault = "auto_encrypt.allow_tls cannot be set without providing a TLS certificate "
                        "for the server";
        if (fault != NULL)
                return lines_add(&build->errors, "%s", fault);
        if (!setting_bool(merged, "auto_config.authorization.static.allow_reuse", true))
                return lines_add(&build->warnings,
                                 "auto_config.authorization.static.allow_reuse: as in Consul, an "
                                 "introduction token can be used again until it expires");
        return 0;
}

// Servers name TLS versions as older files did: "tls12".
static json_t *modern_value(const char *key, json_t *value)
{
        const char *text = json_string_value(value);

        if (text != NULL && strcmp(key, "tls_min_version") == 0 && strncmp(text, "tls1", 4) == 0)
                return json_pack("s+", "TLSv1_", text + 4);
        return json_deep_copy(value);
}

json_t *automatic_settings(json_t *dotted)
{
        json_t *settings = json_object(), *value;
        const char *path;

        json_object_foreach(dotted, path, value)
        {
                json_t *block = settings;
                const char *key = path;

                for (size_t len = strcspn(key, "."); key[len] != '\0'; len = strcspn(key, ".")) {
                        if (json_object_getn(block, key, len) == NULL)
                                json_object_setn_new(block, key, len, json_object());
                        block = json_object_getn(block, key, len);
                        key += len + 1;
                }
                json_object_set_new(block, key, modern_value(key, value));
        }
        return settings;
}
