#include "control/config/blocks/dataplane_ports.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/packet/trunk.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/runtime/networks/network_config.h"

// net/if.h's IFNAMSIZ without the NUL.
#define INTERFACE_NAME_MAX 15

static bool is_mac(const char *text)
{
        unsigned byte[6];
        char end;

        return strlen(text) == 17 && sscanf(text, "%2x:%2x:%2x:%2x:%2x:%2x%c", &byte[0], &byte[1],
                                            &byte[2], &byte[3], &byte[4], &byte[5], &end) == 6;
}

static int check_port(struct build *build, size_t i, const json_t *port)
{
        const char *device = setting_string(port, "device", "");
        const char *mac = setting_string(port, "mac", NULL);
        const char *exception = setting_string(port, "exception", NULL);
        const json_t *addresses = json_object_get(port, "addresses");
        struct lines *errors = &build->errors;
        int ret = 0;

        if (*device == '\0')
                ret = lines_add(errors,
                                "dataplane.ports[%zu].device is missing: give a vdev's "
                                "arguments, e.g. \"net_tap0\", or a PCI address",
                                i);
        if (ret == 0 && mac != NULL && !is_mac(mac))
                ret = lines_add(errors,
                                "dataplane.ports[%zu].mac: invalid MAC address: \"%s\"; "
                                "write it as \"02:00:00:00:00:02\"",
                                i, mac);
        if (ret == 0 && json_array_size(addresses) == 0 &&
            json_array_size(json_object_get(port, "vlans")) == 0)
                ret = lines_add(errors,
                                "dataplane.ports[%zu].addresses is empty: the port needs "
                                "an address to answer on, e.g. [\"10.99.0.2/24\"]",
                                i);
        if (ret == 0 && exception != NULL &&
            (*exception == '\0' || strlen(exception) > INTERFACE_NAME_MAX))
                ret = lines_add(errors,
                                "dataplane.ports[%zu].exception: \"%s\" is no interface "
                                "name: 1 to %d characters",
                                i, exception, INTERFACE_NAME_MAX);
        return ret;
}

static int copy_optional(const json_t *port, const char *key, const char **out)
{
        const char *text = setting_string(port, key, NULL);

        *out = text != NULL ? strdup(text) : NULL;
        return text != NULL && *out == NULL ? -ENOMEM : 0;
}

// A port, or an entry of its "vlans".
struct entry {
        struct lines *errors;
        const json_t *json;
        char path[80];
};

// @out  stays when the key is absent.
static int read_number(const struct entry *e, const char *key, unsigned low, unsigned high,
                       uint16_t *out)
{
        const json_t *given = json_object_get(e->json, key);
        const long long value = json_integer_value(given);

        if (!json_is_integer(given))
                return 0;
        if (value < low || value > high)
                return lines_add(e->errors, "%s.%s cannot be %lld. Must be between %u and %u",
                                 e->path, key, value, low, high);
        *out = (uint16_t)value;
        return 0;
}

static int read_gateway(const struct entry *e, const char *key, const char **out)
{
        const char *text = setting_string(e->json, key, NULL);
        struct sockaddr_storage parsed;

        if (text != NULL && socket_address_parse(text, 0, &parsed) < 0)
                return lines_add(e->errors, "%s.%s: invalid ip address: %s", e->path, key, text);
        return copy_optional(e->json, key, out);
}

static int read_network(const struct entry *e, const char *id_key, struct runtime_vlan_config *out)
{
        int ret = config_strings_copy(json_object_get(e->json, "addresses"), &out->addresses,
                                      &out->address_count);

        for (size_t i = 0; ret == 0 && i < out->address_count; i++)
                if (!cidr_is_valid(out->addresses[i]))
                        ret = lines_add(e->errors,
                                        "%s.addresses[%zu]: invalid address with prefix length: "
                                        "\"%s\"; write it as \"10.99.0.2/24\"",
                                        e->path, i, out->addresses[i]);
        if (ret == 0)
                ret = read_gateway(e, "gateway", &out->gateway);
        if (ret == 0)
                ret = read_gateway(e, "gateway6", &out->gateway6);
        if (ret == 0)
                ret = read_number(e, id_key, 1, TRUNK_ID_MAX, &out->id);
        if (ret == 0)
                ret = read_number(e, "mtu", RUNTIME_MTU_MIN, RUNTIME_MTU_MAX, &out->mtu);
        return ret < 0 ? ret : copy_optional(e->json, "exception", &out->exception);
}

