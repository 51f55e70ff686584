// BFD by the kernel's UDP. It has a thread of its own, so that neither a busy control thread nor a
// flood of questions delays a packet.

#include <arpa/inet.h>
#include <errno.h>
#include <linux/sock_diag.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "dataplane/bfd/speaker_internal.h"
#include "dataplane/port/thread.h"
#include "lictor/address.h"
#include "lictor/units.h"

#define BURST_MAX    32u
#define BUFFER_BYTES (1 << 20)
// The Length of a packet has eight bits, so a datagram that is cut to this is judged the same.
#define PAYLOAD_MAX  256u
#define SLEEP_MAX_US 500000u

union socket_address {
        struct sockaddr any;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
};

static union socket_address address_of(uint8_t ip_version, const uint8_t *bytes, uint32_t scope,
                                       uint16_t port)
{
        union socket_address a = {.in6 = {0}};

        if (ip_version == 4) {
                a.in = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port)};
                memcpy(&a.in.sin_addr, bytes, 4);
        } else {
                a.in6 = (struct sockaddr_in6){
                    .sin6_family = AF_INET6, .sin6_port = htons(port), .sin6_scope_id = scope};
                memcpy(&a.in6.sin6_addr, bytes, 16);
        }
        return a;
}

static void copy_address(uint8_t *out, const union socket_address *a)
{
        if (a->any.sa_family == AF_INET)
                memcpy(out, &a->in.sin_addr, 4);
        else
                memcpy(out, &a->in6.sin6_addr, 16);
}

static int fail_at(const struct port_error *error, int code, const char *what,
                   const union socket_address *address, const char *cure)
{
        char text[ADDRESS_TEXT_MAX];

        address_text(&address->any, text, sizeof(text));
        return port_fail(error, code, "dataplane.bfd: cannot %s %s: %s%s", what, text,
                         strerror(-code), cure);
}

static int open_udp(uint8_t ip_version)
{
        return socket(ip_version == 4 ? AF_INET : AF_INET6,
                      SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

int bfd_sockets_route(const char *interface, struct frame_link *link, uint32_t *scope,
                      const struct port_error *error)
{
        static const uint8_t unspecified[16];
        union socket_address router, own;
        int fd, ret = 0;

        *scope = *interface != '\0' ? if_nametoindex(interface) : 0;
        if (*interface != '\0' && *scope == 0)
                return port_fail(error, -ENODEV, "dataplane.bfd: there is no interface %s",
                                 interface);
        if (memcmp(link->local, unspecified, sizeof(unspecified)) != 0)
                return 0;
        router = address_of(link->ip_version, link->remote, *scope, BFD_PORT);
        fd = open_udp(link->ip_version);
        if (fd < 0 || connect(fd, &router.any, sizeof(router)) < 0 ||
            getsockname(fd, &own.any, &(socklen_t){sizeof(own)}) < 0)
                ret = fail_at(error, -errno, "find this host's address towards", &router,
                              "; set \"local\"");
        else
                copy_address(link->local, &own);
        if (fd >= 0)
                close(fd);
        return ret;
}

static bool set_option(const struct bfd_peer *peer, int fd, int for_ipv4, int for_ipv6, int value)
{
        const bool is_ipv4 = peer->link.ip_version == 4;

        return setsockopt(fd, is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6, is_ipv4 ? for_ipv4 : for_ipv6,
                          &value, sizeof(value)) == 0;
}

// The address may come later than the agent, as during duplicate address detection.
static int bind_local(const struct bfd_peer *peer, int fd, uint16_t port)
{
        const union socket_address own =
            address_of(peer->link.ip_version, peer->link.local, peer->scope, port);

        return set_option(peer, fd, IP_FREEBIND, IPV6_FREEBIND, 1) &&
                       bind(fd, &own.any, sizeof(own)) == 0
                   ? 0
                   : -errno;
}

static int open_listener(struct bfd_peer *peer)
{
        const int fd = peer->listener = open_udp(peer->link.ip_version);

        if (fd < 0 || !set_option(peer, fd, IP_RECVTTL, IPV6_RECVHOPLIMIT, 1))
                return -errno;
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){BUFFER_BYTES}, sizeof(int));
        return bind_local(peer, fd, BFD_PORT);
}

