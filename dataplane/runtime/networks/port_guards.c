#include "dataplane/runtime/networks/port_guards.h"

#include <net/if.h>

#include "dataplane/port/kernel/kernel_interface.h"

void port_guards_init(struct port_guards *guards, const struct runtime_port_config *config)
{
        device_backing_parse(config->device, &guards->backings[0]);
        for (size_t i = 0; i < config->bond.member_count; i++)
                device_backing_parse(config->bond.members[i], &guards->backings[i]);
}

int port_guards_open(struct port_guards *guards, const struct network_set *set,
                     const struct port_error *error)
{
        const struct network *own = &set->states[0].network;
        int ret = 0;

        port_guards_close(guards);
        for (size_t i = 0; i < BOND_MEMBER_MAX && own->vlan == 0 && ret == 0; i++)
                if (guards->backings[i].is_shared && if_nametoindex(guards->backings[i].name) != 0)
                        ret = packet_guard_open(guards->backings[i].name, &set->trunk.hosts[0],
                                                own->addresses, own->address_count,
                                                &guards->guards[i], error);
        for (size_t i = 0; i < own->address_count && ret < 0; i++)
                if (kernel_has_address(&own->addresses[i]))
                        return ret;
        return 0;
}

void port_guards_close(struct port_guards *guards)
{
        for (size_t i = 0; i < BOND_MEMBER_MAX; i++) {
                packet_guard_close(guards->guards[i]);
                guards->guards[i] = NULL;
        }
}
