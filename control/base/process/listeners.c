#include "control/base/process/listeners.h"

#include "dataplane/port/handover/fd_store.h"

static int offer(const uv_handle_t *handle)
{
        int fd;
        const int ret = uv_fileno(handle, &fd);

        if (ret == 0)
                fd_store_offer_socket(fd);
        return ret;
}

int listener_bind_tcp(uv_tcp_t *tcp, const struct sockaddr *address, unsigned flags)
{
        const int fd = fd_store_take_socket(SOCK_STREAM, address);
        const int ret = fd >= 0 ? uv_tcp_open(tcp, fd) : uv_tcp_bind(tcp, address, flags);

        return ret < 0 ? ret : offer((uv_handle_t *)tcp);
}

int listener_bind_udp(uv_udp_t *udp, const struct sockaddr *address, unsigned flags)
{
        const int fd = fd_store_take_socket(SOCK_DGRAM, address);
        const int ret = fd >= 0 ? uv_udp_open(udp, fd) : uv_udp_bind(udp, address, flags);

        // uv_udp_open() sets this, which would let other programs bind the port.
        if (fd >= 0)
                (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){0}, sizeof(int));
        return ret < 0 ? ret : offer((uv_handle_t *)udp);
}
