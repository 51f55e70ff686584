#include <archive.h>
#include <archive_entry.h>
#include <stdarg.h>
#include <stdio.h>

#include "archive_prototypes.h"
#include "control/base/dlopen/dlopen.h"

DLOPEN_LIBRARY(lib, dlopen_archive_error, DLOPEN_ARCHIVE, DLOPEN_ARCHIVE_PACKAGE)

DLOPEN(lib, archive_read_new, NULL)
DLOPEN(lib, archive_read_free, ARCHIVE_FATAL)
DLOPEN(lib, archive_read_support_format_empty, ARCHIVE_FATAL)
DLOPEN(lib, archive_read_support_format_tar, ARCHIVE_FATAL)
DLOPEN(lib, archive_read_open, ARCHIVE_FATAL)
DLOPEN(lib, archive_read_next_header, ARCHIVE_FATAL)
DLOPEN(lib, archive_read_data, ARCHIVE_FATAL)

DLOPEN(lib, archive_write_new, NULL)
DLOPEN(lib, archive_write_free, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_close, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_add_filter_gzip, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_set_bytes_in_last_block, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_set_filter_option, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_set_format_pax_restricted, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_set_format_ustar, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_open, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_open_filename, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_header, ARCHIVE_FATAL)
DLOPEN(lib, archive_write_data, ARCHIVE_FATAL)

DLOPEN(lib, archive_errno, 0)
DLOPEN(lib, archive_error_string, "the library is not installed")
DLOPEN(lib, archive_filter_bytes, 0)

DLOPEN(lib, archive_entry_new, NULL)
DLOPEN_VOID(lib, archive_entry_free)
DLOPEN(lib, archive_entry_filetype, 0)
DLOPEN(lib, archive_entry_hardlink, NULL)
DLOPEN(lib, archive_entry_pathname, NULL)
DLOPEN_VOID(lib, archive_entry_set_filetype)
DLOPEN_VOID(lib, archive_entry_set_mtime)
DLOPEN_VOID(lib, archive_entry_set_pathname)
DLOPEN_VOID(lib, archive_entry_set_perm)
DLOPEN_VOID(lib, archive_entry_set_size)
DLOPEN_VOID(lib, archive_entry_set_symlink)

// Variable arguments cannot be passed on, so the text is made here.
void archive_set_error(struct archive *a, int error, const char *format, ...)
{
        static void *found;
        typeof(archive_set_error) *set = dlopen_find_once(&lib, "archive_set_error", &found);
        char text[512];
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(text, sizeof(text), format, arguments);
        va_end(arguments);
        if (set != NULL)
                set(a, error, "%s", text);
}
