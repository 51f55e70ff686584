#include "dataplane/port/ethdev/exception_path.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "dataplane/port/ethdev/taps.h"
#include "dataplane/port/handover/devices.h"

int exception_open(const struct exception_config *config, struct ethdev_port **out,
                   const struct port_error *error)
{
        const uint8_t *mac = config->mac;
        char device[128];
        struct ethdev_config tap = {
            .device = device,
            .queue_count = config->queue_count,
            .queue_max = config->queue_count,
            .pools = config->pools,
            .copies = true,
        };
        struct sigaction action;

        // Make the interface and drop it again: net_tap would not report a missing permission.
        if (!handover_is_expected()) {
                const int fd = tap_open(config->interface_name, error);

                if (fd < 0)
                        return fd;
                close(fd);
        }
        // net_tap is told of packets by queued signals; when the queue overflows the kernel sends
        // a plain SIGIO, whose default would end the process.
        if (sigaction(SIGIO, NULL, &action) == 0 && action.sa_handler == SIG_DFL)
                (void)signal(SIGIO, SIG_IGN);
        snprintf(device, sizeof(device), "net_tap_%s,iface=%s,mac=%02x:%02x:%02x:%02x:%02x:%02x",
                 config->interface_name, config->interface_name, mac[0], mac[1], mac[2], mac[3],
                 mac[4], mac[5]);
        return ethdev_port_open(&tap, out, error);
}
