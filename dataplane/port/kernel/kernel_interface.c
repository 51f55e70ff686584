#include "dataplane/port/kernel/kernel_interface.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/ip.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/port/kernel/netlink.h"

static uint8_t family_of(const struct net_address *address)
{
        return address->family == 4 ? AF_INET : AF_INET6;
}

static size_t length_of(const struct net_address *address)
{
        return address->family == 4 ? 4 : 16;
}

int kernel_interface_up(const char *name, uint16_t mtu)
{
        struct netlink_request r;
        uint32_t value = mtu;

        netlink_begin(&r, RTM_NEWLINK, 0, sizeof(r.body.link));
        r.body.link.ifi_family = AF_UNSPEC;
        r.body.link.ifi_index = (int)if_nametoindex(name);
        r.body.link.ifi_flags = IFF_UP;
        r.body.link.ifi_change = IFF_UP;
        netlink_add(&r, IFLA_MTU, &value, sizeof(value));
        return netlink_exchange(&r);
}

int kernel_interface_mtu(const char *name)
{
        struct ifreq request = {0};
        int ret, fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

        if (fd < 0)
                return -errno;
        snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
        ret = ioctl(fd, SIOCGIFMTU, &request) < 0 ? -errno : request.ifr_mtu;
        close(fd);
        return ret;
}

static int enable_ipv4_setting(const char *name, uint16_t setting)
{
        const uint32_t value = 1;
        struct rtattr *families, *family, *settings;
        struct netlink_request r;

        netlink_begin(&r, RTM_NEWLINK, 0, sizeof(r.body.link));
        r.body.link.ifi_family = AF_UNSPEC;
        r.body.link.ifi_index = (int)if_nametoindex(name);
        families = netlink_add(&r, IFLA_AF_SPEC, NULL, 0);
        family = netlink_add(&r, AF_INET, NULL, 0);
        settings = netlink_add(&r, IFLA_INET_CONF, NULL, 0);
        netlink_add(&r, setting, &value, sizeof(value));
        netlink_end_nest(&r, settings);
        netlink_end_nest(&r, family);
        netlink_end_nest(&r, families);
        return netlink_exchange(&r);
}

int kernel_interface_answer_for_itself(const char *name)
{
        return enable_ipv4_setting(name, IPV4_DEVCONF_ARP_IGNORE);
}

static uint16_t flags_for(bool is_wanted)
{
        return is_wanted ? NLM_F_CREATE | NLM_F_EXCL : 0;
}

static int set_address(const char *name, const struct net_address *address, bool is_wanted)
{
        struct netlink_request r;

        netlink_begin(&r, is_wanted ? RTM_NEWADDR : RTM_DELADDR, flags_for(is_wanted),
                      sizeof(r.body.address));
        r.body.address.ifa_family = family_of(address);
        r.body.address.ifa_prefixlen = address->prefix_length;
        // No duplicate address detection: the fast path already answers for the address.
        r.body.address.ifa_flags = address->family == 6 ? IFA_F_NODAD : 0;
        r.body.address.ifa_index = if_nametoindex(name);
        netlink_add(&r, IFA_LOCAL, address->bytes, length_of(address));
        netlink_add(&r, IFA_ADDRESS, address->bytes, length_of(address));
        return netlink_exchange(&r);
}

int kernel_interface_add_address(const char *name, const struct net_address *address)
{
        const int ret = set_address(name, address, true);

        return ret == -EEXIST ? 0 : ret;
}

int kernel_interface_remove_address(const char *name, const struct net_address *address)
{
        // Otherwise the first address of a subnet takes the others with it.
        (void)enable_ipv4_setting(name, IPV4_DEVCONF_PROMOTE_SECONDARIES);
        return set_address(name, address, false);
}

static bool is_address(const struct sockaddr *found, const struct net_address *wanted)
{
        if (found == NULL || found->sa_family != family_of(wanted))
                return false;
        return memcmp(wanted->family == 4
                          ? (const void *)&((const struct sockaddr_in *)found)->sin_addr
                          : (const void *)&((const struct sockaddr_in6 *)found)->sin6_addr,
                      wanted->bytes, length_of(wanted)) == 0;
}

bool kernel_interface_has_address(const char *name, const struct net_address *address)
{
        struct ifaddrs *list = NULL;
        bool found = false;

        if (getifaddrs(&list) < 0)
                return false;
        for (const struct ifaddrs *i = list; i != NULL && !found; i = i->ifa_next)
                found = strcmp(i->ifa_name, name) == 0 && is_address(i->ifa_addr, address);
        freeifaddrs(list);
        return found;
}

int kernel_route_set(const char *name, struct kernel_route route, bool is_wanted)
{
        const uint32_t interface = if_nametoindex(name),
                       table = route.table != 0 ? route.table : RT_TABLE_MAIN;
        struct net_address address = route.gateway != NULL ? *route.gateway : *route.subnet;
        struct netlink_request r;

        if (interface == 0)
                return -ENODEV;
        netlink_begin(&r, is_wanted ? RTM_NEWROUTE : RTM_DELROUTE, flags_for(is_wanted),
                      sizeof(r.body.route));
        r.body.route.rtm_family = family_of(&address);
        r.body.route.rtm_protocol = RTPROT_STATIC;
        r.body.route.rtm_type = RTN_UNICAST;
        if (route.gateway == NULL) {
                r.body.route.rtm_scope = RT_SCOPE_LINK;
                r.body.route.rtm_dst_len = address.prefix_length;
                for (unsigned bit = address.prefix_length; bit < 8 * sizeof(address.bytes); bit++)
                        address.bytes[bit / 8] &= (uint8_t) ~(0x80u >> bit % 8);
        }
        netlink_add(&r, route.gateway != NULL ? RTA_GATEWAY : RTA_DST, address.bytes,
                    length_of(&address));
        netlink_add(&r, RTA_OIF, &interface, sizeof(interface));
        netlink_add(&r, RTA_PRIORITY, &route.metric, sizeof(route.metric));
        netlink_add(&r, RTA_TABLE, &table, sizeof(table));
        return netlink_exchange(&r);
}

int kernel_rule_set(const struct net_address *source, uint32_t table, bool is_wanted)
{
        const uint32_t priority = KERNEL_INTERFACE_GATEWAY_METRIC; // before the main table's 32766
        struct netlink_request r;

        netlink_begin(&r, is_wanted ? RTM_NEWRULE : RTM_DELRULE, flags_for(is_wanted),
                      sizeof(r.body.rule));
        r.body.rule.family = family_of(source);
        r.body.rule.src_len = (uint8_t)(8 * length_of(source));
        r.body.rule.action = FR_ACT_TO_TBL;
        netlink_add(&r, FRA_SRC, source->bytes, length_of(source));
        netlink_add(&r, FRA_PRIORITY, &priority, sizeof(priority));
        netlink_add(&r, FRA_TABLE, &table, sizeof(table));
        return netlink_exchange(&r);
}

bool kernel_has_address(const struct net_address *address)
{
        struct sockaddr_in v4 = {.sin_family = AF_INET};
        struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
        const bool is_v4 = address->family == 4;
        int fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0), ret;

        memcpy(&v4.sin_addr, address->bytes, sizeof(v4.sin_addr));
        memcpy(&v6.sin6_addr, address->bytes, sizeof(v6.sin6_addr));
        ret = bind(fd, is_v4 ? (const struct sockaddr *)&v4 : (const struct sockaddr *)&v6,
                   is_v4 ? sizeof(v4) : sizeof(v6));
        if (fd >= 0)
                close(fd);
        return ret == 0;
}
