#include <ares.h>
#include <stddef.h>

#include "cares_prototypes.h"
#include "control/base/dlopen/dlopen.h"

DLOPEN_LIBRARY(lib, dlopen_cares_error, DLOPEN_CARES, DLOPEN_CARES_PACKAGE)

DLOPEN(lib, ares_init_options, ARES_ENOTINITIALIZED)
DLOPEN_VOID(lib, ares_destroy)
DLOPEN_VOID(lib, ares_getaddrinfo)
DLOPEN_VOID(lib, ares_freeaddrinfo)
DLOPEN_VOID(lib, ares_process_fd)
