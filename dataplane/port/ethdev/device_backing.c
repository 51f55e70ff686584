#include "dataplane/port/ethdev/device_backing.h"

#include <ctype.h>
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

// @form  'x' stands for a hexadecimal digit.
static bool has_form(const char *name, const char *form)
{
        for (; *form != '\0'; name++, form++)
                if (*form == 'x' ? !isxdigit((unsigned char)*name) : *name != *form)
                        return false;
        return *name == '\0' || *name == ',';
}

static const char *without_bus(const char *device)
{
        static const char *const buses[] = {"pci:", "vdev:", "vmbus:"};

        for (size_t i = 0; i < ARRAY_LEN(buses); i++)
                if (strncmp(device, buses[i], strlen(buses[i])) == 0)
                        return device + strlen(buses[i]);
        return device;
}

enum device_bus device_bus(const char *device)
{
        const char *name = without_bus(device);

        if (has_form(name, "xx:xx.x") || has_form(name, "xxxx:xx:xx.x") ||
            has_form(name, "xxxxx:xx:xx.x"))
                return DEVICE_BUS_PCI;
        if (has_form(name, "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"))
                return DEVICE_BUS_VMBUS;
        return strncmp(name, "net_", 4) == 0 || strncmp(name, "eth_", 4) == 0 ? DEVICE_BUS_VIRTUAL
                                                                              : DEVICE_BUS_OTHER;
}

const char *device_bus_name(const char *device, char out[DEVICE_NAME_MAX])
{
        const char *name = without_bus(device);
        const enum device_bus bus = device_bus(device);

        snprintf(out, DEVICE_NAME_MAX, "%s%.*s", has_form(name, "xx:xx.x") ? "0000:" : "",
                 (int)strcspn(name, ","), name);
        for (char *c = out; *c != '\0' && (bus == DEVICE_BUS_PCI || bus == DEVICE_BUS_VMBUS); c++)
                *c = (char)tolower((unsigned char)*c);
        return out;
}
