#ifndef LICTOR_INTERFACE_WATCH_H
#define LICTOR_INTERFACE_WATCH_H

/** The kernel interface a port stands on: whether it is still there, and up. */

#include <stdbool.h>

#include "dataplane/packet/announce_timer.h"
#include <stddef.h>

#define INTERFACE_NAME_SIZE 16u /* net/if.h's IFNAMSIZ */

struct interface_watch {
        char name[INTERFACE_NAME_SIZE];
        unsigned index; /* of the one that was opened: another may get its name */
        int tap;        /* the driver's descriptor of a TAP interface, which may have been moved to
                         * another namespace and renamed; -1 */
};

/**
 * Begin with the interface as it is now.
 * @is_tap  this process made it by way of /dev/net/tun.
 */
void interface_watch_begin(struct interface_watch *w, const char *name, bool is_tap);

enum announce_link interface_watch_link(const struct interface_watch *w);

/** Find this process's descriptors of a TAP interface. returns  how many, at most @max. */
size_t interface_tap_descriptors(const char *name, int out[], size_t max);

#endif
