#include "dataplane/port/xdp/port_xdp.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <errno.h>
#include <linux/if_link.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "dataplane/port/ethdev/xdp_queues.h"
#include "dataplane/port/handover/devices.h"
#include "dataplane/port/kernel/kernel_interface.h"
#include "dataplane/port/xdp/xdp_filter.h"
#include "dataplane/port/xdp/xdp_queue.h"
#include <stdio.h>

// Frames that wait while a worker is not scheduled. Up to four queues then fit the usual 8 MiB of
// RLIMIT_MEMLOCK.
#define INTERFACE_RECEIVE_COUNT 2048u
#define QUEUE_RECEIVE_COUNT_MIN 512u

// The kernel frees the queues and locked pages of a process some time after its end.
#define RELEASE_WAIT_US    20000u
#define RELEASE_WAIT_COUNT 100u

struct xdp_port {
        struct xdp_link link;
        struct xdp_match match; // of the attached filter
        int map_fd;
        int attachment_fd; // the BPF link
        unsigned socket_count;
        unsigned queue_count;
        struct xdp_socket *sockets[XDP_SOCKET_MAX];
        struct port_queue *queues[XDP_SOCKET_MAX];
};

static int refuse(const struct port_error *error, int code, const char *step)
{
        const char *cure = "";

        if (code == -EPERM || code == -EACCES)
                cure = "; AF_XDP needs CAP_BPF, CAP_NET_ADMIN and CAP_NET_RAW";
        else if (code == -ENOBUFS)
                cure = "; AF_XDP needs CAP_IPC_LOCK or a higher ulimit -l";
        else if (code == -EOPNOTSUPP)
                cure = "; the interface's driver has no XDP";
        else if (code == -ERANGE)
                cure = "; the MTU is too large for XDP";
        return port_fail(error, code, "cannot %s: %s%s", step, strerror(-code), cure);
}

static int check_interface(const struct xdp_interface *interface, const struct port_error *error)
{
        LIBBPF_OPTS(bpf_xdp_query_opts, attached);

        if ((interface->flags & IFF_MASTER) != 0)
                return port_fail(error, -EOPNOTSUPP, "the interface receives through others");
        if (bpf_xdp_query((int)interface->index, 0, &attached) == 0 &&
            attached.attach_mode != XDP_ATTACHED_NONE)
                return port_fail(error, -EBUSY, "another XDP program is attached");
        return 0;
}

static int read_mtu(struct xdp_port *port, const char *interface)
{
        const int mtu = kernel_interface_mtu(interface);

        if (mtu < 0)
                return mtu;
        atomic_store_explicit(&port->link.mtu, (uint16_t)MIN(mtu, UINT16_MAX),
                              memory_order_relaxed);
        return 0;
}

static int add_socket(struct xdp_port *port, const char *interface, unsigned receive_count)
{
        const unsigned queue = port->socket_count;
        int ret = xdp_socket_open(interface, queue, receive_count, &port->sockets[queue]);

        for (unsigned i = 0; i < RELEASE_WAIT_COUNT && (ret == -EBUSY || ret == -ENOBUFS); i++) {
                usleep(RELEASE_WAIT_US);
                ret = xdp_socket_open(interface, queue, receive_count, &port->sockets[queue]);
        }
        if (ret < 0)
                return ret;
        port->socket_count++;
        return 0;
}

int xdp_port_attract(const struct xdp_port *port)
{
        int ret = 0;

        for (unsigned queue = 0; queue < port->socket_count && ret == 0; queue++) {
                const int fd = xdp_socket_fd(port->sockets[queue]);

                ret = bpf_map_update_elem(port->map_fd, &queue, &fd, BPF_ANY);
        }
        return ret;
}

static int open_sockets(struct xdp_port *port, const char *interface)
{
        const struct xdp_channels channels = xdp_channels_read(interface);
        // A socket sends by the queue of its own number; without one its frames would vanish.
        const unsigned pairs = channels.combined + MIN(channels.receive, channels.send);
        const unsigned count = MIN(MAX(pairs, 1), XDP_SOCKET_MAX);
        unsigned receive_count = INTERFACE_RECEIVE_COUNT;
        int ret = 0;

        while (receive_count > QUEUE_RECEIVE_COUNT_MIN &&
               receive_count * count > INTERFACE_RECEIVE_COUNT)
                receive_count /= 2;
        while (ret == 0 && port->socket_count < count)
                ret = add_socket(port, interface, receive_count);
        return ret;
}

static int create_queues(struct xdp_port *port, unsigned worker_max)
{
        const unsigned count = MIN(worker_max, port->socket_count);

        for (unsigned i = 0; i < count; i++) {
                const unsigned first = port->socket_count * i / count;
                const unsigned end = port->socket_count * (i + 1) / count;
                const int ret = xdp_queue_create(&port->link, &port->sockets[first], end - first,
                                                 &port->queues[i]);

                if (ret < 0)
                        return ret;
                port->queue_count++;
        }
        return 0;
}

