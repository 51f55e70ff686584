// The questions of `lictor doctor -port`. They go through ordinary sockets, so they need no rights,
// and the kernel drops an answer with a wrong checksum.

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uv.h>

#include "control/base/json/json_text.h"
#include "control/cli/diagnose/port_test.h"
#include "dataplane/runtime/runtime.h"
#include "lictor/bytes.h"

// With so many, the chance that a fair hash leaves some queue out is below 1 in 10^12.
#define QUESTIONS_A_QUEUE 32u
#define PATIENCE_MS       1000
#define SILENCES_MAX      3u
#define ADDRESSES_TRIED   4u
#define MULTICAST_COUNT   3u
#define DISCARD_PORT      9
#define OPT_LENGTH        15u // with an empty padding option (RFC 7830)

struct target {
        struct sockaddr_storage address;
        const char *domain;
};

// @size  to pad it to, or 0.
static size_t write_question(uint8_t out[RUNTIME_MTU_MAX], const char *domain, size_t size)
{
        char name[256];
        size_t at = 12;

        memset(out, 0, RUNTIME_MTU_MAX);
        store_be16(out, (uint16_t)getpid());
        out[5] = out[11] = 1;
        snprintf(name, sizeof(name), "consul.service.%s", domain);
        for (const char *label = name; *label != '\0'; label += *label == '.') {
                const size_t length = strcspn(label, ".");

                out[at] = (uint8_t)length;
                memcpy(out + at + 1, label, length);
                at += 1 + length;
                label += length;
        }
        store_be32(out + at + 1, 0x00010001); // A, IN
        at += 5;
        size = MAX(size, at + OPT_LENGTH);
        store_be16(out + at + 1, 41);
        store_be16(out + at + 3, 1232);
        store_be16(out + at + 9, (uint16_t)(size - at - 11));
        store_be16(out + at + 11, 12);
        store_be16(out + at + 13, (uint16_t)(size - at - OPT_LENGTH));
        return size;
}

