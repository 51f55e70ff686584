#include <err.h>
#include <errno.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "bench/counted/transport.h"
#include "lictor/bytes.h"

#define RECEIVE_BUFFER_BYTES (8 << 20)

struct sockets {
        struct transport base;
        bool is_dual_stack;
        int epoll_fd;
        uint32_t count;
        int fds[LEDGER_CLIENT_MAX];
        struct mmsghdr messages[TRANSPORT_BURST];
        struct iovec vectors[TRANSPORT_BURST];
        uint8_t buffers[TRANSPORT_BURST][UINT16_MAX];
};

union address {
        struct sockaddr any;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
};

// Linux lets a dual-stack socket send to a sockaddr_in.
static socklen_t destination_of(const struct datagram *d, union address *out)
{
        if (d->is_ipv6) {
                out->in6 = (struct sockaddr_in6){.sin6_family = AF_INET6};
                memcpy(&out->in6.sin6_addr, datagram_destination(d), sizeof(out->in6.sin6_addr));
        } else {
                out->in = (struct sockaddr_in){.sin_family = AF_INET};
                memcpy(&out->in.sin_addr, datagram_destination(d), sizeof(out->in.sin_addr));
        }
        memcpy(&out->in.sin_port, datagram_udp(d) + 2, sizeof(out->in.sin_port));
        return d->is_ipv6 ? sizeof(out->in6) : sizeof(out->in);
}

static unsigned send_parcels(struct transport *t, const struct parcel parcels[], unsigned n)
{
        const struct sockets *s = (const struct sockets *)t;

        for (unsigned i = 0; i < n; i++) {
                const struct datagram *d = parcels[i].datagram;
                uint8_t *payload = d->frame + d->payload_offset;
                union address to;
                const socklen_t to_length = destination_of(d, &to);

                if (parcels[i].is_question)
                        store_be16(payload, parcels[i].tag.id);
                if (sendto(s->fds[parcels[i].tag.client], payload, d->length - d->payload_offset, 0,
                           &to.any, to_length) >= 0)
                        continue;
                if (errno == EAGAIN || errno == ENOBUFS)
                        return i;
                t->error = errno;
        }
        return n;
}

static unsigned receive(struct transport *t, struct reply replies[TRANSPORT_BURST])
{
        struct sockets *s = (struct sockets *)t;
        struct epoll_event events[TRANSPORT_BURST];
        const int ready = epoll_wait(s->epoll_fd, events, TRANSPORT_BURST, 0);
        unsigned count = 0;

        for (int i = 0; i < ready; i++) {
                const uint32_t client = events[i].data.u32;
                const int got = recvmmsg(s->fds[client], &s->messages[count],
                                         TRANSPORT_BURST / (unsigned)ready, 0, NULL);

                for (int k = 0; k < got; k++, count++)
                        replies[count] =
                            (struct reply){.bytes = s->buffers[count],
                                           .length = (uint16_t)s->messages[count].msg_len,
                                           .client = client};
        }
        return count;
}

static uint64_t overruns(struct transport *t)
{
        const struct sockets *s = (const struct sockets *)t;
        uint64_t sum = 0;

        for (uint32_t i = 0; i < s->count; i++) {
                uint32_t memory[SK_MEMINFO_VARS] = {0};

                (void)getsockopt(s->fds[i], SOL_SOCKET, SO_MEMINFO, memory,
                                 &(socklen_t){sizeof(memory)});
                sum += memory[SK_MEMINFO_DROPS];
        }
        return sum;
}

static void open_client(struct sockets *s, uint32_t client)
{
        const int bytes = RECEIVE_BUFFER_BYTES, off = 0;
        const int fd = socket(s->is_dual_stack ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
        const union address any = {.in6.sin6_family = s->is_dual_stack ? AF_INET6 : AF_INET};
        struct epoll_event event = {.events = EPOLLIN, .data.u32 = client};

        if (fd < 0 ||
            (s->is_dual_stack &&
             setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off)) < 0) ||
            bind(fd, &any.any, sizeof(any)) < 0 ||
            epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0)
                err(1, "cannot open client socket %u of %u", client + 1, s->count);
        if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes)) < 0)
                (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
        s->fds[client] = fd;
}

struct transport *sockets_open(const struct capture *questions, uint32_t client_count)
{
        static struct sockets s;
        struct rlimit files;

        if (getrlimit(RLIMIT_NOFILE, &files) == 0)
                (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
        s.base = (struct transport){.send = send_parcels, .receive = receive, .overruns = overruns};
        s.is_dual_stack = capture_first(questions, true) != NULL;
        s.epoll_fd = epoll_create1(0);
        s.count = client_count;
        for (uint32_t i = 0; i < client_count; i++)
                open_client(&s, i);
        for (unsigned i = 0; i < TRANSPORT_BURST; i++) {
                s.vectors[i] = (struct iovec){s.buffers[i], sizeof(s.buffers[i])};
                s.messages[i].msg_hdr = (struct msghdr){.msg_iov = &s.vectors[i], .msg_iovlen = 1};
        }
        return &s.base;
}
