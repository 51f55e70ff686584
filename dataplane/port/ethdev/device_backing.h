#ifndef LICTOR_DEVICE_BACKING_H
#define LICTOR_DEVICE_BACKING_H

/**
 * What a virtual device of DPDK's stands on, as its devargs say: it may be in use before the device
 * is opened, go away under it, and come back.
 */

#include <stdbool.h>
#include <stddef.h>

#define BACKING_NAME_MAX 108u /* of a UNIX socket's address */

enum backing_kind {
        BACKING_NONE,      /* a NIC, or a device that looks after itself */
        BACKING_CAPTURE,   /* files: no station is at the other end */
        BACKING_INTERFACE, /* a kernel interface that is there already */
        BACKING_TAP,       /* one that the driver makes */
        BACKING_LISTENER,  /* a UNIX socket that the driver makes */
        BACKING_PEER,      /* one of its peer's, to which the driver connects once */
};

struct device_backing {
        enum backing_kind kind;
        bool is_shared; /* the kernel gets the interface's packets as well */
        char name[BACKING_NAME_MAX];
};

/** Read devargs; those of drivers it does not know are BACKING_NONE. */
void device_backing_parse(const char *device, struct device_backing *out);

/**
 * Find "KEY=value" in devargs.
 * @out  the value, cut to size; may be NULL with size 0.
 * returns  whether it is there.
 */
bool device_argument(const char *device, const char *key, char *out, size_t size);

/** Whether the driver of a device is net_NAME, or eth_NAME as it used to be called. */
bool device_has_driver(const char *device, const char *name);

/** Whether two devargs name one device. */
bool device_is_same(const char *a, const char *b);

enum device_bus { DEVICE_BUS_VIRTUAL, DEVICE_BUS_PCI, DEVICE_BUS_VMBUS, DEVICE_BUS_OTHER };

#define DEVICE_NAME_MAX 64u

/** The bus of a device, by the form of its name. */
enum device_bus device_bus(const char *device);

/** Its name on that bus, as sysfs has it: "0000:3b:00.0" for "pci:3B:00.0,key=value". */
const char *device_bus_name(const char *device, char out[DEVICE_NAME_MAX]);

#endif
