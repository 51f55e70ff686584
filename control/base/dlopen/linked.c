// In the place of late_*.c when the libraries are linked: none of them can be missing.

#include "control/base/dlopen/dlopen.h"

const char *dlopen_archive_error(void)
{
        return "out of memory";
}

const char *dlopen_cares_error(void)
{
        return "out of memory";
}

const char *dlopen_curl_error(void)
{
        return "out of memory";
}
