// dataplane.bfd: sessions with the routers in front of a shared address.

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/text/duration.h"
#include "control/config/internal.h"
#include "dataplane/bfd/speaker.h"
#include "dataplane/runtime/networks/network_config.h"
#include "lictor/hex.h"
#include "lictor/units.h"

#define INTERVAL_DEFAULT_NS (300 * NS_PER_MS)
#define INTERVAL_MIN_NS     (10 * NS_PER_MS)
#define INTERVAL_MAX_NS     (60 * NS_PER_S)
#define DRAIN_DEFAULT_NS    (2 * NS_PER_S)
#define DRAIN_MAX_NS        (30 * NS_PER_S)

// Functions that return a text return what is wrong, or NULL.

// Loopback serves a routing daemon on the same host.
static bool read_address(const char *text, struct net_address *out)
{
        if (net_address_parse(text, out) == 0)
                return strchr(text, '/') == NULL;
        *out = (struct net_address){.family = 4};
        return inet_pton(AF_INET, text, out->bytes) == 1 && out->bytes[0] == IN_LOOPBACKNET;
}

static const char *set_addresses(const json_t *entry, struct bfd_settings *s)
{
        const char *local_text = setting_string(entry, "local", "");
        struct net_address router, local = {0};

        if (!read_address(setting_string(entry, "router", ""), &router))
                return "router must be a unicast address without a prefix, e.g. \"10.99.0.1\"";
        if (*local_text != '\0' &&
            (!read_address(local_text, &local) || local.family != router.family))
                return "local must be an address of the router's family, without a prefix";
        if (memcmp(local.bytes, router.bytes, sizeof(local.bytes)) == 0)
                return "router and local must differ";
        s->link.ip_version = router.family;
        memcpy(s->link.remote, router.bytes, sizeof(router.bytes));
        memcpy(s->link.local, local.bytes, sizeof(local.bytes));
        return NULL;
}

static const char *set_interface(const json_t *entry, struct bfd_settings *s)
{
        const char *interface = setting_string(entry, "interface", "");
        const bool is_link_local = s->link.ip_version == 6 && s->link.remote[0] == 0xfe &&
                                   (s->link.remote[1] & 0xc0) == 0x80;

        if (setting_get(entry, "vlan") != NULL)
                return "vlan needs \"driver\": \"dpdk\"; on sockets the kernel's routes decide";
        if (is_link_local != (*interface != '\0'))
                return "interface is needed for a link-local router, and for no other";
        if (strlen(interface) >= sizeof(s->interface))
                return "interface is longer than 15 bytes";
        memcpy(s->interface, interface, strlen(interface));
        return NULL;
}

// The address that `local` names, or else the first in the router's subnet.
static const struct net_address *own_address(const struct network *network, bool has_local,
                                             const struct frame_link *link)
{
        struct net_address router = {.family = link->ip_version};

        memcpy(router.bytes, link->remote, sizeof(router.bytes));
        for (const struct net_address *a = network->addresses;
             a < network->addresses + network->address_count; a++)
                if (a->family == link->ip_version &&
                    (has_local ? memcmp(a->bytes, link->local, sizeof(a->bytes)) == 0
                               : net_address_contains(a, &router)))
                        return a;
        return NULL;
}

static const char *set_port(const struct runtime_config *dataplane, const json_t *entry,
                            struct bfd_settings *s)
{
        const bool has_local = *setting_string(entry, "local", "") != '\0';
        const bool has_vlan = setting_get(entry, "vlan") != NULL;
        struct network network;
        unsigned found = 0;

        if (setting_get(entry, "interface") != NULL)
                return "interface is for kernel sockets; local and vlan choose among DPDK ports";
        for (size_t p = 0; p < dataplane->port_count; p++) {
                for (size_t n = 0; network_config_get(&dataplane->ports[p], n, &network); n++) {
                        const struct net_address *own = own_address(&network, has_local, &s->link);

                        if (own == NULL ||
                            (has_vlan && network.vlan != setting_int(entry, "vlan", 0)))
                                continue;
                        memcpy(s->link.local, own->bytes, sizeof(own->bytes));
                        s->link.vlan = network.vlan;
                        s->port_index = (uint8_t)p;
                        found++;
                }
        }
        if (found > 1)
                return "several networks of the ports fit; choose one by local or vlan";
        if (found == 0)
                return has_local
                           ? "local must be an address of a port, in the vlan if one is set"
                           : "router must be in a subnet of a port, in the vlan if one is set";
        return memcmp(s->link.local, s->link.remote, sizeof(s->link.local)) == 0
                   ? "router is the port's own address"
                   : NULL;
}

static const char *set_timing(const json_t *entry, struct bfd_timing *timing)
{
        const char *text = setting_string(entry, "interval", NULL);
        const int64_t multiplier = setting_int(entry, "multiplier", 3);
        int64_t interval_ns = INTERVAL_DEFAULT_NS;

        if ((text != NULL && duration_parse(text, &interval_ns) < 0) ||
            interval_ns < INTERVAL_MIN_NS || interval_ns > INTERVAL_MAX_NS)
                return "interval must be a duration between 10ms and 60s";
        if (multiplier < 2 || multiplier > UINT8_MAX)
                return "multiplier must be between 2 and 255";
        timing->desired_tx_us = timing->required_rx_us = (uint32_t)(interval_ns / NS_PER_US);
        timing->multiplier = (uint8_t)multiplier;
        return NULL;
}

