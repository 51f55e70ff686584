#ifndef LICTOR_KERNEL_HUGEPAGES_H
#define LICTOR_KERNEL_HUGEPAGES_H

/** How many huge pages to advise. Pure. */

#include <stddef.h>

/** The megabytes that arguments of EAL ask for, in all, or what EAL usually gets here. */
unsigned long hugepages_asked_mb(const char *const arguments[], size_t count);

/**
 * The number to write to nr_hugepages so that so much memory is free in huge pages. It is never
 * below the present one, as other programs may use those pages or be about to.
 * @meminfo  the text of /proc/meminfo.
 */
unsigned long hugepages_to_reserve(const char *meminfo, unsigned long megabytes);

#endif
