#ifndef CONTROL_BASE_PROCESS_LISTENERS_H
#define CONTROL_BASE_PROCESS_LISTENERS_H

#include <uv.h>

/** As uv_tcp_bind() and uv_udp_bind(), for sockets that an upgrade passes to the next process. */
int listener_bind_tcp(uv_tcp_t *tcp, const struct sockaddr *address, unsigned flags);
int listener_bind_udp(uv_udp_t *udp, const struct sockaddr *address, unsigned flags);

#endif