static int open_sender(struct bfd_peer *peer)
{
        const int fd = peer->sender = open_udp(peer->link.ip_version);
        int ret = -EADDRINUSE;

        if (fd < 0 || !set_option(peer, fd, IP_TTL, IPV6_UNICAST_HOPS, BFD_HOP_LIMIT) ||
            !set_option(peer, fd, IP_TOS, IPV6_TCLASS, BFD_TRAFFIC_CLASS))
                return -errno;
        // Nobody reads it, and ahead of answers is where its packets belong in a full device queue.
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){0}, sizeof(int));
        (void)setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &(int){6}, sizeof(int));
        for (unsigned i = 0; i < BFD_SOURCE_PORT_COUNT; i++) {
                ret = bind_local(peer, fd, peer->source_port);
                if (ret != -EADDRINUSE)
                        break;
                peer->source_port = (uint16_t)(BFD_SOURCE_PORT_FIRST +
                                               (peer->source_port + 1u) % BFD_SOURCE_PORT_COUNT);
        }
        return ret;
}

static uint32_t drops_of(const struct bfd_peer *peer)
{
        uint32_t info[SK_MEMINFO_VARS] = {[SK_MEMINFO_DROPS] = peer->socket_drops};

        (void)getsockopt(peer->listener, SOL_SOCKET, SO_MEMINFO, info, &(socklen_t){sizeof(info)});
        return info[SK_MEMINFO_DROPS];
}

int bfd_sockets_open(struct bfd_peer *peer, const struct port_error *error)
{
        const union socket_address own =
            address_of(peer->link.ip_version, peer->link.local, peer->scope, BFD_PORT);
        int ret = peer->listener < 0 ? open_listener(peer) : 0;

        if (ret < 0)
                return fail_at(error, ret, "listen on udp", &own,
                               ret == -EADDRINUSE ? "; another program, such as a routing daemon, "
                                                    "speaks BFD on this address: see ss -ulpn"
                                                  : "");
        peer->socket_drops = drops_of(peer);
        ret = peer->sender < 0 ? open_sender(peer) : 0;
        return ret < 0 ? fail_at(error, ret, "open a socket to send beside", &own, "") : 0;
}

static bool send_packet(struct bfd_peer *peer, const uint8_t *payload, size_t length,
                        uint64_t now_us)
{
        const union socket_address router =
            address_of(peer->link.ip_version, peer->link.remote, peer->scope, BFD_PORT);

        (void)now_us;
        if (sendto(peer->sender, payload, length, 0, &router.any, sizeof(router)) < 0)
                return errno != ENOBUFS;
        counter_add(&peer->sent, 1);
        return true;
}

// The socket asks for one control message.
static unsigned hop_limit_of(struct msghdr *message)
{
        const struct cmsghdr *control = CMSG_FIRSTHDR(message);
        int hop_limit = 0;

        if (control != NULL && control->cmsg_len == CMSG_LEN(sizeof(hop_limit)))
                memcpy(&hop_limit, CMSG_DATA(control), sizeof(hop_limit));
        return (unsigned)hop_limit;
}

