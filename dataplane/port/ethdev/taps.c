#include "dataplane/port/ethdev/taps.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "dataplane/packet/trunk.h"

static_assert(TRUNK_HOST_MAX <= 64, "a word has a bit for each interface");

struct tap {
        atomic_int fd; // -1: the place is free
        uint16_t vlan; // published by fd
};

struct taps {
        _Atomic uint64_t readable; // a bit for each interface that may have frames
        atomic_uint count;
        unsigned next; // the reader's: interfaces take turns
        uint16_t frame_max;
        const uint8_t *mac;
        int epoll_fd;
        struct tap list[TRUNK_HOST_MAX];
        _Atomic uint8_t places[TRUNK_ID_COUNT]; // by VLAN: 1 + the index in list
        uint8_t buffers[];                      // PORT_BURST_MAX of frame_max
};

int tap_open(const char *name, const struct port_error *error)
{
        struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
        int fd, ret;

        if (if_nametoindex(name) != 0)
                return port_fail(error, -EEXIST,
                                 "dataplane: exception interface %s exists already; remove it (ip "
                                 "link delete %s) or name another",
                                 name, name);
        fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK);
        if (fd < 0)
                return port_fail(error, -errno,
                                 "dataplane: exception %s: /dev/net/tun: %s; load the module "
                                 "(modprobe tun) and run with CAP_NET_ADMIN",
                                 name, strerror(errno));
        snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
        if (ioctl(fd, TUNSETIFF, &request) == 0)
                return fd;
        ret = -errno;
        close(fd);
        return port_fail(error, ret,
                         "dataplane: exception %s: cannot make the interface: %s; run as root or "
                         "with CAP_NET_ADMIN",
                         name, strerror(-ret));
}

int taps_send(const struct taps *taps, const struct port_packet *frame)
{
        const unsigned place = taps->places[trunk_vlan_of(frame->data, frame->length)];
        const size_t rest =
            TRUNK_TAG_OFFSET + (trunk_is_tagged(frame->data, frame->length) ? TRUNK_TAG_LENGTH : 0);
        const struct iovec parts[] = {{frame->data, TRUNK_TAG_OFFSET},
                                      {frame->data + rest, frame->length - rest}};

        if (place == 0)
                return -ENODEV;
        return writev(taps->list[place - 1].fd, parts, ARRAY_LEN(parts)) < 0 ? -EIO : 0;
}

// returns  the frame's length with its tag, or 0 when there is none.
static uint16_t read_frame(const struct tap *tap, uint8_t *frame, size_t size)
{
        const int fd = tap->fd;
        const ssize_t length = fd < 0 ? 0 : read(fd, frame, size - TRUNK_TAG_LENGTH);

        return length < ETH_HLEN ? 0 : trunk_push_tag(frame, (uint16_t)length, tap->vlan);
}

unsigned taps_receive(struct taps *taps, struct port_packet frames[PORT_BURST_MAX])
{
        uint64_t left = atomic_exchange(&taps->readable, 0);
        unsigned count = 0;

        while (left != 0 && count < PORT_BURST_MAX) {
                const unsigned i = taps->next++ % TRUNK_HOST_MAX;
                uint8_t *data = taps->buffers + (size_t)count * taps->frame_max;
                const uint16_t length =
                    (left >> i & 1) != 0 ? read_frame(&taps->list[i], data, taps->frame_max) : 0;

                if (length > 0)
                        frames[count++] = (struct port_packet){.data = data, .length = length};
                else
                        left &= ~(UINT64_C(1) << i);
        }
        atomic_fetch_or(&taps->readable, left);
        return count;
}

int taps_fd(const struct taps *taps)
{
        return taps->epoll_fd;
}

// An event holds its interface's bit.
void taps_notice(struct taps *taps)
{
        struct epoll_event events[TRUNK_HOST_MAX];

        for (int i = epoll_wait(taps->epoll_fd, events, TRUNK_HOST_MAX, 0); i-- > 0;)
                atomic_fetch_or(&taps->readable, events[i].data.u64);
}

struct taps *taps_create(const uint8_t *mac, uint16_t mtu)
{
        const size_t frame_max = (size_t)mtu + ETH_HLEN + TRUNK_TAG_LENGTH;
        struct taps *taps = calloc(1, sizeof(*taps) + PORT_BURST_MAX * frame_max);

        if (taps == NULL)
                return NULL;
        taps->frame_max = (uint16_t)frame_max;
        taps->mac = mac;
        for (size_t i = 0; i < TRUNK_HOST_MAX; i++)
                taps->list[i].fd = -1;
        taps->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
        if (taps->epoll_fd >= 0)
                return taps;
        free(taps);
        return NULL;
}

void taps_destroy(struct taps *take_taps)
{
        if (take_taps == NULL)
                return;
        close(take_taps->epoll_fd);
        free(take_taps);
}

int taps_attach(struct taps *taps, uint16_t vlan, int fd)
{
        struct ifreq request = {.ifr_hwaddr.sa_family = ARPHRD_ETHER};
        struct epoll_event event = {.events = EPOLLIN | EPOLLET};
        unsigned i = 0;

        while (i < TRUNK_HOST_MAX && taps->list[i].fd >= 0)
                i++;
        if (i == TRUNK_HOST_MAX)
                return -ENOSPC;
        event.data.u64 = UINT64_C(1) << i;
        memcpy(request.ifr_hwaddr.sa_data, taps->mac, ETH_ALEN);
        if (ioctl(fd, SIOCSIFHWADDR, &request) < 0 ||
            epoll_ctl(taps->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0)
                return -errno;
        taps->list[i].vlan = vlan;
        taps->list[i].fd = fd;
        taps->places[vlan] = (uint8_t)(i + 1);
        taps->count++;
        atomic_fetch_or(&taps->readable, event.data.u64);
        return 0;
}

void taps_detach(struct taps *taps, uint16_t vlan)
{
        const unsigned place = atomic_exchange(&taps->places[vlan], 0);

        if (place == 0)
                return;
        (void)epoll_ctl(taps->epoll_fd, EPOLL_CTL_DEL,
                        atomic_exchange(&taps->list[place - 1].fd, -1), NULL);
        taps->count--;
}

unsigned taps_count(const struct taps *taps)
{
        return taps->count;
}
