#include "dataplane/port/memif/memif_device.h"

#include <stdlib.h>

#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/net_address.h"
#include "lictor/bytes.h"

static bool has_only_known_arguments(const char *device)
{
        static const char *const keys[] = {"role", "socket", "socket-abstract", "id", "mac"};
        size_t known = 0, all = 0;

        for (size_t i = 0; i < ARRAY_LEN(keys); i++)
                known += device_argument(device, keys[i], NULL, 0);
        for (; *device != '\0'; device++)
                all += *device == ',';
        return known == all;
}

bool memif_device_parse(const char *device, struct memif_device *out)
{
        struct device_backing backing;
        char id[32] = "0", mac[32];

        device_backing_parse(device, &backing);
        if (!device_has_driver(device, "memif") || backing.kind != BACKING_LISTENER ||
            backing.name[0] == '\0' || strlen(backing.name) + 1 >= sizeof(out->path) ||
            !has_only_known_arguments(device))
                return false;
        (void)device_argument(device, "id", id, sizeof(id));
        *out = (struct memif_device){.id = (uint32_t)strtoul(id, NULL, 10)};
        memcpy(out->path, backing.name, strlen(backing.name) + 1);
        out->has_mac = device_argument(device, "mac", mac, sizeof(mac));
        return !out->has_mac || net_mac_parse(mac, out->mac) == 0;
}