static void receive_burst(struct bfd_lane *lane, struct bfd_peer *peer)
{
        struct {
                _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(int))];
                union socket_address source;
                struct iovec vector;
                uint8_t payload[PAYLOAD_MAX];
        } slots[BURST_MAX];
        struct mmsghdr messages[BURST_MAX];
        uint32_t drops;
        int count;

        for (unsigned i = 0; i < BURST_MAX; i++) {
                slots[i].vector = (struct iovec){slots[i].payload, PAYLOAD_MAX};
                messages[i].msg_hdr = (struct msghdr){.msg_name = &slots[i].source,
                                                      .msg_namelen = sizeof(slots[i].source),
                                                      .msg_iov = &slots[i].vector,
                                                      .msg_iovlen = 1,
                                                      .msg_control = slots[i].control,
                                                      .msg_controllen = sizeof(slots[i].control)};
        }
        count = recvmmsg(peer->listener, messages, BURST_MAX, 0, NULL);
        for (int i = 0; i < count; i++) {
                struct bfd_arrival arrival = {.link = peer->link,
                                              .scope = peer->scope,
                                              .hop_limit = hop_limit_of(&messages[i].msg_hdr),
                                              .payload = slots[i].payload,
                                              .length = messages[i].msg_len};

                copy_address(arrival.link.remote, &slots[i].source);
                (void)bfd_lane_receive(lane, &arrival);
        }
        if (count < (int)BURST_MAX)
                return;
        // The router's packets may be behind those of a flood, or lost among them.
        drops = drops_of(peer);
        counter_add(&lane->counts[BFD_DROP_OVERFLOW], drops - peer->socket_drops);
        counter_add(&lane->overloads, 1);
        peer->socket_drops = drops;
}

static void *serve(void *arg)
{
        struct bfd_speaker *speaker = arg;
        struct bfd_lane *lane = &speaker->lanes[0];

        lictor_reader_register();
        while (!atomic_load(&speaker->must_stop)) {
                struct pollfd fds[BFD_SESSION_MAX + 1] = {{speaker->wake_fd, POLLIN, 0}};
                const struct bfd_table *table = bfd_table_of(speaker);
                uint64_t now_us, next_us;
                nfds_t count = 1;

                // All sockets, since the thread may have been held up after the poll.
                for (size_t i = 0; i < table->count; i++) {
                        if (!table->entries[i].reads_listener)
                                continue;
                        receive_burst(lane, table->entries[i].peer);
                        fds[count++] = (struct pollfd){table->entries[i].peer->listener, POLLIN, 0};
                }
                now_us = bfd_now_us();
                next_us = bfd_lane_run(lane, now_us);
                next_us = next_us > now_us ? next_us - now_us : 0;
                next_us = next_us < SLEEP_MAX_US ? next_us : SLEEP_MAX_US;
                // A reload may close these sockets meanwhile, but it also ends the wait.
                lictor_reader_offline();
                (void)ppoll(fds, count, &(struct timespec){.tv_nsec = (long)next_us * NS_PER_US},
                            NULL);
                lictor_reader_online();
                if (fds[0].revents != 0)
                        (void)eventfd_read(speaker->wake_fd, &(eventfd_t){0});
        }
        lictor_reader_unregister();
        return NULL;
}

int bfd_sockets_start(struct bfd_speaker *speaker)
{
        int ret;

        speaker->lane_count = 1;
        speaker->lanes[0].speaker = speaker;
        speaker->lanes[0].send = send_packet;
        atomic_store(&speaker->must_stop, false);
        if (speaker->wake_fd < 0)
                speaker->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        if (speaker->wake_fd < 0)
                return -errno;
        ret = thread_start(&speaker->thread, NULL, "lictor-bfd", serve, speaker);
        speaker->has_thread = ret == 0;
        return ret;
}

void bfd_sockets_wake(const struct bfd_speaker *speaker)
{
        if (speaker->has_thread)
                (void)eventfd_write(speaker->wake_fd, 1);
}

void bfd_sockets_stop(struct bfd_speaker *speaker)
{
        if (!speaker->has_thread)
                return;
        atomic_store(&speaker->must_stop, true);
        bfd_sockets_wake(speaker);
        pthread_join(speaker->thread, NULL);
        speaker->has_thread = false;
}
