#include "dataplane/port/rx_interrupt.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

static int watch(const struct rx_interrupt *interrupt, int fd)
{
        struct epoll_event edges = {.events = EPOLLIN | EPOLLET};

        return epoll_ctl(interrupt->epoll_fd, EPOLL_CTL_ADD, fd, &edges) < 0 ? -errno : 0;
}

int rx_interrupt_init(struct rx_interrupt *interrupt, rx_interrupt_switch *set)
{
        int ret;

        interrupt->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
        if (interrupt->epoll_fd < 0)
                return -errno;
        interrupt->set = set;
        interrupt->source_fd = -1;
        interrupt->change_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        ret = interrupt->change_fd < 0 ? -errno : watch(interrupt, interrupt->change_fd);
        if (ret < 0)
                rx_interrupt_fini(interrupt);
        return ret;
}

void rx_interrupt_fini(struct rx_interrupt *interrupt)
{
        if (interrupt->set == NULL)
                return;
        close(interrupt->epoll_fd);
        if (interrupt->change_fd >= 0)
                close(interrupt->change_fd);
        *interrupt = (struct rx_interrupt){0};
}

void rx_interrupt_connect(struct rx_interrupt *interrupt, int fd)
{
        if (interrupt->set == NULL)
                return;
        rx_interrupt_disconnect(interrupt);
        if (fd >= 0 && watch(interrupt, fd) == 0)
                __atomic_store_n(&interrupt->source_fd, fd, __ATOMIC_RELEASE);
        (void)eventfd_write(interrupt->change_fd, 1);
}

void rx_interrupt_disconnect(struct rx_interrupt *interrupt)
{
        if (!rx_interrupt_is_connected(interrupt))
                return;
        (void)epoll_ctl(interrupt->epoll_fd, EPOLL_CTL_DEL, interrupt->source_fd, NULL);
        __atomic_store_n(&interrupt->source_fd, -1, __ATOMIC_RELEASE);
}

bool rx_interrupt_is_connected(const struct rx_interrupt *interrupt)
{
        return interrupt->set != NULL &&
               __atomic_load_n(&interrupt->source_fd, __ATOMIC_ACQUIRE) >= 0;
}