static int set_vlans(const struct entry *e, struct runtime_port_config *port)
{
        const json_t *list = json_object_get(e->json, "vlans");
        struct runtime_vlan_config *vlans;
        int ret = 0;

        if (!json_is_array(list))
                return 0;
        port->vlans = vlans = calloc(json_array_size(list) + 1, sizeof(*vlans));
        if (vlans == NULL)
                return -ENOMEM;
        port->vlan_count = json_array_size(list);
        for (size_t i = 0; i < port->vlan_count && ret == 0; i++) {
                struct entry vlan = {.errors = e->errors, .json = json_array_get(list, i)};

                snprintf(vlan.path, sizeof(vlan.path), "%.40s.vlans[%zu]", e->path, i);
                ret = read_network(&vlan, "id", &vlans[i]);
        }
        return ret;
}

// returns  why a device cannot be a member of a bond, or NULL.
static const char *refuse_member(const char *device)
{
        struct device_backing backing;

        device_backing_parse(device, &backing);
        if (device_has_driver(device, "bonding") || device_has_driver(device, "af_xdp"))
                return "its driver cannot be bonded";
        if (device_has_driver(device, "virtio_user") && backing.kind == BACKING_LISTENER)
                return "with server=1 the start would wait for its peer";
        return NULL;
}

static int set_bond(const struct entry *e, struct bond_config *bond)
{
        const json_t *json = json_object_get(e->json, "bond");
        const char *device = setting_string(e->json, "device", ""), *mode;
        int ret;

        if (!json_is_object(json))
                return 0;
        mode = setting_string(json, "mode", "");
        bond->is_lacp = strcmp(mode, "lacp") == 0;
        if (!bond->is_lacp && strcmp(mode, "active-backup") != 0)
                return lines_add(
                    e->errors,
                    "%s.bond.mode cannot be \"%s\". Must be \"lacp\" or \"active-backup\"", e->path,
                    mode);
        if (!device_has_driver(device, "bonding") || strchr(device, ',') != NULL)
                return lines_add(
                    e->errors,
                    "%s.device: name a bond \"net_bonding0\", \"net_bonding1\" and so on", e->path);
        ret = config_strings_copy(json_object_get(json, "members"), &bond->members,
                                  &bond->member_count);
        if (ret == 0 && (bond->member_count == 0 || bond->member_count > BOND_MEMBER_MAX))
                return lines_add(e->errors, "%s.bond.members must list 1 to %u devices", e->path,
                                 BOND_MEMBER_MAX);
        for (size_t i = 0; i < bond->member_count && ret == 0; i++) {
                const char *fault = refuse_member(bond->members[i]);

                if (fault != NULL)
                        ret = lines_add(e->errors, "%s.bond.members[%zu]: %s", e->path, i, fault);
        }
        return ret;
}

// Vector paths need a power of two, and so do the rings of ENA, mlx5 and virtio.
static int read_ring(const struct entry *e, const char *key, uint16_t *out)
{
        const int ret = read_number(e, key, ETHDEV_RING_MIN, ETHDEV_RING_MAX, out);

        if (ret < 0 || (*out & (*out - 1)) == 0)
                return ret;
        return lines_add(e->errors, "%s.%s cannot be %u. Must be a power of two", e->path, key,
                         *out);
}

static int set_tuning(const struct entry *e, struct ethdev_tuning *tuning)
{
        const int ret = read_ring(e, "rx_ring", &tuning->rx_ring);

        tuning->without_rx_checksum = !setting_bool(e->json, "offloads.rx_checksum", true);
        tuning->with_tx_checksum = setting_bool(e->json, "offloads.tx_checksum", false);
        tuning->without_fast_free = !setting_bool(e->json, "offloads.fast_free", true);
        tuning->without_isolation = !setting_bool(e->json, "isolate", true);
        return ret < 0 ? ret : read_ring(e, "tx_ring", &tuning->tx_ring);
}

static int set_port(struct build *build, size_t i, const json_t *json,
                    struct runtime_port_config *port)
{
        struct entry e = {.errors = &build->errors, .json = json};
        struct runtime_vlan_config own = {0};
        uint16_t queues = 1;
        int ret = check_port(build, i, json);

