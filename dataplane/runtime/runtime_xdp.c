#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "dataplane/port/kernel/interface_monitor.h"
#include "dataplane/port/xdp/port_xdp.h"
#include "dataplane/runtime/runtime_internal.h"

static struct xdp_listeners listeners_of(const struct runtime *rt)
{
        return (struct xdp_listeners){.items = rt->listeners, .count = rt->listen_count};
}

static int add_workers(struct runtime *rt, const struct runtime_config *config,
                       const struct xdp_port *port, struct runtime_choice *choice)
{
        struct port_queue *queue;

        while ((queue = xdp_port_queue(port, choice->worker_count)) != NULL) {
                struct runtime_worker *rw;
                const int ret = runtime_datagram_worker_add(rt, config, queue, &rw);

                if (ret < 0)
                        return ret;
                snprintf(rw->name, sizeof(rw->name), "xdp %s #%u", choice->interface,
                         choice->worker_count++);
        }
        return 0;
}

// An interface that cannot have AF_XDP is no failure: its choice says why.
static int try_interface(struct runtime *rt, const struct runtime_config *config,
                         const struct xdp_interface *interface)
{
        struct runtime_xdp *xdp = &rt->xdp;
        struct runtime_choice *choice = &xdp->choices[xdp->choice_count++];
        const struct port_error reason = {.text = choice->reason, .size = sizeof(choice->reason)};
        const unsigned wanted = MAX(config->socket_worker_count, (unsigned)config->lcore_count);
        const unsigned worker_max = MIN(wanted, RUNTIME_WORKER_MAX - rt->worker_count);
        struct xdp_port *port;

        snprintf(choice->interface, sizeof(choice->interface), "%s", interface->name);
        if (worker_max == 0)
                return port_fail(&reason, 0, "all %u workers are in use", RUNTIME_WORKER_MAX);
        choice->error = xdp_port_open(interface, listeners_of(rt), worker_max, &port, &reason);
        if (choice->error < 0)
                return 0;
        xdp->ports[xdp->port_count++] = port;
        return add_workers(rt, config, port, choice);
}

static int try_interfaces(struct runtime *rt, const struct runtime_config *config,
                          const struct ifaddrs *list)
{
        struct xdp_interface interface;
        int ret = 0;

        for (const struct ifaddrs *entry = list; entry != NULL && ret == 0; entry = entry->ifa_next)
                if (rt->xdp.choice_count < RUNTIME_PORT_MAX &&
                    xdp_interface_describe(list, entry, listeners_of(rt), &interface) &&
                    interface.match.endpoint_count > 0)
                        ret = try_interface(rt, config, &interface);
        return ret;
}

static int update_ports(void *context, const struct ifaddrs *list)
{
        const struct runtime_xdp *xdp = context;
        int failure = 0;

        for (unsigned i = 0; i < xdp->port_count; i++) {
                const int ret = xdp_port_update(xdp->ports[i], list);

                if (ret < 0)
                        failure = ret;
        }
        return failure;
}

static void choose_sockets(struct runtime_xdp *xdp, const char *reason)
{
        snprintf(xdp->choices[0].reason, sizeof(xdp->choices[0].reason), "%s", reason);
        xdp->choice_count = 1;
}

static void describe(void *owner, const struct fd_store_sink *sink)
{
        const struct runtime *rt = owner;

        for (unsigned i = 0; i < rt->xdp.port_count; i++)
                xdp_port_describe(rt->xdp.ports[i], sink);
}

// A queue takes one AF_XDP socket, so the kernel's sockets answer between the two processes'.
static void release(void *owner)
{
        struct runtime *rt = owner;

        interface_monitor_stop(rt->xdp.monitor);
        rt->xdp.monitor = NULL;
        for (unsigned i = 0; i < rt->xdp.port_count; i++)
                xdp_port_divert(rt->xdp.ports[i]);
        for (unsigned i = 0; i < rt->worker_count; i++) {
                struct runtime_worker *rw = &rt->workers[i];

                if (rw->socket != NULL || !rw->is_running)
                        continue;
                worker_stop(rw->worker);
                pthread_join(rw->thread, NULL);
                rw->is_running = false;
                // This thread answers what is left in the rings; a stopped queue does not sleep.
                while (worker_turn(rw->worker) > 0)
                        ;
                lictor_reader_offline();
        }
        for (unsigned i = 0; i < rt->xdp.port_count; i++)
                xdp_port_unbind(rt->xdp.ports[i]);
}

// The successor has another driver.
static void yield(void *owner, const struct fd_store_sink *sink)
{
        (void)sink;
        release(owner);
}

static int adopt(void *owner)
{
        const struct runtime *rt = owner;
        int ret = 0;

        for (unsigned i = 0; i < rt->xdp.port_count && ret == 0; i++)
                ret = xdp_port_attract(rt->xdp.ports[i]);
        return ret;
}

static const struct handover_operations operations = {
    .describe = describe, .release = release, .yield = yield, .adopt = adopt};

int runtime_xdp_open(struct runtime *rt, const struct runtime_config *config,
                     const struct port_error *error)
{
        struct runtime_xdp *xdp = &rt->xdp;
        struct ifaddrs *list;
        int ret;

        xdp->handover = (struct handover_device){.name = "xdp"};
        handover_enlist(&xdp->handover, &operations, rt);
        handover_claim(xdp->handover.name);
        if (getifaddrs(&list) < 0) {
                choose_sockets(xdp, "cannot list the interfaces by AF_NETLINK");
                return 0;
        }
        ret = try_interfaces(rt, config, list);
        freeifaddrs(list);
        if (xdp->choice_count == 0)
                choose_sockets(xdp, "no Ethernet interface has a DNS address");
        if (ret == 0 && xdp->port_count > 0)
                ret = interface_monitor_start(update_ports, xdp, &xdp->monitor);
        if (ret < 0)
                return port_fail(error, ret, "dataplane: no threads for AF_XDP: %s",
                                 strerror(-ret));
        return 0;
}

void runtime_xdp_close(struct runtime *rt)
{
        handover_delist(&rt->xdp.handover);
        interface_monitor_stop(rt->xdp.monitor);
        for (unsigned i = 0; i < rt->xdp.port_count; i++)
                xdp_port_close(rt->xdp.ports[i]);
}

const struct runtime_choice *runtime_choice(const struct runtime *rt, size_t index)
{
        return index < rt->xdp.choice_count ? &rt->xdp.choices[index] : NULL;
}
