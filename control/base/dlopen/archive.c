#include <archive.h>
#include <archive_entry.h>
#include <stdarg.h>
#include <stdio.h>

#include "archive_prototypes.h"
#include "control/base/dlopen/dlopen.h"

LATE_LIBRARY(lib, late_archive_error, LATE_ARCHIVE, LATE_ARCHIVE_PACKAGE)

LATE(lib, archive_read_new, NULL)
LATE(lib, archive_read_free, ARCHIVE_FATAL)
LATE(lib, archive_read_support_format_empty, ARCHIVE_FATAL)
LATE(lib, archive_read_support_format_tar, ARCHIVE_FATAL)
LATE(lib, archive_read_open, ARCHIVE_FATAL)
LATE(lib, archive_read_next_header, ARCHIVE_FATAL)
LATE(lib, archive_read_data, ARCHIVE_FATAL)

LATE(lib, archive_write_new, NULL)
LATE(lib, archive_write_free, ARCHIVE_FATAL)
LATE(lib, archive_write_close, ARCHIVE_FATAL)
LATE(lib, archive_write_add_filter_gzip, ARCHIVE_FATAL)
LATE(lib, archive_write_set_bytes_in_last_block, ARCHIVE_FATAL)
LATE(lib, archive_write_set_filter_option, ARCHIVE_FATAL)
LATE(lib, archive_write_set_format_pax_restricted, ARCHIVE_FATAL)
LATE(lib, archive_write_set_format_ustar, ARCHIVE_FATAL)
LATE(lib, archive_write_open, ARCHIVE_FATAL)
LATE(lib, archive_write_open_filename, ARCHIVE_FATAL)
LATE(lib, archive_write_header, ARCHIVE_FATAL)
LATE(lib, archive_write_data, ARCHIVE_FATAL)

LATE(lib, archive_errno, 0)
LATE(lib, archive_error_string, "the library is not installed")
LATE(lib, archive_filter_bytes, 0)

LATE(lib, archive_entry_new, NULL)
LATE_VOID(lib, archive_entry_free)
LATE(lib, archive_entry_filetype, 0)
LATE(lib, archive_entry_hardlink, NULL)
LATE(lib, archive_entry_pathname, NULL)
LATE_VOID(lib, archive_entry_set_filetype)
LATE_VOID(lib, archive_entry_set_mtime)
LATE_VOID(lib, archive_entry_set_pathname)
LATE_VOID(lib, archive_entry_set_perm)
LATE_VOID(lib, archive_entry_set_size)
LATE_VOID(lib, archive_entry_set_symlink)

// Variable arguments cannot be passed on, so the text is made here.
void archive_set_error(struct archive *a, int error, const char *format, ...)
{
        static void *found;
        typeof(archive_set_error) *set = late_find_once(&lib, "archive_set_error", &found);
        char text[512];
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(text, sizeof(text), format, arguments);
        va_end(arguments);
        if (set != NULL)
                set(a, error, "%s", text);
}
