#include "dataplane/port/ethdev/device_backing.h"

#include <stdio.h>
#include <string.h>

#include "lictor/bytes.h"

bool device_argument(const char *device, const char *key, char *out, size_t size)
{
        const size_t length = strlen(key);

        while ((device = strchr(device, ',')) != NULL) {
                device++;
                if (strncmp(device, key, length) != 0 || device[length] != '=')
                        continue;
                device += length + 1;
                if (size > 0)
                        snprintf(out, size, "%.*s", (int)strcspn(device, ","), device);
                return true;
        }
        return false;
}

bool device_has_driver(const char *device, const char *name)
{
        const size_t length = strlen(name);

        if (strncmp(device, "net_", 4) != 0 && strncmp(device, "eth_", 4) != 0)
                return false;
        device += 4;
        // The rest of the name tells devices of one driver apart, usually by a number.
        return strncmp(device, name, length) == 0 && (device[length] < 'a' || device[length] > 'z');
}

static bool argument_is(const char *device, const char *key, const char *value)
{
        char text[16];

        return device_argument(device, key, text, sizeof(text)) && strcmp(text, value) == 0;
}

static void parse_memif(const char *device, struct device_backing *out)
{
        const bool listens =
            argument_is(device, "role", "server") || argument_is(device, "role", "master");

        // An abstract address ends with its socket.
        if (!argument_is(device, "socket-abstract", "no"))
                snprintf(out->name, sizeof(out->name), "@");
        else if (!device_argument(device, "socket", out->name, sizeof(out->name)))
                snprintf(out->name, sizeof(out->name), "/run/memif.sock");
        out->kind = listens ? BACKING_LISTENER : BACKING_PEER;
        if (listens && out->name[0] == '@')
                out->kind = BACKING_NONE;
}

static void parse_virtio_user(const char *device, struct device_backing *out)
{
        // Character devices are vhost in the kernel.
        if (!device_argument(device, "path", out->name, sizeof(out->name)) ||
            strncmp(out->name, "/dev/", 5) == 0)
                return;
        out->kind = argument_is(device, "server", "1") ? BACKING_LISTENER : BACKING_PEER;
}

static void parse_vhost(const char *device, struct device_backing *out)
{
        // As a client it connects again by itself.
        if (device_argument(device, "iface", out->name, sizeof(out->name)) &&
            !argument_is(device, "client", "1"))
                out->kind = BACKING_LISTENER;
}

static void parse_interface(const char *device, struct device_backing *out)
{
        if (device_argument(device, "iface", out->name, sizeof(out->name)))
                out->kind = BACKING_INTERFACE;
}

static void parse_shared(const char *device, struct device_backing *out)
{
        parse_interface(device, out);
        out->is_shared = out->kind == BACKING_INTERFACE;
}

static void parse_pcap(const char *device, struct device_backing *out)
{
        parse_shared(device, out);
        if (out->kind == BACKING_NONE &&
            device_argument(device, "rx_iface", out->name, sizeof(out->name))) {
                out->kind = BACKING_INTERFACE;
                out->is_shared = true;
        }
        if (out->kind == BACKING_NONE)
                out->kind = BACKING_CAPTURE;
}

static void parse_tap(const char *device, struct device_backing *out)
{
        (void)device;
        out->kind = BACKING_TAP;
}

void device_backing_parse(const char *device, struct device_backing *out)
{
        static const struct {
                const char *driver;
                void (*parse)(const char *device, struct device_backing *out);
        } drivers[] = {
            {"af_packet", parse_shared},
            {"af_xdp", parse_interface},
            {"memif", parse_memif},
            {"pcap", parse_pcap},
            {"tap", parse_tap},
            {"vhost", parse_vhost},
            {"virtio_user", parse_virtio_user},
        };

        *out = (struct device_backing){.kind = BACKING_NONE};
        for (size_t i = 0; i < ARRAY_LEN(drivers); i++) {
                if (!device_has_driver(device, drivers[i].driver))
                        continue;
                drivers[i].parse(device, out);
                return;
        }
}

bool device_is_same(const char *a, const char *b)
{
        const size_t length = strcspn(a, ",");

        return length == strcspn(b, ",") && strncmp(a, b, length) == 0;
}
