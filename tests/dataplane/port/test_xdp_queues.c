#include <criterion/criterion.h>
#include <errno.h>
#include <string.h>

#include "dataplane/port/ethdev/xdp_queues.h"
#include "lictor/bytes.h"

static const struct {
        const char *device;
        unsigned queue_max;
        struct xdp_channels channels;
        int want;
        const char *cure;
} cases[] = {
    {"net_af_xdp0,iface=eth1", 16, {0, 0, 0}, 1, ""},
    {"net_af_xdp0,iface=eth1", 16, {1, 0, 0}, 1, ""},
    {"net_af_xdp0,iface=eth1", 16, {4, 0, 0}, 4, ""},
    {"net_af_xdp0,iface=eth1", 16, {16, 0, 0}, 16, ""},
    {"net_af_xdp0,iface=eth1", 16, {17, 0, 0}, -E2BIG, "ethtool -L eth1 combined 16"},
    {"net_af_xdp0,iface=eth1,queue_count=4", 16, {4, 0, 0}, 4, ""},
    {"net_af_xdp0,iface=eth1,queue_count=2", 16, {4, 0, 0}, -E2BIG, "ethtool -L eth1 combined 2"},
    {"net_af_xdp0,iface=eth1", 16, {0, 1, 0}, 1, ""},
    {"net_af_xdp0,iface=eth1", 16, {0, 2, 0}, -E2BIG, "ethtool -L eth1 rx 1"},
    {"net_af_xdp0,iface=eth1", 16, {4, 2, 0}, -E2BIG, "ethtool -L eth1 rx 0"},
    {"net_af_xdp0,iface=eth1,start_queue=0", 16, {64, 0, 0}, 0, ""},
};

Test(xdp_queues, each_queue_of_the_interface_is_served_or_the_port_refused)
{
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                const struct ethdev_config config = {
                    .device = cases[i].device, .queue_count = 1, .queue_max = cases[i].queue_max};
                char text[512] = "";
                const struct port_error error = {.text = text, .size = sizeof(text)};

                cr_expect_eq(xdp_queues_plan(&config, "eth1", cases[i].channels, &error),
                             cases[i].want, "case %zu", i);
                cr_expect_not_null(strstr(text, cases[i].cure), "case %zu: %s", i, text);
                cr_expect_eq(text[0] == '\0', cases[i].want >= 0, "case %zu: %s", i, text);
        }
}
