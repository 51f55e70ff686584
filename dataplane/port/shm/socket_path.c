#include "dataplane/port/shm/socket_path.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static bool is_socket(const char *path)
{
        struct stat info;

        return lstat(path, &info) == 0 && S_ISSOCK(info.st_mode);
}

int socket_path_is_open(const char *path)
{
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        int fd, ret;

        if (!is_socket(path))
                return 0;
        snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
        fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return -errno;
        // The sockets of ports carry streams or packets in sequence. So one that is open refuses
        // this type, and one that is not refuses any connection.
        ret = connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ? errno : 0;
        close(fd);
        if (ret == ECONNREFUSED || ret == ENOENT)
                return 0;
        return ret == 0 || ret == EPROTOTYPE ? 1 : -ret;
}

int socket_path_claim(const char *device, const char *path, const struct port_error *error)
{
        int ret = socket_path_is_open(path);

        if (ret > 0)
                return port_fail(error, -EADDRINUSE,
                                 "dataplane: port %s: another program listens on %s (ss -xlp shows "
                                 "which); stop it, or choose another path",
                                 device, path);
        if (ret == 0 && is_socket(path) && unlink(path) < 0 && errno != ENOENT)
                ret = -errno;
        if (ret < 0)
                return port_fail(error, ret, "dataplane: port %s: cannot listen on %s: %s", device,
                                 path, strerror(-ret));
        return 0;
}
