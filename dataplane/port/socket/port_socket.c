#include "dataplane/port/socket/port_socket.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "dataplane/port/handover/fd_store.h"
#include "dataplane/port/port_memory.h"
#include "dataplane/port/socket/datagram.h"
#include "dataplane/port/socket/socket_batch.h"
#include "lictor/bytes.h"
#include <stdatomic.h>

// Bytes the kernel queues while a worker is not scheduled: some 10,000 queries.
#define RECEIVE_BUFFER_BYTES (8 << 20)
#define LEFT_SLEEP_US        5000u

static_assert(CMSG_SPACE(sizeof(struct in6_pktinfo)) <= PORT_CONTROL_MAX, "control data fits");
static_assert(SOCKET_MESSAGE_MAX <= DATAGRAM_STRIDE, "the largest datagram fits a slot");

struct socket_slot {
        struct sockaddr_storage name;
        _Alignas(struct cmsghdr) uint8_t control[PORT_CONTROL_MAX];
};

// A batch is received and sent by one system call each, and answered in bursts in between.
struct socket_queue {
        struct port_queue base;
        int fd;
        bool any_address;     // answers must name the address that was asked
        unsigned dirty_count; // received headers the kernel has written to
        unsigned received_count;
        unsigned taken_count; // of those, by the worker
        unsigned answer_count;
        unsigned refused_count; // answers the kernel did not take, which no send has reported yet
        atomic_bool must_leave, has_left; // the socket, to another process
        struct moderation moderation;
        uint8_t *buffers;
        struct port_packet answers[SOCKET_BATCH_MAX];
        struct mmsghdr received[SOCKET_BATCH_MAX];
        struct iovec receive_vectors[SOCKET_BATCH_MAX];
        struct socket_slot slots[SOCKET_BATCH_MAX];
        struct socket_batch batch;
};

static struct socket_queue *socket_of(struct port_queue *q)
{
        return (struct socket_queue *)q;
}

// Clear the interface to answer through, so that the kernel routes; link-local answers need it.
static void forget_interface(struct msghdr *header)
{
        struct cmsghdr *c = CMSG_FIRSTHDR(header);

        if (c == NULL)
                return;
        if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO) {
                ((struct in_pktinfo *)(void *)CMSG_DATA(c))->ipi_ifindex = 0;
        } else if (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO) {
                struct in6_pktinfo *info = (struct in6_pktinfo *)(void *)CMSG_DATA(c);

                if (!IN6_IS_ADDR_LINKLOCAL(&info->ipi6_addr))
                        info->ipi6_ifindex = 0;
        }
}

static void send_batch(struct socket_queue *s)
{
        if (s->answer_count > 0)
                s->refused_count +=
                    s->answer_count - socket_batch_send(&s->batch, s->answers, s->answer_count);
        s->answer_count = 0;
}

static unsigned receive_batch(struct socket_queue *s)
{
        int received;

        for (unsigned i = 0; i < s->dirty_count; i++) {
                s->received[i].msg_hdr.msg_namelen = sizeof(s->slots[i].name);
                s->received[i].msg_hdr.msg_controllen = s->any_address ? PORT_CONTROL_MAX : 0;
        }
        s->dirty_count = 0;
        if (atomic_load_explicit(&s->must_leave, memory_order_relaxed)) {
                atomic_store(&s->has_left, true);
                usleep(LEFT_SLEEP_US);
                return 0;
        }
        received = recvmmsg(s->fd, s->received, SOCKET_BATCH_MAX, MSG_WAITFORONE, NULL);
        if (received <= 0)
                return 0;
        s->dirty_count = (unsigned)received;
        // After socket_wake() the kernel returns empty messages without a sender.
        while (received > 0 && s->received[received - 1].msg_hdr.msg_namelen == 0)
                received--;
        return (unsigned)received;
}

static void start_batch(struct socket_queue *s)
{
        send_batch(s); // answers are left when the last burst had none
        datagram_moderate(&s->moderation, s->received_count);
        s->received_count = receive_batch(s);
        s->taken_count = 0;
}

static unsigned socket_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct socket_queue *s = socket_of(q);
        unsigned count;

        if (s->taken_count == s->received_count)
                start_batch(s);
        count = MIN(n, s->received_count - s->taken_count);
        for (unsigned i = 0; i < count; i++) {
                struct mmsghdr *message = &s->received[s->taken_count++];

                if (s->any_address)
                        forget_interface(&message->msg_hdr);
                packets[i] = (struct port_packet){
                    .data = message->msg_hdr.msg_iov->iov_base,
                    .handle = &message->msg_hdr,
                    .length = (uint16_t)message->msg_len,
                    .capacity = SOCKET_MESSAGE_MAX,
                };
        }
        return count;
}

