// In an upgrade a port's TAP interfaces go to the successor, with their addresses and connections.

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/port/kernel/kernel_network.h"
#include "dataplane/runtime/networks/networks.h"

struct inherited_network {
        uint16_t port_index;
        struct network network;
};

static_assert(sizeof(struct inherited_network) == 348,
              "the layout is part of the upgrade protocol");

static const char *item_name(const char *interface, char out[FD_STORE_NAME_MAX])
{
        snprintf(out, FD_STORE_NAME_MAX, "network interface %s", interface);
        return out;
}

static void describe(void *owner, const struct fd_store_sink *sink)
{
        struct networks *networks = owner;
        char name[FD_STORE_NAME_MAX];

        pthread_mutex_lock(&networks->lock);
        for (size_t i = 0; i < networks->set->count; i++) {
                const struct network_state *s = &networks->set->states[i];
                const struct inherited_network item = {(uint16_t)networks->port_index, s->network};

                if (s->network.interface[0] != '\0')
                        fd_store_give(sink, networks->handover.name, &item, sizeof(item), -1);
                if (s->tap >= 0)
                        fd_store_give(sink, item_name(s->network.interface, name), NULL, 0, s->tap);
        }
        pthread_mutex_unlock(&networks->lock);
}

// The successor may have removed addresses before it died.
static void resume(void *owner)
{
        const struct networks *networks = owner;

        for (size_t i = 0; i < networks->set->count; i++)
                networks->set->states[i].is_complete = false;
}

int networks_inherit_tap(const char *interface)
{
        char name[FD_STORE_NAME_MAX];
        struct fd_store_item item;

        return fd_store_take(item_name(interface, name), &item) && item.descriptors.count > 0
                   ? item.descriptors.fds[0]
                   : -1;
}

void networks_enlist(struct networks *networks, const char *port_name)
{
        static const struct handover_operations operations = {.describe = describe,
                                                              .resume = resume};
        struct fd_store_item item;

        snprintf(networks->handover.name, sizeof(networks->handover.name), "networks %s",
                 port_name);
        handover_enlist(&networks->handover, &operations, networks);
        if (handover_is_expected())
                networks->inherited = calloc(TRUNK_HOST_MAX, sizeof(*networks->inherited));
        while (networks->inherited != NULL && networks->inherited_count < TRUNK_HOST_MAX &&
               fd_store_take(networks->handover.name, &item))
                memcpy(&networks->inherited[networks->inherited_count++], item.bytes,
                       sizeof(*networks->inherited));
}

void networks_prune_inherited(struct networks *networks)
{
        while (networks->inherited_count > 0) {
                const struct inherited_network *old =
                    &networks->inherited[--networks->inherited_count];
                const struct network_state *heir =
                    network_set_find(networks->set, old->network.interface);
                const bool stays = heir != NULL && heir->network.vlan == old->network.vlan &&
                                   old->port_index == networks->port_index;

                kernel_network_remove(&old->network, old->port_index,
                                      stays ? &heir->network : NULL);
        }
}
