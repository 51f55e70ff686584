#include "dataplane/runtime/network_change.h"

#include <errno.h>
#include <stdlib.h>

#include "dataplane/runtime/dpdk_port.h"
#include "dataplane/runtime/runtime_internal.h"

struct network_change {
        struct network_change *next;
        bool must_apply;
        struct network_set *sets[RUNTIME_PORT_MAX]; // NULL: that port stays as it is
};

static void destroy(struct network_change *take_change)
{
        for (size_t i = 0; i < RUNTIME_PORT_MAX; i++)
                network_set_destroy(take_change->sets[i]);
        free(take_change);
}

int network_change_prepare(const struct runtime_config *running, const struct runtime_config *fresh,
                           struct network_change **out, const struct port_error *error)
{
        struct network_change *change;
        bool is_empty = true;
        int ret = 0;

        *out = NULL;
        change = calloc(1, sizeof(*change));
        if (change == NULL)
                return port_fail(error, -ENOMEM, "dataplane: no memory");
        for (size_t i = 0; i < running->port_count && ret == 0; i++) {
                const struct runtime_port_config *port =
                    network_config_match(&running->ports[i], fresh);

                if (port == NULL || network_config_is_same(port, &running->ports[i]))
                        continue;
                is_empty = false;

                ret = network_set_prepare(port, &running->ports[i], &change->sets[i], error);
        }
        if (ret < 0 || is_empty)
                destroy(change);
        else
                *out = change;
        return ret;
}

void network_change_finish(struct runtime *rt, struct network_change *take_change, bool must_apply)
{
        struct network_change **end;

        if (take_change == NULL)
                return;
        if (rt == NULL || !rt->port_recovery.is_running) {
                destroy(take_change);
                return;
        }
        take_change->must_apply = must_apply;
        pthread_mutex_lock(&rt->port_recovery.lock);
        for (end = &rt->port_recovery.changes; *end != NULL; end = &(*end)->next)
                ;
        *end = take_change;
        pthread_cond_signal(&rt->port_recovery.wake);
        pthread_mutex_unlock(&rt->port_recovery.lock);
}

void network_changes_run(struct runtime *rt)
{
        struct network_change *change, *next;

        pthread_mutex_lock(&rt->port_recovery.lock);
        change = rt->port_recovery.changes;
        rt->port_recovery.changes = NULL;
        pthread_mutex_unlock(&rt->port_recovery.lock);
        for (; change != NULL; change = next) {
                for (unsigned i = 0; i < rt->port_count && change->must_apply; i++) {
                        if (change->sets[i] != NULL)
                                dpdk_port_change(rt->ports[i], change->sets[i]);
                        change->sets[i] = NULL;
                }
                next = change->next;
                destroy(change);
        }
}
