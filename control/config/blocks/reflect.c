// dataplane.reflect: addresses on which lcores answer probes for a service.

#include "control/config/blocks/reflect.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/config/internal.h"
#include "dataplane/packet/trunk.h"
#include "dataplane/port/net_address.h"
#include "dataplane/reflect/reflect.h"
#include "dataplane/runtime/networks/network_config.h"
#include "lictor/bytes.h"

static bool has_address(const struct reflect_binding *binding, const struct net_address *address)
{
        return binding->ip_version == address->family &&
               memcmp(binding->address, address->bytes, address->family == 4 ? 4 : 16) == 0;
}

bool config_reflect_binds(const struct config *config, const struct net_address *address)
{
        for (size_t i = 0; i < config->reflect.count; i++)
                if (has_address(&config->reflect.bindings[i], address))
                        return true;
        return false;
}

static bool is_broadcast(const struct reflect_binding *binding, const struct net_address *subnet)
{
        return binding->ip_version == 4 && subnet->family == 4 && subnet->prefix_length < 31 &&
               load_be32(binding->address) ==
                   (load_be32(subnet->bytes) | UINT32_MAX >> subnet->prefix_length);
}

// returns  what is wrong, or NULL.
static const char *find_conflict(const struct network *network,
                                 const struct reflect_binding *binding)
{
        if (has_address(binding, &network->gateways[binding->ip_version == 6]))
                return "address is a port's gateway";
        for (size_t i = 0; i < network->address_count; i++) {
                if (has_address(binding, &network->addresses[i]))
                        return "address belongs to a port; a service needs one of its own";
                if (is_broadcast(binding, &network->addresses[i]))
                        return "address is the broadcast address of a port's subnet";
        }
        return NULL;
}

// returns  what is wrong with the binding at *index, or NULL.
static const char *find_fault(const struct config *config, size_t *index)
{
        const struct config_reflect *reflect = &config->reflect;
        bool is_served[TRUNK_ID_COUNT] = {false};
        struct network network;
        const char *fault;

        for (size_t p = 0; p < config->dataplane.port_count; p++) {
                for (size_t n = 0; network_config_get(&config->dataplane.ports[p], n, &network);
                     n++) {
                        is_served[network.vlan] |= network.address_count > 0;
                        for (*index = 0; *index < reflect->count; ++*index)
                                if ((fault = find_conflict(&network, &reflect->bindings[*index])) !=
                                    NULL)
                                        return fault;
                }
        }
        for (*index = 0; *index < reflect->count; ++*index)
                if (!is_served[reflect->bindings[*index].vlan])
                        return "vlan must name a VLAN in which a port has an address";
        return NULL;
}

int config_reflect_check(const struct config *config, char *error, size_t error_size)
{
        const struct config_reflect *reflect = &config->reflect;
        size_t i;
        const char *fault = find_fault(config, &i);

        if (reflect->count > 0 && config->dataplane.driver != RUNTIME_DPDK)
                return error_set(error, error_size,
                                 "dataplane.reflect needs \"driver\": \"dpdk\"; "
                                 "ports.health works with any driver");
        if (fault == NULL)
                return 0;
        return error_set(error, error_size, "dataplane.reflect[%zu] (\"%s\"): %s", i,
                         setting_string(json_array_get(reflect->entries, i), "address", ""), fault);
}

// returns  what is wrong, or NULL.
static const char *set_address(const struct config *config, const char *text,
                               struct reflect_binding *binding)
{
        struct net_address address;

        if (strchr(text, '/') != NULL || net_address_parse(text, &address) < 0)
                return "address must be a unicast address without a prefix, e.g. \"10.99.0.80\"";
        binding->ip_version = address.family;
        memcpy(binding->address, address.bytes, address.family == 4 ? 4 : 16);
        for (const struct reflect_binding *other = config->reflect.bindings; other < binding;
             other++)
                if (has_address(other, &address))
                        return "address is bound twice";
        return NULL;
}

static bool read_port(const json_t *entry, const char *key, uint16_t *out)
{
        const int64_t port = setting_int(entry, key, 0);

        *out = (uint16_t)port;
        return *out == port;
}

static bool collide(uint16_t port, uint16_t other)
{
        return port != 0 && port == other;
}

// returns  what is wrong, or NULL.
static const char *set_probes(const json_t *entry, struct reflect_binding *b)
{
        const int64_t discriminator = setting_int(entry, "sbfd_discriminator", 0);

        if (*setting_string(entry, "service", "") == '\0')
                return "service is missing";
        if (*setting_string(entry, "service_id", "") != '\0' &&
            *setting_string(entry, "node", "") == '\0')
                return "service_id needs a node";
        if (!read_port(entry, "tcp_port", &b->tcp_port) ||
            !read_port(entry, "http_port", &b->http_port) ||
            !read_port(entry, "agent_port", &b->agent_port) ||
            !read_port(entry, "udp_port", &b->udp_port))
                return "ports must be between 1 and 65535, or 0 for none";
        if (collide(b->tcp_port, b->http_port) || collide(b->tcp_port, b->agent_port) ||
            collide(b->http_port, b->agent_port))
                return "tcp_port, http_port and agent_port must differ";
        if (b->udp_port == REFLECT_SBFD_PORT)
                return "udp_port 7784 is S-BFD's; set sbfd_discriminator instead";
        if (discriminator < 0 || discriminator > UINT32_MAX)
                return "sbfd_discriminator must be between 1 and 4294967295, or 0 for none";
        if (!read_port(entry, "vlan", &b->vlan) || b->vlan > TRUNK_ID_MAX)
                return "vlan must be between 1 and 4094, or 0 for none";
        b->sbfd_discriminator = (uint32_t)discriminator;
        return NULL;
}

int build_reflect(struct build *build)
{
        const json_t *entries = setting_get(build->merged, "dataplane.reflect");
        struct config_reflect *reflect = &build->config->reflect;
        const size_t count = json_array_size(entries);
        char error[256];

        if (count == 0)
                return 0;
        if (count > REFLECT_BINDING_MAX)
                return lines_add(&build->errors,
                                 "dataplane.reflect: at most %u addresses are supported",
                                 REFLECT_BINDING_MAX);
        reflect->entries = json_deep_copy(entries);
        reflect->bindings = calloc(count, sizeof(*reflect->bindings));
        if (reflect->entries == NULL || reflect->bindings == NULL)
                return -ENOMEM;
        reflect->count = count;
        for (size_t i = 0; i < count; i++) {
                const json_t *entry = json_array_get(entries, i);
                const char *address = setting_string(entry, "address", "");
                const char *fault = set_address(build->config, address, &reflect->bindings[i]);

                if (fault == NULL)
                        fault = set_probes(entry, &reflect->bindings[i]);
                if (fault != NULL)
                        return lines_add(&build->errors, "dataplane.reflect[%zu] (\"%s\"): %s", i,
                                         address, fault);
        }
        if (config_reflect_check(build->config, error, sizeof(error)) < 0)
                return lines_add(&build->errors, "%s", error);
        return 0;
}
