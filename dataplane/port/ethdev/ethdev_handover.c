// Devices of DPDK's drivers in an upgrade. A TAP interface passes by its descriptors, packet
// sockets are open in both processes for a moment, and any other device is closed and opened.

#include <errno.h>
#include <fcntl.h>
#include <rte_ethdev.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "dataplane/port/ethdev/ethdev_internal.h"
#include <dirent.h>
#include <stdlib.h>

// net_tap has two for each queue, and one that keeps the interface.
#define TAP_FD_MAX        (2u * ETHDEV_QUEUE_MAX + 1u)
#define DISCARD_BURST_MAX 1024u
#define UNBIND_FIRST_US   40000u
#define UNBIND_MAX_US     3000000u

static bool is_packet_socket(const struct ethdev_port *p)
{
        return device_has_driver(p->device, "af_packet");
}

static int receive_fd(const struct ethdev_port *p, uint16_t queue)
{
        return rte_eth_dev_rx_intr_ctl_q_get_fd(p->id, queue);
}

bool ethdev_passes_tap(const struct ethdev_port *p)
{
        return p->is_open && p->backing.kind == BACKING_TAP && receive_fd(p, 0) >= 0 &&
               !device_argument(p->device, "remote", NULL, 0);
}

// An interface whose settings have changed is not found by this name, and is made anew.
static const char *tap_item(const struct ethdev_port *p, char name[FD_STORE_NAME_MAX])
{
        snprintf(name, FD_STORE_NAME_MAX, "tap %u %u %.200s", p->queue_count, p->config.mtu,
                 p->device);
        return name;
}

static void describe(void *owner, const struct fd_store_sink *sink)
{
        const struct ethdev_port *p = owner;
        char name[FD_STORE_NAME_MAX];

        for (uint16_t i = 0; i < p->queue_count && ethdev_passes_tap(p); i++)
                fd_store_give(sink, tap_item(p, name), NULL, 0, receive_fd(p, i));
}

// net_tap reads only after a signal, which a descriptor sends to one process.
static void take_signals(void *owner)
{
        const struct ethdev_port *p = owner;

        if (!ethdev_passes_tap(p) || p->tap_signal <= 0)
                return;
        for (uint16_t i = 0; i < p->queue_count; i++) {
                (void)fcntl(receive_fd(p, i), F_SETOWN, 0);
                (void)fcntl(receive_fd(p, i), F_SETSIG, p->tap_signal);
                (void)fcntl(receive_fd(p, i), F_SETOWN, getpid());
        }
        raise(p->tap_signal);
}

static int adopt(void *owner)
{
        take_signals(owner);
        return 0;
}

// The predecessor has answered what a packet socket has received so far.
static void discard_received(void *owner)
{
        const struct ethdev_port *p = owner;
        struct rte_mbuf *packets[PORT_BURST_MAX];

        for (uint16_t queue = 0; queue < p->queue_count && is_packet_socket(p); queue++) {
                uint16_t count = PORT_BURST_MAX;

                for (unsigned i = 0; i < DISCARD_BURST_MAX && count == PORT_BURST_MAX; i++) {
                        count = rte_eth_rx_burst(p->id, queue, packets, PORT_BURST_MAX);
                        rte_pktmbuf_free_bulk(packets, count);
                }
        }
}

// Without a way to tell, it counts as mapped.
static bool is_mapped(const char *file)
{
        FILE *maps = fopen("/proc/self/maps", "re");
        bool is_found = false;
        char line[256];

        if (maps == NULL)
                return true;
        while (!is_found && fgets(line, sizeof(line), maps) != NULL)
                is_found = strstr(line, file) != NULL;
        fclose(maps);
        return is_found;
}

// Closing net_af_xdp (DPDK 22.11) unmaps its sockets' rings but leaves them open and bound.
static void close_leaked_xdp_sockets(void)
{
        DIR *folder = opendir("/proc/self/fd");
        const struct dirent *entry;

        if (folder == NULL)
                return;
        while ((entry = readdir(folder)) != NULL) {
                const int fd = (int)strtol(entry->d_name, NULL, 10);
                char file[64] = "";
                int domain = 0;

                if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &(socklen_t){sizeof(int)}) ==
                        0 &&
                    domain == AF_XDP &&
                    readlinkat(dirfd(folder), entry->d_name, file, sizeof(file) - 1) > 0 &&
                    !is_mapped(file))
                        close(fd);
        }
        closedir(folder);
}