// returns  a connected socket, or -1 without a route.
static int reach(const struct target *t)
{
        const int fd = socket(t->address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

        if (fd < 0 || connect(fd, (const struct sockaddr *)&t->address, sizeof(t->address)) == 0)
                return fd;
        close(fd);
        return -1;
}

static bool is_answered(const struct target *t, size_t size)
{
        uint8_t question[RUNTIME_MTU_MAX], answer[12];
        struct pollfd socket = {.fd = reach(t), .events = POLLIN};
        bool is_back;

        if (socket.fd < 0)
                return false;
        is_back = send(socket.fd, question, write_question(question, t->domain, size), 0) > 0 &&
                  poll(&socket, 1, PATIENCE_MS) == 1 &&
                  recv(socket.fd, answer, sizeof(answer), MSG_DONTWAIT) == sizeof(answer) &&
                  memcmp(answer, question, 2) == 0;
        close(socket.fd);
        return is_back;
}

// On a trunk this host may be in only some of the VLANs. returns  whether an address answers.
static bool choose_address(const json_t *listeners, int family, struct target *t, char *text)
{
        unsigned tried = 0;

        for (size_t i = 0; i < json_array_size(listeners) && tried < ADDRESSES_TRIED; i++) {
                const json_t *listener = json_array_get(listeners, i);
                const char *address = json_text(listener, "Address");
                const json_int_t port = json_integer_value(json_object_get(listener, "Port"));
                int fd = -1;

                if ((family == AF_INET
                         ? uv_ip4_addr(address, (int)port, (struct sockaddr_in *)&t->address)
                         : uv_ip6_addr(address, (int)port, (struct sockaddr_in6 *)&t->address)) ==
                    0)
                        fd = reach(t);
                if (fd < 0)
                        continue;
                close(fd);
                tried++;
                snprintf(text, INET6_ADDRSTRLEN, "%s", address);
                // The first question may be lost to ARP or NDP.
                for (unsigned attempt = 0; attempt < 2; attempt++)
                        if (is_answered(t, 0))
                                return true;
        }
        return false;
}

static void ask_large(const struct target *t, unsigned port_mtu, struct port_traffic *out)
{
        const bool is_ipv4 = t->address.ss_family == AF_INET;
        const int fd = reach(t);
        int mtu = 0;

        if (fd < 0)
                return;
        (void)getsockopt(fd, is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6, is_ipv4 ? IP_MTU : IPV6_MTU, &mtu,
                         &(socklen_t){sizeof(mtu)});
        close(fd);
        if (MIN(port_mtu, (unsigned)mtu) < RUNTIME_MTU_MIN)
                return;
        out->large_size = MIN(MIN(port_mtu, (unsigned)mtu), RUNTIME_MTU_MAX);
        for (unsigned i = 0; i < SILENCES_MAX && !out->is_large_answered; i++)
                out->is_large_answered = is_answered(t, out->large_size - (is_ipv4 ? 28 : 48));
}

// returns  the index of an interface whose subnet has the address, or 0.
static unsigned link_of(const struct in6_addr *address)
{
        struct ifaddrs *all;
        unsigned index = 0;

        if (getifaddrs(&all) < 0)
                return 0;
        for (const struct ifaddrs *a = all; a != NULL && index == 0; a = a->ifa_next) {
                const struct sockaddr_in6 *own = (const void *)a->ifa_addr,
                                          *mask = (const void *)a->ifa_netmask;
                unsigned differences = 0;

                if (own == NULL || mask == NULL || own->sin6_family != AF_INET6)
                        continue;
                for (size_t i = 0; i < sizeof(*address); i++)
                        differences |= (own->sin6_addr.s6_addr[i] ^ address->s6_addr[i]) &
                                       mask->sin6_addr.s6_addr[i];
                if (differences == 0)
                        index = if_nametoindex(a->ifa_name);
        }
        freeifaddrs(all);
        return index;
}

// Answers alone prove no multicast: this host may know the port's MAC from its announcements.
static unsigned send_multicast(const struct in6_addr *address)
{
        struct sockaddr_in6 group = {.sin6_family = AF_INET6,
                                     .sin6_port = htons(DISCARD_PORT),
                                     .sin6_addr.s6_addr = {0xff, 2, [11] = 1, [12] = 0xff},
                                     .sin6_scope_id = link_of(address)};
        const int fd =
            group.sin6_scope_id != 0 ? socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;
        unsigned sent = 0;

        if (fd < 0)
                return 0;
        memcpy(group.sin6_addr.s6_addr + 13, address->s6_addr + 13, 3);
        for (unsigned i = 0; i < MULTICAST_COUNT; i++)
                sent += sendto(fd, "", 1, 0, (const struct sockaddr *)&group, sizeof(group)) == 1;
        close(fd);
        return sent;
}

void port_traffic_send(const json_t *port, const char *domain, int family, struct port_traffic *out)
{
        const json_t *device = json_object_get(port, "Device");
        const unsigned queues = (unsigned)json_integer_value(json_object_get(device, "Queues"));
        const unsigned wanted = QUESTIONS_A_QUEUE * MIN(MAX(queues, 1), ETHDEV_QUEUE_MAX);
        struct target t = {.domain = domain};
        struct in6_addr address;
        bool answers;

        *out = (struct port_traffic){0};
        answers = choose_address(json_object_get(port, "Listen"), family, &t, out->address);
        if (inet_pton(AF_INET6, out->address, &address) == 1)
                out->multicast_sent = send_multicast(&address);
        if (!answers)
                return;
        for (; out->asked < wanted && out->asked - out->answered < SILENCES_MAX; out->asked++)
                out->answered += is_answered(&t, 0);
        ask_large(&t, (unsigned)json_integer_value(json_object_get(device, "MTU")), out);
}
