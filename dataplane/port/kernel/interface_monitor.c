#include "dataplane/port/kernel/interface_monitor.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/port/kernel/netlink.h"
#include "dataplane/port/thread.h"
#include "lictor/bytes.h"

#define RETRY_MS 1000

struct interface_monitor {
        interface_monitor_fn *on_change;
        void *context;
        int netlink_fd;
        int stop_fd;
        pthread_t thread;
};

// Notifications only wake the thread: it reads the whole state, so lost ones do no harm.
static int report(const struct interface_monitor *m)
{
        struct ifaddrs *list;
        char ignored;
        int ret;

        while (recv(m->netlink_fd, &ignored, sizeof(ignored), MSG_DONTWAIT) > 0)
                ;
        if (getifaddrs(&list) < 0)
                return -errno;
        ret = m->on_change(m->context, list);
        freeifaddrs(list);
        return ret;
}

static void *monitor_main(void *argument)
{
        const struct interface_monitor *m = argument;
        struct pollfd polls[] = {
            {.fd = m->stop_fd, .events = POLLIN},
            {.fd = m->netlink_fd, .events = POLLIN},
        };

        while (polls[0].revents == 0) {
                const int timeout_ms = report(m) < 0 ? RETRY_MS : -1;

                (void)poll(polls, ARRAY_LEN(polls), timeout_ms);
        }
        return NULL;
}

static int open_descriptors(struct interface_monitor *m)
{
        m->netlink_fd = netlink_subscribe(RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
        if (m->netlink_fd < 0)
                return m->netlink_fd;
        m->stop_fd = eventfd(0, EFD_CLOEXEC);
        return m->stop_fd < 0 ? -errno : 0;
}

static void destroy(struct interface_monitor *take_monitor)
{
        if (take_monitor->netlink_fd >= 0)
                close(take_monitor->netlink_fd);
        if (take_monitor->stop_fd >= 0)
                close(take_monitor->stop_fd);
        free(take_monitor);
}

int interface_monitor_start(interface_monitor_fn *on_change, void *context,
                            struct interface_monitor **out)
{
        struct interface_monitor *m = malloc(sizeof(*m));
        int ret;

        if (m == NULL)
                return -ENOMEM;
        *m = (struct interface_monitor){.on_change = on_change, .context = context, .stop_fd = -1};
        ret = open_descriptors(m);
        if (ret == 0)
                ret = thread_start(&m->thread, NULL, "link-monitor", monitor_main, m);
        if (ret < 0) {
                destroy(m);
                return ret;
        }
        *out = m;
        return 0;
}

void interface_monitor_stop(struct interface_monitor *take_monitor)
{
        if (take_monitor == NULL)
                return;
        (void)eventfd_write(take_monitor->stop_fd, 1);
        pthread_join(take_monitor->thread, NULL);
        destroy(take_monitor);
}
