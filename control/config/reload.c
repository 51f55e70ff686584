// What a reload changes, and what it does not.

#include <string.h>

#include "control/config/blocks/dataplane_ports.h"
#include "control/config/internal.h"
#include "lictor/bytes.h"

#define SWAP(a, b)                                                                                 \
        do {                                                                                       \
                __typeof__(a) swapped = (a);                                                       \
                (a) = (b);                                                                         \
                (b) = swapped;                                                                     \
        } while (0)

// The keys behind config_swap_reloadable(), at most one block deep.
static const char *const reloadable[] = {
    "acl.tokens",
    "acl_agent_master_token",
    "acl_agent_token",
    "acl_master_token",
    "acl_replication_token",
    "acl_token",
    "ca_file",
    "ca_path",
    "cert_file",
    "check_output_max_size",
    "check_update_interval",
    "checks",
    "dataplane.allow",
    "dataplane.datacenter_idle",
    "dataplane.deny",
    "dataplane.limits",
    "dataplane.panic_share",
    "dataplane.reflect",
    "discard_check_output",
    "dns_config",
    "enable_debug",
    "follow",
    "key_file",
    "limits.http_max_conns_per_client",
    "limits.https_handshake_timeout",
    "limits.request_limits",
    "limits.rpc_client_timeout",
    "limits.rpc_handshake_timeout",
    "limits.rpc_max_burst",
    "limits.rpc_max_conns_per_client",
    "limits.rpc_rate",
    "log_level",
    "node_meta",
    "recursors",
    "services",
    "telemetry",
    "tls",
    "tls_cipher_suites",
    "tls_min_version",
    "verify_incoming",
    "verify_incoming_https",
    "verify_incoming_rpc",
    "verify_outgoing",
    "verify_server_hostname",
    "watches",
};

// Without memory the value is leaked, since the configuration may borrow texts from it.
static void put(json_t *merged, const char *path, json_t *take_value)
{
        const char *dot = strchr(path, '.'), *key = dot != NULL ? dot + 1 : path;
        json_t *block = merged;

        if (dot != NULL) {
                const size_t length = (size_t)(dot - path);

                if (take_value != NULL && json_object_getn(merged, path, length) == NULL)
                        json_object_setn_new(merged, path, length, json_object());
                block = json_object_getn(merged, path, length);
        }
        if (take_value == NULL)
                json_object_del(block, key);
        else if (json_object_set(block, key, take_value) == 0)
                json_decref(take_value);
}

static void swap_merged(struct config *running, struct config *fresh)
{
        for (size_t i = 0; i < ARRAY_LEN(reloadable); i++) {
                json_t *old = json_incref((json_t *)setting_get(running->merged, reloadable[i]));
                json_t *new = json_incref((json_t *)setting_get(fresh->merged, reloadable[i]));

                put(running->merged, reloadable[i], new);
                put(fresh->merged, reloadable[i], old);
        }
}

static void swap_tls(struct config_tls *running, struct config_tls *fresh)
{
        for (unsigned i = 0; i < TLS_LISTENER_COUNT; i++)
                SWAP(running->listeners[i], fresh->listeners[i]);
        SWAP(running->verify_server_hostname, fresh->verify_server_hostname);
        SWAP(running->grpc_uses_auto_cert, fresh->grpc_uses_auto_cert);
}

void config_swap_dns(struct config *running, struct config *fresh)
{
        SWAP(running->dns, fresh->dns);
        SWAP(running->recursors, fresh->recursors);
        SWAP(running->recursor_hosts, fresh->recursor_hosts);
        SWAP(running->recursor_count, fresh->recursor_count);
        SWAP(running->recursor_timeout_ms, fresh->recursor_timeout_ms);
        SWAP(running->recursor_random, fresh->recursor_random);
}

void config_swap_reloadable(struct config *running, struct config *fresh)
{
        swap_merged(running, fresh);
        config_swap_dns(running, fresh);
        swap_tls(&running->tls, &fresh->tls);
        SWAP(running->follow, fresh->follow);
        SWAP(running->node_meta, fresh->node_meta);
        SWAP(running->node_meta_count, fresh->node_meta_count);
        config_swap_ports(&running->dataplane, &fresh->dataplane);
        SWAP(running->reflect, fresh->reflect);
        SWAP(running->dataplane.guard, fresh->dataplane.guard);
        SWAP(running->panic_share, fresh->panic_share);
        SWAP(running->acl.tokens, fresh->acl.tokens);
        SWAP(running->services, fresh->services);
        SWAP(running->checks, fresh->checks);
        SWAP(running->check_update_interval_ms, fresh->check_update_interval_ms);
        SWAP(running->cluster.rpc_rate, fresh->cluster.rpc_rate);
        SWAP(running->cluster.rpc_max_burst, fresh->cluster.rpc_max_burst);
        SWAP(running->cluster.rpc_client_timeout_ms, fresh->cluster.rpc_client_timeout_ms);
        SWAP(running->cluster.rpc_max_conns_per_client, fresh->cluster.rpc_max_conns_per_client);
        SWAP(running->cluster.rpc_handshake_timeout_ms, fresh->cluster.rpc_handshake_timeout_ms);
        SWAP(running->http_max_connections_per_client, fresh->http_max_connections_per_client);
        SWAP(running->https_handshake_timeout_ms, fresh->https_handshake_timeout_ms);
        SWAP(running->cluster.relay_max_conns_per_client,
             fresh->cluster.relay_max_conns_per_client);
        SWAP(running->request_limits, fresh->request_limits);
        SWAP(running->prometheus_retention_ms, fresh->prometheus_retention_ms);
        SWAP(running->log_level, fresh->log_level);
        SWAP(running->log_level_text, fresh->log_level_text);
}

static bool is_among(const char *path, const char *const paths[], size_t count)
{
        for (size_t i = 0; i < count; i++)
                if (strcmp(path, paths[i]) == 0)
                        return true;
        return false;
}

static bool is_fixed(const struct config *running, const char *path)
{
        static const char *const adopted[] = {"alt_domain", "datacenter", "domain",
                                              "translate_wan_addrs"};

        if (running->follow.url != NULL && is_among(path, adopted, ARRAY_LEN(adopted)))
                return false;
        return strcmp(path, "dataplane.ports") != 0 &&
               !is_among(path, reloadable, ARRAY_LEN(reloadable));
}

// The values that a reload leaves alone, by their paths.
static json_t *fixed_settings(const struct config *running, json_t *merged)
{
        json_t *fixed = json_object(), *value, *member;
        const char *key, *name;
        char path[128];

        json_object_foreach(merged, key, value)
        {
                if (!is_fixed(running, key))
                        continue;
                if (!json_is_object(value))
                        json_object_set(fixed, key, value);
                json_object_foreach(value, name, member)
                {
                        snprintf(path, sizeof(path), "%s.%s", key, name);
                        if (is_fixed(running, path))
                                json_object_set(fixed, path, member);
                }
        }
        return fixed;
}

void config_list_unapplied(const struct config *running, const struct config *fresh,
                           void (*tell)(void *arg, const char *key), void *arg)
{
        json_t *old = fixed_settings(running, running->merged);
        json_t *new = fixed_settings(running, fresh->merged), *value;
        const char *key;

        json_object_foreach(new, key, value)
        {
                if (!json_equal(value, json_object_get(old, key)))
                        tell(arg, key);
        }
        json_object_foreach(old, key, value)
        {
                if (json_object_get(new, key) == NULL)
                        tell(arg, key);
        }
        json_decref(old);
        json_decref(new);
}
