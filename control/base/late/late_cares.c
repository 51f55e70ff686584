#include <ares.h>
#include <stddef.h>

#include "control/base/late/late.h"

LATE_LIBRARY(lib, late_cares_error, LATE_CARES, "libc-ares2")

LATE(lib, int, ares_init_options, (ares_channel * channel, struct ares_options *options, int which),
     (channel, options, which), ARES_ENOTINITIALIZED)
LATE_VOID(lib, ares_destroy, (ares_channel channel), (channel))
LATE_VOID(lib, ares_getaddrinfo,
          (ares_channel channel, const char *name, const char *service,
           const struct ares_addrinfo_hints *hints, ares_addrinfo_callback done, void *arg),
          (channel, name, service, hints, done, arg))
LATE_VOID(lib, ares_freeaddrinfo, (struct ares_addrinfo * addresses), (addresses))
LATE_VOID(lib, ares_process_fd, (ares_channel channel, ares_socket_t in, ares_socket_t out),
          (channel, in, out))