static const char *set_key(const json_t *entry, struct bfd_key *key)
{
        const char *text = setting_string(entry, "secret", "");
        const char *hex = setting_string(entry, "hex_secret", "");
        const size_t length = *text != '\0' ? strlen(text) : strlen(hex) / 2;
        const int64_t id = setting_int(entry, "id", -1);

        if (id < 0 || id > UINT8_MAX)
                return "a key needs an id between 0 and 255";
        if ((*text != '\0') == (*hex != '\0') || length > BFD_SECRET_SIZE)
                return "a key needs either secret or hex_secret, of 1 to 20 bytes";
        if (strlen(hex) % 2 != 0 || hex[strspn(hex, "0123456789abcdefABCDEF")] != '\0')
                return "hex_secret must be pairs of hexadecimal digits";
        key->id = (uint8_t)id;
        for (size_t i = 0; i < length; i++)
                key->secret[i] = (uint8_t)(*text != '\0' ? text[i]
                                                         : hex_digit_value(hex[2 * i]) * 16 +
                                                               hex_digit_value(hex[2 * i + 1]));
        return NULL;
}

static const char *set_auth(const json_t *entry, struct bfd_auth *auth)
{
        const char *type = setting_string(entry, "auth", "none");
        const json_t *keys = setting_get(entry, "keys");

        if (strcmp(type, "keyed-sha1") == 0)
                auth->type = BFD_AUTH_KEYED_SHA1;
        else if (strcmp(type, "meticulous-keyed-sha1") == 0)
                auth->type = BFD_AUTH_METICULOUS_SHA1;
        else if (strcmp(type, "none") != 0)
                return "auth must be \"none\", \"keyed-sha1\" or \"meticulous-keyed-sha1\"";
        if (json_array_size(keys) > BFD_KEY_MAX)
                return "at most 4 keys are supported";
        if ((auth->type != BFD_AUTH_NONE) != (json_array_size(keys) > 0))
                return "auth and keys need each other";
        for (; auth->key_count < json_array_size(keys); auth->key_count++) {
                struct bfd_key *key = &auth->keys[auth->key_count];
                const char *fault = set_key(json_array_get(keys, auth->key_count), key);

                if (fault != NULL)
                        return fault;
                for (const struct bfd_key *other = auth->keys; other < key; other++)
                        if (other->id == key->id)
                                return "two keys have the same id";
        }
        return NULL;
}

static const char *check_service(const struct config *config, const json_t *entry)
{
        if (*setting_string(entry, "service", "") == '\0')
                return setting_get(entry, "node") != NULL ||
                               setting_get(entry, "service_id") != NULL
                           ? "node and service_id need a service"
                           : NULL;
        return *setting_string(entry, "service_id", "") != '\0' &&
                       *setting_string(entry, "node", config->node_name) == '\0'
                   ? "service_id needs a node"
                   : NULL;
}

static int refuse(const json_t *entry, size_t index, const char *fault, char *error,
                  size_t error_size)
{
        return error_set(error, error_size, "dataplane.bfd.sessions[%zu] (\"%.60s\"): %s", index,
                         setting_string(entry, "router", ""), fault);
}

int config_bfd_session(const struct config *config, size_t index, struct bfd_settings *out,
                       char *error, size_t error_size)
{
        const json_t *entry = json_array_get(config->bfd.sessions, index);
        const char *fault;

        memset(out, 0, sizeof(*out));
        fault = set_addresses(entry, out);
        if (fault == NULL)
                fault = config->dataplane.driver == RUNTIME_DPDK
                            ? set_port(&config->dataplane, entry, out)
                            : set_interface(entry, out);
        if (fault == NULL)
                fault = set_timing(entry, &out->timing);
        if (fault == NULL)
                fault = set_auth(entry, &out->auth);
        if (fault == NULL)
                fault = check_service(config, entry);
        return fault != NULL ? refuse(entry, index, fault, error, error_size) : 0;
}

static bool is_same_link(const struct bfd_settings *a, const struct bfd_settings *b)
{
        return a->link.ip_version == b->link.ip_version && a->link.vlan == b->link.vlan &&
               memcmp(a->link.local, b->link.local, sizeof(a->link.local)) == 0 &&
               memcmp(a->link.remote, b->link.remote, sizeof(a->link.remote)) == 0 &&
               strcmp(a->interface, b->interface) == 0;
}

static int check_sessions(const struct config *config, char *error, size_t error_size)
{
        struct bfd_settings all[BFD_SESSION_MAX];

        for (size_t i = 0; i < config->bfd.count; i++) {
                if (config_bfd_session(config, i, &all[i], error, error_size) < 0)
                        return -EINVAL;
                for (size_t k = 0; k < i; k++)
                        if (is_same_link(&all[k], &all[i]))
                                return refuse(json_array_get(config->bfd.sessions, i), i,
                                              "an earlier session has the same router and local "
                                              "address",
                                              error, error_size);
        }
        return 0;
}

int build_bfd(struct build *build)
{
        const json_t *sessions = setting_get(build->merged, "dataplane.bfd.sessions");
        const int64_t drain_ns =
            setting_duration_ns(build->merged, "dataplane.bfd.drain_time", DRAIN_DEFAULT_NS);
        struct config_bfd *bfd = &build->config->bfd;
        char error[256];

        if (drain_ns < 0 || drain_ns > DRAIN_MAX_NS)
                return lines_add(&build->errors,
                                 "dataplane.bfd.drain_time must be between 0s and 30s");
        if (json_array_size(sessions) > BFD_SESSION_MAX)
                return lines_add(&build->errors, "dataplane.bfd.sessions: at most %u are supported",
                                 BFD_SESSION_MAX);
        bfd->drain_ms = (uint64_t)(drain_ns / NS_PER_MS);
        bfd->count = json_array_size(sessions);
        bfd->sessions = json_deep_copy(sessions);
        if (bfd->count > 0 && bfd->sessions == NULL)
                return -ENOMEM;
        if (check_sessions(build->config, error, sizeof(error)) < 0)
                return lines_add(&build->errors, "%s", error);
        return 0;
}
