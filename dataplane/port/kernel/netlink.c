#include "dataplane/port/kernel/netlink.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

void netlink_begin(struct netlink_request *r, uint16_t type, uint16_t flags, size_t body_size)
{
        memset(r, 0, sizeof(*r));
        r->header.nlmsg_type = type;
        r->header.nlmsg_flags = (uint16_t)(NLM_F_REQUEST | flags);
        r->header.nlmsg_len = (uint32_t)NLMSG_SPACE(body_size);
        r->header.nlmsg_seq = 1; // tells the response from notifications, which have 0
}

struct rtattr *netlink_add(struct netlink_request *r, uint16_t type, const void *value,
                           size_t length)
{
        struct rtattr *a = (void *)((uint8_t *)r + r->header.nlmsg_len);

        assert(r->header.nlmsg_len + RTA_SPACE(length) <= sizeof(*r));
        a->rta_type = type;
        a->rta_len = (uint16_t)RTA_LENGTH(length);
        if (length > 0)
                memcpy(RTA_DATA(a), value, length);
        r->header.nlmsg_len += RTA_ALIGN(a->rta_len);
        return a;
}

void netlink_end_nest(struct netlink_request *r, struct rtattr *outer)
{
        outer->rta_len = (uint16_t)((uint8_t *)r + r->header.nlmsg_len - (uint8_t *)outer);
}

int netlink_exchange(struct netlink_request *r)
{
        struct {
                struct nlmsghdr header;
                struct nlmsgerr error;
                uint8_t rest[512];
        } response;
        ssize_t length;
        int fd, ret = 0;

        fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
        if (fd < 0)
                return -errno;
        r->header.nlmsg_flags |= NLM_F_ACK;
        if (send(fd, r, r->header.nlmsg_len, 0) < 0) {
                ret = -errno;
                goto out;
        }
        length = recv(fd, &response, sizeof(response), 0);
        if (length < 0)
                ret = -errno;
        else if ((size_t)length < NLMSG_LENGTH(sizeof(response.error)) ||
                 response.header.nlmsg_type != NLMSG_ERROR)
                ret = -EPROTO;
        else
                ret = response.error.error;
out:
        close(fd);
        return ret;
}

int netlink_subscribe(uint32_t groups)
{
        const struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = groups};
        const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
        int ret;

        if (fd < 0)
                return -errno;
        if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
                return fd;
        ret = -errno;
        close(fd);
        return ret;
}

const void *netlink_find(const struct nlmsghdr *message, size_t body_size, uint16_t type,
                         size_t length)
{
        size_t at = NLMSG_SPACE(body_size);

        while (at + sizeof(struct rtattr) <= message->nlmsg_len) {
                const struct rtattr *a = (const void *)((const uint8_t *)message + at);

                if (a->rta_len < sizeof(*a) || at + a->rta_len > message->nlmsg_len)
                        break;
                if (a->rta_type == type && a->rta_len == RTA_LENGTH(length))
                        return a + 1;
                at += RTA_ALIGN(a->rta_len);
        }
        return NULL;
}