// If the successor fails, the recovery thread finds the device gone and opens it again.
static void release(void *owner)
{
        ethdev_port_release(owner);
        close_leaked_xdp_sockets();
}

// Replace a queue's descriptors among @fds, which become -1. Its duplicates share their flags.
static void graft_queue(int receive, int inherited, int fds[], size_t count)
{
        (void)fcntl(receive, F_SETFL, O_APPEND);
        for (size_t i = 0; i < count; i++) {
                if (fds[i] >= 0 && (fcntl(fds[i], F_GETFL) & O_APPEND) != 0) {
                        (void)dup3(inherited, fds[i], O_CLOEXEC);
                        fds[i] = -1;
                }
        }
}

static int graft(struct ethdev_port *p, const char *name, struct fd_store_item *item)
{
        int fds[TAP_FD_MAX];
        const size_t count = interface_tap_descriptors(p->interface.name, fds, TAP_FD_MAX);

        for (uint16_t i = 0; i < p->queue_count; i++) {
                if (count == 0 || (i > 0 && !fd_store_take(name, item)) ||
                    item->descriptors.count != 1)
                        return -EBADF;
                rx_interrupt_disconnect(&p->interrupts[i].base);
                graft_queue(receive_fd(p, i), item->descriptors.fds[0], fds, count);
                descriptors_close(&item->descriptors);
        }
        for (size_t i = 0; i < count; i++)
                if (fds[i] >= 0)
                        (void)dup3(receive_fd(p, 0), fds[i], O_CLOEXEC);
        ethdev_interrupts_connect(p);
        return 0;
}

static int open_device(struct ethdev_port *p, const struct port_error *error)
{
        const int ret = ethdev_device_open(p, error);

        if (ethdev_passes_tap(p))
                p->tap_signal = fcntl(receive_fd(p, 0), F_GETSIG);
        return ret;
}

// net_tap cannot be given descriptors. It makes a scratch interface, which vanishes as the
// inherited descriptors replace its own. The real one is left alone, in whatever namespace it is.
static int open_inherited_tap(struct ethdev_port *p, const char *name,
                              struct fd_store_item *take_first, const struct port_error *error)
{
        char device[ETHDEV_DEVICE_MAX];
        int ret;

        memcpy(device, p->device, sizeof(device));
        snprintf(p->device, sizeof(p->device), "%.*s,iface=lictor-%d", (int)strcspn(device, ","),
                 device, getpid());
        ret = open_device(p, error);
        memcpy(p->device, device, sizeof(device));
        if (ret == 0 && graft(p, name, take_first) < 0)
                ret = port_fail(error, -EBADF, "dataplane: port %s: cannot take over its queues",
                                device);
        descriptors_close(&take_first->descriptors);
        return ret;
}

// The kernel frees the queue of an AF_XDP socket some time after it was closed.
static int open_when_unbound(struct ethdev_port *p, const struct port_error *error)
{
        int ret = -EBUSY;

        for (unsigned wait_us = UNBIND_FIRST_US; ret < 0 && wait_us <= UNBIND_MAX_US;
             wait_us *= 2) {
                usleep(wait_us);
                ret = open_device(p, error);
        }
        return ret;
}

int ethdev_inherit_or_open(struct ethdev_port *p, const struct port_error *error)
{
        static const struct handover_operations operations = {.describe = describe,
                                                              .release = release,
                                                              .resume = take_signals,
                                                              .prepare = discard_received,
                                                              .adopt = adopt};
        char name[FD_STORE_NAME_MAX];
        struct fd_store_item first;

        memcpy(p->handover.name, p->device,
               RTE_MIN(strcspn(p->device, ","), sizeof(p->handover.name) - 1));
        handover_enlist(&p->handover, &operations, p);
        if (fd_store_take(tap_item(p, name), &first))
                return open_inherited_tap(p, name, &first, error);
        if (!is_packet_socket(p))
                handover_claim(p->handover.name);
        if (handover_is_expected() && device_has_driver(p->device, "af_xdp"))
                return open_when_unbound(p, error);
        return open_device(p, error);
}
