#include "dataplane/port/ethdev/xdp_queues.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/port/ethdev/device_backing.h"

static int refuse(const struct ethdev_config *config, const char *interface, unsigned has,
                  const char *kind, unsigned wanted, const struct port_error *error)
{
        return port_fail(error, -E2BIG,
                         "dataplane: port %s: %s receives on %u queues and %u can be served; "
                         "questions on the others would be lost. Give it no more: ethtool -L %s %s "
                         "%u",
                         config->device, interface, has, wanted, interface, kind, wanted);
}

int xdp_queues_plan(const struct ethdev_config *config, const char *interface,
                    struct xdp_channels channels, const struct port_error *error)
{
        const unsigned total = channels.combined + channels.receive;
        char text[16] = "";
        unsigned served = config->queue_max;

        if (device_argument(config->device, "start_queue", NULL, 0))
                return 0;
        if (channels.receive > 0 && total > 1)
                return refuse(config, interface, total, "rx", channels.combined > 0 ? 0 : 1, error);
        if (device_argument(config->device, "queue_count", text, sizeof(text)))
                served = (unsigned)strtoul(text, NULL, 10);
        if (total > served)
                return refuse(config, interface, total, "combined", served, error);
        return total > 1 ? (int)total : 1;
}

struct xdp_channels xdp_channels_read(const char *interface)
{
        struct ethtool_channels channels = {.cmd = ETHTOOL_GCHANNELS};
        struct ifreq request = {.ifr_data = (char *)&channels};
        int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

        if (fd < 0)
                return (struct xdp_channels){0};
        snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", interface);
        if (ioctl(fd, SIOCETHTOOL, &request) < 0)
                channels = (struct ethtool_channels){0};
        close(fd);
        return (struct xdp_channels){
            .combined = channels.combined_count,
            .receive = channels.rx_count,
            .send = channels.tx_count,
        };
}

int xdp_queues_choose(const struct ethdev_config *config, char *device, size_t size,
                      const struct port_error *error)
{
        char interface[IFNAMSIZ];
        int count = 0;

        if (device_has_driver(config->device, "af_xdp") &&
            device_argument(config->device, "iface", interface, sizeof(interface))) {
                count = xdp_queues_plan(config, interface, xdp_channels_read(interface), error);
                if (count < 0)
                        return count;
                if (device_argument(config->device, "queue_count", NULL, 0))
                        count = 0;
        }
        if ((size_t)snprintf(device, size, "%s", config->device) >=
            size - sizeof(",queue_count=99"))
                return port_fail(error, -ENAMETOOLONG,
                                 "dataplane: port %.40s...: \"device\" has "
                                 "more than %zu characters",
                                 config->device, size - sizeof(",queue_count=99"));
        if (count > 0)
                snprintf(device + strlen(device), size - strlen(device), ",queue_count=%d", count);
        return 0;
}