// Answers leave with the batch's last burst, so a refused one may be reported by a later call.
static unsigned socket_send(struct port_queue *q, const struct port_packet take_packets[],
                            unsigned n)
{
        struct socket_queue *s = socket_of(q);
        unsigned refused;

        memcpy(&s->answers[s->answer_count], take_packets, n * sizeof(*take_packets));
        s->answer_count += n;
        if (s->taken_count == s->received_count)
                send_batch(s);
        refused = MIN(n, s->refused_count);
        s->refused_count -= refused;
        return n - refused;
}

static struct flat_address socket_source(const struct port_packet *packet)
{
        const struct msghdr *header = packet->handle;

        return port_socket_source(header->msg_name);
}

static bool socket_retain(struct port_queue *q, const struct port_packet *packet,
                          struct port_retained *slot)
{
        const struct msghdr *header = packet->handle;

        (void)q;
        if (!datagram_retain(packet, slot))
                return false;
        slot->client_length = header->msg_namelen;
        memcpy(&slot->client, header->msg_name, header->msg_namelen);
        slot->control_length = (uint16_t)header->msg_controllen;
        if (slot->control_length > 0)
                memcpy(slot->control, header->msg_control, slot->control_length);
        return true;
}

static bool socket_send_retained(struct port_queue *q, const struct port_retained *slot)
{
        struct iovec vector = {.iov_base = slot->packet.data, .iov_len = slot->packet.length};
        struct msghdr header = {
            .msg_name = (void *)&slot->client,
            .msg_namelen = slot->client_length,
            .msg_iov = &vector,
            .msg_iovlen = 1,
            .msg_control = slot->control_length > 0 ? (void *)slot->control : NULL,
            .msg_controllen = slot->control_length,
        };

        return sendmsg(socket_of(q)->fd, &header, MSG_DONTWAIT) >= 0;
}

static void socket_wake(struct port_queue *q)
{
        // Fails with ENOTCONN for UDP, but still ends a sleeping receive and all later ones.
        if (!fd_store_is_shared())
                (void)shutdown(socket_of(q)->fd, SHUT_RDWR);
}

bool socket_queue_leave(struct port_queue *queue)
{
        atomic_store(&socket_of(queue)->must_leave, true);
        return atomic_load(&socket_of(queue)->has_left);
}

static const struct port_operations socket_operations = {
    .receive = socket_receive,
    .send = socket_send,
    .drop = datagram_drop,
    .retain = socket_retain,
    .source = socket_source,
    .send_retained = socket_send_retained,
    .drop_retained = datagram_drop_retained,
    .wake = socket_wake,
};

static socklen_t address_length(const struct sockaddr_storage *address)
{
        return address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                              : sizeof(struct sockaddr_in);
}

static bool is_any_address(const struct sockaddr_storage *address)
{
        if (address->ss_family == AF_INET6)
                return IN6_IS_ADDR_UNSPECIFIED(&((const struct sockaddr_in6 *)address)->sin6_addr);
        return ((const struct sockaddr_in *)address)->sin_addr.s_addr == htonl(INADDR_ANY);
}

static int set_option(int fd, int level, int name, int value)
{
        return setsockopt(fd, level, name, &value, sizeof(value)) < 0 ? -errno : 0;
}

static int set_options(int fd, const struct sockaddr_storage *address, bool dual_stack)
{
        bool ipv6 = address->ss_family == AF_INET6;
        struct timeval second = {.tv_sec = 1};
        int ret = 0;

        if (ipv6)
                ret = set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, !dual_stack);
        if (ret == 0 && is_any_address(address))
                ret = ipv6 ? set_option(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1)
                           : set_option(fd, IPPROTO_IP, IP_PKTINFO, 1);
        if (ret < 0)
                return ret;
        // The other options are best effort. Answers are fragmented by the interface's MTU, since a
        // path MTU could be spoofed to be small.
        if (ipv6)
                (void)set_option(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_OMIT);
        else
                (void)set_option(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_OMIT);
        if (set_option(fd, SOL_SOCKET, SO_RCVBUFFORCE, RECEIVE_BUFFER_BYTES) < 0)
                (void)set_option(fd, SOL_SOCKET, SO_RCVBUF, RECEIVE_BUFFER_BYTES);
        if (set_option(fd, SOL_SOCKET, SO_SNDBUFFORCE, RECEIVE_BUFFER_BYTES) < 0)
                (void)set_option(fd, SOL_SOCKET, SO_SNDBUF, RECEIVE_BUFFER_BYTES);
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &second, sizeof(second));
        return 0;
}

