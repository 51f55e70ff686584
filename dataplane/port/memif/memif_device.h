#ifndef LICTOR_MEMIF_DEVICE_H
#define LICTOR_MEMIF_DEVICE_H

/** Which memif devices are served by our own driver, as their devargs say. */

#include <stdbool.h>
#include <stdint.h>

struct memif_device {
        char path[108]; /* as in a UNIX socket's address */
        uint32_t id;
        uint16_t mtu; /* not from the devargs; 0: the default */
        bool has_mac;
        uint8_t mac[6];
};

/**
 * Read "net_memifN,role=server,socket-abstract=no[,socket=PATH][,id=N][,mac=MAC]".
 * returns  false for every other device and when there is any other argument: those are DPDK's.
 */
bool memif_device_parse(const char *device, struct memif_device *out);

#endif
