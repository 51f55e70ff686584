#include <ares.h>
#include <stddef.h>

#include "cares_prototypes.h"
#include "control/base/dlopen/dlopen.h"

LATE_LIBRARY(lib, late_cares_error, LATE_CARES, LATE_CARES_PACKAGE)

LATE(lib, ares_init_options, ARES_ENOTINITIALIZED)
LATE_VOID(lib, ares_destroy)
LATE_VOID(lib, ares_getaddrinfo)
LATE_VOID(lib, ares_freeaddrinfo)
LATE_VOID(lib, ares_process_fd)