static int open_bound(const struct sockaddr_storage *address, bool dual_stack, bool shared)
{
        int fd, ret;

        fd = socket(address->ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return -errno;
        ret = set_options(fd, address, dual_stack);
        if (ret == 0 && shared)
                ret = set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1);
        if (ret == 0 && bind(fd, (const struct sockaddr *)address, address_length(address)) < 0)
                ret = -errno;
        if (ret < 0) {
                close(fd);
                return ret;
        }
        return fd;
}

static void preset_headers(struct socket_queue *s)
{
        for (unsigned i = 0; i < SOCKET_BATCH_MAX; i++) {
                struct msghdr *in = &s->received[i].msg_hdr;

                s->receive_vectors[i].iov_base = s->buffers + (size_t)i * DATAGRAM_STRIDE;
                s->receive_vectors[i].iov_len = SOCKET_MESSAGE_MAX;
                in->msg_name = &s->slots[i].name;
                in->msg_iov = &s->receive_vectors[i];
                in->msg_iovlen = 1;
                in->msg_control = s->any_address ? s->slots[i].control : NULL;
        }
        s->dirty_count = SOCKET_BATCH_MAX;
}

static int queue_create(int take_fd, bool any_address, struct port_queue **out)
{
        struct socket_queue *s = port_memory_alloc(sizeof(*s));
        uint8_t *buffers = datagram_buffers_map(SOCKET_BATCH_MAX);

        if (s == NULL || buffers == NULL) {
                datagram_buffers_unmap(buffers, SOCKET_BATCH_MAX);
                free(s);
                close(take_fd);
                return -ENOMEM;
        }
        s->base.operations = &socket_operations;
        s->base.blocks = true;
        s->base.replies_from_anyone = true;
        s->fd = take_fd;
        s->any_address = any_address;
        s->buffers = buffers;
        preset_headers(s);
        socket_batch_init(&s->batch, take_fd);
        fd_store_offer_socket(take_fd);
        *out = &s->base;
        return 0;
}

void socket_queue_destroy(struct port_queue *take_queue)
{
        struct socket_queue *s = socket_of(take_queue);

        if (take_queue == NULL)
                return;
        close(s->fd);
        datagram_buffers_unmap(s->buffers, SOCKET_BATCH_MAX);
        free(s);
}

int socket_queue_address(const struct port_queue *queue, struct sockaddr_storage *out)
{
        const struct socket_queue *s = (const struct socket_queue *)queue;
        socklen_t length = sizeof(*out);

        memset(out, 0, sizeof(*out));
        return getsockname(s->fd, (struct sockaddr *)out, &length) < 0 ? -errno : 0;
}

static uint16_t port_of(const struct sockaddr_storage *address)
{
        return address->ss_family == AF_INET6 ? ((const struct sockaddr_in6 *)address)->sin6_port
                                              : ((const struct sockaddr_in *)address)->sin_port;
}

int socket_port_open(const struct sockaddr_storage *address, bool dual_stack,
                     struct port_queue *out[], size_t count)
{
        struct sockaddr_storage bound = *address;
        size_t made = 0;
        int fd = fd_store_take_socket(SOCK_DGRAM, address), ret;

        // SO_REUSEPORT also shares the port with other programs of the same user: find them by
        // binding without it first.
        if (fd < 0 && count > 1 && port_of(address) != 0) {
                fd = open_bound(address, dual_stack, false);
                if (fd < 0)
                        return fd;
                close(fd);
                fd = -1;
        }
        for (; made < count; made++) {
                if (made > 0)
                        fd = fd_store_take_socket(SOCK_DGRAM, address);
                if (fd < 0)
                        fd = open_bound(&bound, dual_stack, count > 1);
                else if (count > 1)
                        (void)set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1);
                ret = fd < 0 ? fd : queue_create(fd, is_any_address(address), &out[made]);
                if (ret < 0)
                        goto destroy;
                ret = socket_queue_address(out[made], &bound);
                if (ret < 0) {
                        made++;
                        goto destroy;
                }
        }
        return 0;
destroy:
        while (made > 0)
                socket_queue_destroy(out[--made]);
        return ret;
}
