#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/local/checks/internal.h"
#include "control/local/checks/stream.h"
#include "dataplane/packet/checksum.h"
#include "lictor/random.h"

// Checks by one ICMP echo request through the kernel.

#define READS_MAX 64 // in one turn of the loop

struct echo {
        uint8_t type;
        uint8_t code;
        uint16_t checksum;
        uint16_t identifier; // a ping socket sets its own
        uint16_t sequence;
        uint64_t token;
};

struct ping {
        struct stream *stream;
        uint64_t token;
        uint8_t reply_type;
};

int check_icmp_socket(int family)
{
        const int protocol = family == AF_INET ? IPPROTO_ICMP : IPPROTO_ICMPV6, on = 1;
        int fd = socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);

        // By the kernel's default not even root has ping sockets.
        if (fd < 0 && errno == EACCES)
                fd = socket(family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
        // Without this option "host unreachable" would end as a timeout.
        if (fd >= 0)
                (void)setsockopt(fd, family == AF_INET ? SOL_IP : SOL_IPV6,
                                 family == AF_INET ? IP_RECVERR : IPV6_RECVERR, &on, sizeof(on));
        return fd;
}

const char *check_icmp_missing(void)
{
        const int fd = check_icmp_socket(AF_INET);

        if (fd >= 0)
                close(fd);
        else if (errno == EPERM || errno == EACCES)
                return "ICMP checks need the agent's group in the sysctl "
                       "net.ipv4.ping_group_range, or CAP_NET_RAW";
        return NULL;
}

static void cancel(struct check_runner *runner)
{
        struct ping *ping = runner->probe;

        stream_close(ping->stream);
        free(ping);
}

static void finish(struct check_runner *runner, enum check_health health, const char *result)
{
        char text[CHECK_ERROR_MAX];

        snprintf(text, sizeof(text), "%s %.200s: %.280s",
                 health == CHECK_PASSING ? "ICMP ping" : "ping", runner->spec.target, result);
        cancel(runner);
        check_finish(runner, health, text);
}

static int send_request(struct ping *ping)
{
        const bool is_ipv6 = strchr(stream_peer(ping->stream), ':') != NULL;
        struct echo request = {.type = is_ipv6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO,
                               .token = ping->token};

        ping->reply_type = is_ipv6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY;
        if (!is_ipv6)
                request.checksum = (uint16_t)~checksum_fold(
                    checksum_add(0, (const uint8_t *)&request, sizeof(request)));
        return stream_send(ping->stream, &request, sizeof(request));
}

// returns  1 for the reply, 0 while there is none, or a negative errno.
static int receive_reply(const struct ping *ping)
{
        for (unsigned i = 0; i < READS_MAX; i++) {
                uint8_t bytes[128];
                const ssize_t length = stream_receive(ping->stream, bytes, sizeof(bytes));
                struct echo reply;

                // A redirect: the router has forwarded the request all the same.
                if (length == -EREMOTEIO) {
                        stream_dismiss_error(ping->stream);
                        continue;
                }
                if (length < 0)
                        return length == -EAGAIN ? 0 : (int)length;
                if ((size_t)length < sizeof(reply))
                        continue;
                // A raw socket gets all of the host's ICMP, in IPv4 behind the IP header.
                memcpy(&reply, bytes + length - sizeof(reply), sizeof(reply));
                if (reply.type == ping->reply_type && reply.token == ping->token)
                        return 1;
        }
        return 0;
}

static void on_event(void *arg, enum stream_event event, const char *error)
{
        struct check_runner *runner = arg;
        char reason[96];
        int ret;

        if (event == STREAM_FAILED) {
                finish(runner, CHECK_CRITICAL, error);
                return;
        }
        ret = event == STREAM_OPEN ? send_request(runner->probe) : receive_reply(runner->probe);
        if (ret > 0)
                finish(runner, CHECK_PASSING, "Success");
        else if (ret < 0)
                finish(runner, CHECK_CRITICAL, check_errno_text(-ret, reason, sizeof(reason)));
}

static void begin(struct check_runner *runner)
{
        const struct stream_target target = {
            .address = runner->spec.target, .timeout_ms = CHECK_TIMEOUT_MS, .is_icmp = true};
        struct check_engine *engine = runner->engine;
        struct ping *ping = calloc(1, sizeof(*ping));

        if (ping != NULL)
                ping->stream = stream_open(engine->options.loop, engine->options.hosts, &target,
                                           on_event, runner);
        if (ping == NULL || ping->stream == NULL) {
                free(ping);
                check_fail(runner, "out of memory");
                return;
        }
        ping->token = random_next(&engine->random);
        runner->probe = ping;
}

static void expire(struct check_runner *runner)
{
        finish(runner, CHECK_CRITICAL, "i/o timeout");
}

const struct check_ops check_icmp_ops = {
    .name = "icmp",
    .timeout_ms = CHECK_TIMEOUT_MS,
    .begin = begin,
    .cancel = cancel,
    .expire = expire,
};
