#include "dataplane/port/kernel/interface_watch.h"

#include <dirent.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

static bool is_tap_named(int folder, const char *entry, const char *name)
{
        struct ifreq request = {0};
        char target[32] = "";

        return readlinkat(folder, entry, target, sizeof(target) - 1) > 0 &&
               strcmp(target, "/dev/net/tun") == 0 &&
               ioctl((int)strtol(entry, NULL, 10), TUNGETIFF, &request) == 0 &&
               strcmp(request.ifr_name, name) == 0;
}

// net_tap does not tell its descriptors.
size_t interface_tap_descriptors(const char *name, int out[], size_t max)
{
        DIR *folder = opendir("/proc/self/fd");
        const struct dirent *entry;
        size_t found = 0;

        if (folder == NULL)
                return 0;
        while (found < max && (entry = readdir(folder)) != NULL)
                if (is_tap_named(dirfd(folder), entry->d_name, name))
                        out[found++] = (int)strtol(entry->d_name, NULL, 10);
        closedir(folder);
        return found;
}

void interface_watch_begin(struct interface_watch *w, const char *name, bool is_tap)
{
        snprintf(w->name, sizeof(w->name), "%s", name);
        w->index = if_nametoindex(w->name);
        if (!is_tap || interface_tap_descriptors(w->name, &w->tap, 1) == 0)
                w->tap = -1;
}

static enum announce_link tap_link(int tap)
{
        struct pollfd descriptor = {.fd = tap, .events = POLLOUT};

        if (poll(&descriptor, 1, 0) <= 0)
                return ANNOUNCE_TIMER_DOWN;
        return (descriptor.revents & POLLERR) != 0 ? ANNOUNCE_TIMER_GONE : ANNOUNCE_TIMER_UP;
}

static enum announce_link ask(int fd, const struct interface_watch *w)
{
        struct ifreq request = {0};

        memcpy(request.ifr_name, w->name, sizeof(w->name));
        if (ioctl(fd, SIOCGIFINDEX, &request) < 0 || (unsigned)request.ifr_ifindex != w->index)
                return ANNOUNCE_TIMER_GONE;
        if (ioctl(fd, SIOCGIFFLAGS, &request) < 0)
                return ANNOUNCE_TIMER_DOWN;
        return (request.ifr_flags & IFF_RUNNING) != 0 ? ANNOUNCE_TIMER_UP : ANNOUNCE_TIMER_DOWN;
}

enum announce_link interface_watch_link(const struct interface_watch *w)
{
        enum announce_link link;
        int fd;

        if (w->tap >= 0)
                return tap_link(w->tap);
        // A process that is out of descriptors cannot ask, and must not give up its port for that.
        fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return ANNOUNCE_TIMER_UP;
        link = ask(fd, w);
        close(fd);
        return link;
}
