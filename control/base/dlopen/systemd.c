#include <errno.h>
#include <stdarg.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include "control/base/dlopen/dlopen.h"
#include "systemd_prototypes.h"

static struct dlopen_library lib = {DLOPEN_SYSTEMD, DLOPEN_SYSTEMD_PACKAGE, NULL, false};

DLOPEN(lib, sd_booted, 0)
DLOPEN(lib, sd_bus_open_system, -ENOSYS)
DLOPEN(lib, sd_bus_close_unref, NULL)
DLOPEN(lib, sd_bus_get_fd, -ENOSYS)
DLOPEN(lib, sd_bus_get_events, -ENOSYS)
DLOPEN(lib, sd_bus_process, -ENOSYS)
DLOPEN(lib, sd_bus_message_get_error, NULL)
DLOPEN(lib, sd_bus_message_readv, -ENOSYS)
DLOPEN(lib, sd_bus_path_encode, -ENOSYS)
DLOPEN(lib, sd_bus_call_method_asyncv, -ENOSYS)

int sd_bus_message_read(sd_bus_message *message, const char *types, ...)
{
        va_list to;
        int ret;

        va_start(to, types);
        ret = sd_bus_message_readv(message, types, to);
        va_end(to);
        return ret;
}

int sd_bus_call_method_async(sd_bus *bus, sd_bus_slot **slot, const char *destination,
                             const char *path, const char *interface, const char *member,
                             sd_bus_message_handler_t done, void *data, const char *types, ...)
{
        va_list from;
        int ret;

        va_start(from, types);
        ret = sd_bus_call_method_asyncv(bus, slot, destination, path, interface, member, done, data,
                                        types, from);
        va_end(from);
        return ret;
}