// Attach a filter for the interface as it is now, or exchange the attached one atomically.
static int attach_filter(struct xdp_port *port, const struct xdp_interface *interface)
{
        // Generic XDP would turn off GRO and copy the packets of all other programs.
        LIBBPF_OPTS(bpf_link_create_opts, options, .flags = XDP_FLAGS_DRV_MODE);
        const int program = xdp_filter_load(interface, port->map_fd);
        int ret;

        if (program < 0)
                return program;
        if (port->attachment_fd >= 0) {
                ret = bpf_link_update(port->attachment_fd, program, NULL);
        } else {
                ret = bpf_link_create(program, (int)interface->index, BPF_XDP, &options);
                port->attachment_fd = ret;
        }
        close(program);
        if (ret < 0)
                return ret;
        port->match = interface->match;
        return 0;
}

static void detach_filter(struct xdp_port *port)
{
        if (port->attachment_fd >= 0)
                close(port->attachment_fd);
        port->attachment_fd = -1;
}

// The filter comes last, since many drivers restart their queues for it.
static int open_parts(struct xdp_port *port, const struct xdp_interface *interface,
                      unsigned worker_max, const struct port_error *error)
{
        int ret;

        port->map_fd = bpf_map_create(BPF_MAP_TYPE_XSKMAP, "lictor_queues", sizeof(unsigned),
                                      sizeof(int), XDP_SOCKET_MAX, NULL);
        if (port->map_fd < 0)
                return refuse(error, port->map_fd, "create a BPF map");
        ret = read_mtu(port, interface->name);
        if (ret == 0)
                ret = open_sockets(port, interface->name);
        if (ret == 0)
                ret = create_queues(port, worker_max);
        // Exchanging a filter takes a kernel grace period, in which the rings would overflow.
        if (ret == 0 && !handover_is_expected())
                ret = xdp_port_attract(port);
        if (ret < 0)
                return refuse(error, ret, "open an AF_XDP socket");
        ret = attach_filter(port, interface);
        return ret < 0 ? refuse(error, ret, "attach the XDP program") : 0;
}

static const char *link_item(unsigned interface_index, char name[FD_STORE_NAME_MAX])
{
        snprintf(name, FD_STORE_NAME_MAX, "xdp link %u", interface_index);
        return name;
}

void xdp_port_describe(const struct xdp_port *port, const struct fd_store_sink *sink)
{
        char name[FD_STORE_NAME_MAX];

        if (port->attachment_fd >= 0)
                fd_store_give(sink, link_item(port->link.interface_index, name), NULL, 0,
                              port->attachment_fd);
}

int xdp_port_open(const struct xdp_interface *interface, struct xdp_listeners listeners,
                  unsigned worker_max, struct xdp_port **out, const struct port_error *error)
{
        struct xdp_port *port;
        struct fd_store_item link = {0};
        char name[FD_STORE_NAME_MAX];
        int ret = fd_store_take(link_item(interface->index, name), &link)
                      ? 0
                      : check_interface(interface, error);

        if (ret < 0)
                return ret;
        port = calloc(1, sizeof(*port));
        if (port == NULL) {
                descriptors_close(&link.descriptors);
                return refuse(error, -ENOMEM, "create the port");
        }
        port->link.interface_index = interface->index;
        port->link.listeners = listeners;
        port->attachment_fd = link.descriptors.count > 0 ? link.descriptors.fds[0] : -1;
        ret = open_parts(port, interface, worker_max, error);
        if (ret < 0) {
                xdp_port_close(port);
                return ret;
        }
        *out = port;
        return 0;
}

void xdp_port_close(struct xdp_port *take_port)
{
        detach_filter(take_port);
        for (unsigned i = 0; i < take_port->queue_count; i++)
                xdp_queue_destroy(take_port->queues[i]);
        xdp_port_unbind(take_port);
        if (take_port->map_fd >= 0)
                close(take_port->map_fd);
        free(take_port);
}

struct port_queue *xdp_port_queue(const struct xdp_port *port, unsigned index)
{
        return index < port->queue_count ? port->queues[index] : NULL;
}

int xdp_port_update(struct xdp_port *port, const struct ifaddrs *list)
{
        struct xdp_interface now;
        int ret;

        if (xdp_socket_was_unbound(port->sockets[0]))
                detach_filter(port);
        if (port->attachment_fd < 0)
                return 0;
        if (!xdp_interface_find(list, port->link.interface_index, port->link.listeners, &now))
                return -ENODEV;
        ret = read_mtu(port, now.name);
        if (ret == 0 && memcmp(&now.match, &port->match, sizeof(now.match)) != 0)
                ret = attach_filter(port, &now);
        return ret;
}

void xdp_port_divert(const struct xdp_port *port)
{
        for (unsigned queue = 0; queue < port->socket_count; queue++)
                (void)bpf_map_delete_elem(port->map_fd, &queue);
}

void xdp_port_unbind(struct xdp_port *port)
{
        while (port->socket_count > 0)
                xdp_socket_close(port->sockets[--port->socket_count]);
}