        snprintf(e.path, sizeof(e.path), "dataplane.ports[%zu]", i);
        if (ret == 0)
                ret = read_network(&e, "vlan", &own);
        if (ret == 0)
                ret = read_number(&e, "queues", 1, RUNTIME_LCORE_MAX, &queues);
        *port = (struct runtime_port_config){.addresses = own.addresses,
                                             .address_count = own.address_count,
                                             .gateway = own.gateway,
                                             .gateway6 = own.gateway6,
                                             .exception = own.exception,
                                             .mtu = own.mtu,
                                             .vlan = own.id,
                                             .queue_count = queues};
        if (ret == 0)
                ret = copy_optional(json, "device", &port->device);
        if (ret == 0)
                ret = copy_optional(json, "mac", &port->mac);
        if (ret == 0)
                ret = set_tuning(&e, &port->tuning);
        if (ret == 0)
                ret = set_vlans(&e, port);
        return ret < 0 ? ret : set_bond(&e, &port->bond);
}

// Bonds' members as well: EAL would hand out the same device again.
static int check_devices(struct build *build, const struct runtime_config *dataplane)
{
        const char *devices[RUNTIME_PORT_MAX * (1 + BOND_MEMBER_MAX)];
        size_t count = 0;

        for (size_t i = 0; i < dataplane->port_count; i++) {
                devices[count++] = dataplane->ports[i].device;
                for (size_t m = 0; m < dataplane->ports[i].bond.member_count; m++)
                        devices[count++] = dataplane->ports[i].bond.members[m];
        }
        for (size_t i = 0; i < count; i++)
                for (size_t k = 0; k < i; k++)
                        if (device_is_same(devices[i], devices[k]))
                                return lines_add(
                                    &build->errors,
                                    "dataplane: device %s is given to two ports or members; number "
                                    "virtual ones (net_tap0, net_tap1)",
                                    devices[i]);
        return 0;
}

static int check_together(struct build *build, const struct runtime_config *dataplane)
{
        char error[512] = "";

        if (network_config_check(dataplane, &(struct port_error){error, sizeof(error)}) < 0)
                return lines_add(&build->errors, "%s", error);
        return check_devices(build, dataplane);
}

int build_dataplane_ports(struct build *build, struct runtime_config *dataplane)
{
        const json_t *list = setting_get(build->merged, "dataplane.ports");
        size_t count = json_array_size(list);
        struct runtime_port_config *ports;

        if (count > RUNTIME_PORT_MAX)
                return lines_add(&build->errors, "dataplane.ports: at most %u ports are supported",
                                 RUNTIME_PORT_MAX);
        if (dataplane->driver == RUNTIME_DPDK && count == 0)
                return lines_add(&build->errors, "dataplane.ports is empty: the dpdk driver needs "
                                                 "at least one port");
        if (dataplane->driver != RUNTIME_DPDK && count > 0)
                return lines_add(&build->errors, "dataplane.ports needs \"driver\": \"dpdk\"");
        ports = calloc(count + 1, sizeof(*ports));
        if (ports == NULL)
                return -ENOMEM;
        dataplane->ports = ports;
        dataplane->port_count = count;
        for (size_t i = 0; i < count; i++) {
                int ret = set_port(build, i, json_array_get(list, i), &ports[i]);

                if (ret < 0)
                        return ret;
        }
        return build->errors.count == 0 ? check_together(build, dataplane) : 0;
}

void config_swap_ports(struct runtime_config *running, struct runtime_config *fresh)
{
        for (size_t i = 0; i < running->port_count; i++) {
                struct runtime_port_config *ours = (void *)(uintptr_t)&running->ports[i];
                struct runtime_port_config *theirs =
                    (void *)(uintptr_t)network_config_match(ours, fresh);
                const struct runtime_port_config kept = *ours;

                if (theirs == NULL)
                        continue;
                *ours = *theirs;
                *theirs = kept;
        }
}

static void free_vlans(const struct runtime_vlan_config *vlans, size_t count)
{
        for (size_t i = 0; i < count; i++) {
                free((void *)(uintptr_t)vlans[i].gateway);
                free((void *)(uintptr_t)vlans[i].gateway6);
                free((void *)(uintptr_t)vlans[i].exception);
                config_strings_free(vlans[i].addresses, vlans[i].address_count);
        }
        free((void *)(uintptr_t)vlans);
}

void config_ports_fini(struct runtime_config *dataplane)
{
        for (size_t i = 0; i < dataplane->port_count; i++) {
                const struct runtime_port_config *port = &dataplane->ports[i];

                free((void *)(uintptr_t)port->device);
                free((void *)(uintptr_t)port->mac);
                free((void *)(uintptr_t)port->gateway);
                free((void *)(uintptr_t)port->gateway6);
                free((void *)(uintptr_t)port->exception);
                free_vlans(port->vlans, port->vlan_count);
                config_strings_free(port->bond.members, port->bond.member_count);
                config_strings_free(port->addresses, port->address_count);
        }
        free((void *)(uintptr_t)dataplane->ports);
}
