#include <string.h>

#include "control/config/internal.h"
#include "lictor/bytes.h"

// Old keys still work. The code that reads a new key falls back on the old one.
static const struct {
        const char *old, *new; // new is NULL for a key that has no effect any more
} keys[] = {
    {"acl.tokens.master", "acl.tokens.initial_management"},
    {"acl_master_token", "acl.tokens.initial_management"},
    {"acl.tokens.agent_master", "acl.tokens.agent_recovery"},
    {"acl_agent_master_token", "acl.tokens.agent_recovery"},
    {"acl_agent_token", "acl.tokens.agent"},
    {"acl_token", "acl.tokens.default"},
    {"acl_replication_token", "acl.tokens.replication"},
    {"acl_datacenter", "primary_datacenter"},
    {"acl_default_policy", "acl.default_policy"},
    {"acl_down_policy", "acl.down_policy"},
    {"acl_ttl", "acl.token_ttl"},
    {"acl_enable_key_list_policy", "acl.enable_key_list_policy"},
    {"enable_acl_replication", "acl.enable_token_replication"},
    {"ca_file", "tls.defaults.ca_file"},
    {"ca_path", "tls.defaults.ca_path"},
    {"cert_file", "tls.defaults.cert_file"},
    {"key_file", "tls.defaults.key_file"},
    {"tls_cipher_suites", "tls.defaults.tls_cipher_suites"},
    {"tls_min_version", "tls.defaults.tls_min_version"},
    {"verify_incoming", "tls.defaults.verify_incoming"},
    {"verify_outgoing", "tls.defaults.verify_outgoing"},
    {"verify_incoming_https", "tls.https.verify_incoming"},
    {"verify_incoming_rpc", "tls.internal_rpc.verify_incoming"},
    {"verify_server_hostname", "tls.internal_rpc.verify_server_hostname"},
    {"start_join", "retry_join"},
    {"start_join_wan", "retry_join_wan"},
    {"raft_boltdb", "raft_logstore.boltdb"},
    {"ui", "ui_config.enabled"},
    {"ui_content_path", "ui_config.content_path"},
    {"ui_dir", "ui_config.dir"},
    {"tls_prefer_server_cipher_suites", NULL},
};

static const struct {
        const char *key, *flag;
} flags[] = {{"start_join", "join"}, {"start_join_wan", "join-wan"}};

void deprecated_supersede(json_t *merged, const json_t *settings)
{
        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
                const char *key = keys[i].new;
                json_t *block = merged;

                if (key == NULL || (strncmp(key, "tls.", 4) != 0 && strncmp(key, "acl.", 4) != 0) ||
                    setting_get(settings, keys[i].old) == NULL)
                        continue;
                for (const char *dot; (dot = strchr(key, '.')) != NULL; key = dot + 1)
                        block = json_object_getn(block, key, (size_t)(dot - key));
                json_object_del(block, key);
        }
}

int build_deprecated(struct build *build)
{
        int ret = 0;

        for (size_t i = 0; ret == 0 && i < ARRAY_LEN(flags); i++) {
                if (json_object_get(build->input->flags, flags[i].key) != NULL)
                        ret = lines_add(
                            &build->warnings,
                            "The flag '-%s' is deprecated. Use the '-retry-%s' flag instead.",
                            flags[i].flag, flags[i].flag);
        }
        for (size_t i = 0; ret == 0 && i < ARRAY_LEN(keys); i++) {
                const json_t *value = setting_get(build->merged, keys[i].old);

                // What comes from a flag alone is not a field of a file.
                if (value == NULL ||
                    json_equal(value, json_object_get(build->input->flags, keys[i].old)))
                        continue;
                if (keys[i].new == NULL)
                        ret = lines_add(&build->warnings,
                                        "The '%s' field is deprecated and will be ignored.",
                                        keys[i].old);
                else
                        ret = lines_add(&build->warnings,
                                        "The '%s' field is deprecated. Use the '%s' field instead.",
                                        keys[i].old, keys[i].new);
        }
        return ret;
}
