#include "dataplane/runtime/networks/networks.h"

#include <errno.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/port/kernel/kernel_network.h"
#include "dataplane/table/svc_reader.h"

#define REMOVAL_LOOKS   250u
#define REMOVAL_LOOK_US 20000u

bool networks_use_net_tap(const struct runtime_port_config *config)
{
        return config->exception != NULL && config->vlan == 0 && config->mtu <= RUNTIME_MTU_DEFAULT;
}

static bool has_interface(const struct runtime_port_config *config, const char *name)
{
        struct network network;

        for (size_t i = 0; config != NULL && network_config_get(config, i, &network); i++)
                if (strcmp(network.interface, name) == 0)
                        return true;
        return false;
}

// The recovery thread may still be removing an interface for the reload before this one.
static void await_removal(const char *name)
{
        for (unsigned i = 0; i < REMOVAL_LOOKS && if_nametoindex(name) != 0; i++)
                usleep(REMOVAL_LOOK_US);
}

int network_set_prepare(const struct runtime_port_config *config,
                        const struct runtime_port_config *running, struct network_set **out,
                        const struct port_error *error)
{
        struct network_set *set = calloc(1, sizeof(*set));

        if (set == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory", config->device);
        set->trunk.ignores_tags = config->vlan == 0 && config->vlans == NULL;
        for (size_t i = 0; i <= config->vlan_count; i++) {
                struct network_state *s = &set->states[set->count++];
                const char *name = s->network.interface;
                int ret;

                network_config_get(config, i, &s->network);
                s->tap = -1;
                s->wants_tap = name[0] != '\0' && (i > 0 || !networks_use_net_tap(config));
                if (!s->wants_tap || has_interface(running, name))
                        continue;
                if (running != NULL)
                        await_removal(name);
                ret = networks_inherit_tap(name);
                if (ret < 0)
                        ret = tap_open(name, error);
                if (ret < 0) {
                        network_set_destroy(set);
                        return ret;
                }
                s->tap = ret;
        }
        *out = set;
        return 0;
}

struct network_state *network_set_find(struct network_set *set, const char *interface)
{
        for (size_t i = 0; i < set->count; i++)
                if (strcmp(set->states[i].network.interface, interface) == 0)
                        return &set->states[i];
        return NULL;
}

void network_set_destroy(struct network_set *take_set)
{
        for (size_t i = 0; take_set != NULL && i < take_set->count; i++)
                if (take_set->states[i].tap >= 0)
                        close(take_set->states[i].tap);
        free(take_set);
}

static void fill_trunk(struct network_set *set, const struct frame_host *port)
{
        const bool admits_all = set->trunk.ignores_tags && set->states[0].network.mtu == 0;

        for (size_t i = 0; i < set->count; i++) {
                struct network *n = &set->states[i].network;
                struct frame_host host = *port;

                if (n->mtu == 0 || n->mtu > port->mtu)
                        n->mtu = port->mtu;
                host.mtu = n->mtu;
                host.vlan = n->vlan;
                host.has_exception = n->interface[0] != '\0';
                for (size_t a = 0; a < n->address_count; a++)
                        if (n->addresses[a].family == 4)
                                memcpy(host.ipv4[host.ipv4_count++], n->addresses[a].bytes, 4);
                        else
                                memcpy(host.ipv6[host.ipv6_count++], n->addresses[a].bytes, 16);
                trunk_add(&set->trunk, &host);
        }
        if (admits_all)
                set->trunk.hosts[0].trunk = NULL;
}

static void await_workers(void)
{
        synchronize_rcu();
        TSAN_ACQUIRE(SVC_READER_SYNC);
}

// An interface stays, with its connections, as long as a network has its name.
static void pass_interface(const struct networks *networks, struct network_state *old)
{
        struct network_state *heir = network_set_find(networks->set, old->network.interface);

        if (heir != NULL) {
                heir->tap = old->tap;
                old->tap = -1;
        }
        if (heir == NULL || heir->network.vlan != old->network.vlan) {
                taps_detach(networks->taps, old->network.vlan);
                kernel_network_remove(&old->network, networks->port_index, NULL);
                return;
        }
        heir->is_attached = old->is_attached;
        heir->is_complete =
            old->is_complete && memcmp(&heir->network, &old->network, sizeof(old->network)) == 0;
        kernel_network_remove(&old->network, networks->port_index, &heir->network);
}

void networks_install(struct networks *networks, struct network_set *take_set)
{
        struct network_set *old = networks->set;

        fill_trunk(take_set, networks->port);
        pthread_mutex_lock(&networks->lock);
        networks->set = take_set;
        networks->published = take_set->trunk.hosts;
        for (size_t i = 0; old != NULL && i < old->count; i++)
                if (old->states[i].network.interface[0] != '\0')
                        pass_interface(networks, &old->states[i]);
        pthread_mutex_unlock(&networks->lock);
        if (old != NULL)
                await_workers();
        network_set_destroy(old);
}

// returns  1 if it was made anew, 0, or a negative errno.
static int complete_tap(struct networks *networks, struct network_state *s,
                        const struct port_error *error)
{
        const struct interface_watch watch = {.tap = s->tap};
        const bool is_gone = s->tap < 0 || interface_watch_link(&watch) == ANNOUNCE_TIMER_GONE;
        int ret;

        if (is_gone) {
                ret = tap_open(s->network.interface, error);
                if (ret < 0)
                        return ret;
                taps_detach(networks->taps, s->network.vlan);
                await_workers();
                pthread_mutex_lock(&networks->lock);
                if (s->tap >= 0)
                        close(s->tap);
                s->tap = ret;
                pthread_mutex_unlock(&networks->lock);
                s->is_attached = s->is_complete = false;
        }
        ret = s->is_attached ? 0 : taps_attach(networks->taps, s->network.vlan, s->tap);
        if (ret < 0)
                return port_fail(error, ret, "dataplane: exception %s: cannot use it: %s",
                                 s->network.interface, strerror(-ret));
        s->is_attached = true;
        return is_gone;
}

int networks_complete(struct networks *networks, const struct port_error *error)
{
        // A predecessor that still serves keeps its addresses and routes.
        const bool must_wait = networks->inherited_count > 0 && handover_is_expected();
        int made = 0, failure = 0;

        if (!must_wait)
                networks_prune_inherited(networks);
        for (size_t i = 0; i < networks->set->count; i++) {
                struct network_state *s = &networks->set->states[i];
                int ret = s->wants_tap ? complete_tap(networks, s, error) : 0;

                made += ret > 0;
                if (ret >= 0 && !must_wait && !s->is_complete && s->network.interface[0] != '\0')
                        ret = kernel_network_add(&s->network, networks->port_index, error);
                s->is_complete = ret >= 0 && !must_wait;
                if (ret < 0)
                        failure = ret;
        }
        return failure < 0 ? failure : made;
}

void networks_fini(struct networks *networks)
{
        struct network_set *set = networks->set;

        handover_delist(&networks->handover);
        free(networks->inherited);
        taps_destroy(networks->taps);
        // Routing rules would outlast their interface.
        for (size_t i = 0; set != NULL && i < set->count; i++)
                if (set->states[i].tap >= 0 && !fd_store_is_shared())
                        kernel_network_remove(&set->states[i].network, networks->port_index, NULL);
        network_set_destroy(set);
}
