#ifndef CONTROL_WIRE_SOCKET_LISTENER_H
#define CONTROL_WIRE_SOCKET_LISTENER_H

/**
 * Listening TCP and Unix sockets. They are inherited from the previous process in an upgrade and
 * passed on to the next. When the process has no free descriptor, new clients are refused rather
 * than left waiting.
 *
 * A server keeps its listeners in a list, which starts as NULL.
 *
 * context  the loop's thread.
 */

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <uv.h>

struct listener;

/* Owner and mode of a Unix socket's file. */
#define UNIX_PERMISSION_KEEP UINT32_MAX /* as the process makes it */
struct unix_permissions {
        uint32_t user, group, mode;
};

struct listener_options {
        uv_loop_t *loop;
        void *arg;
        /* A new connection, non-blocking. @peer  borrowed until return. May close the list. */
        void (*accept)(void *arg, int take_fd, const struct sockaddr_storage *peer);
        /* Likewise while descriptors are used up; it must close @take_fd at once. May be NULL. */
        void (*refuse)(void *arg, int take_fd);
        /* Borrowed until listener_open() returns. NULL: all are kept. */
        const struct unix_permissions *permissions;
        bool is_dual_stack; /* [::] takes IPv4 clients too */
};

/**
 * Listen on one more address.
 * @address  a sockaddr of any of the three families. For port 0 the kernel chooses a port, for an
 *           empty path an abstract name. A Unix socket that a killed process left is replaced.
 * returns   0, or a negative errno; the list is unchanged then.
 */
int listener_open(struct listener **list, const struct listener_options *options,
                  const void *address);

/** The address that the list's @i-th socket is bound to. returns  NULL beyond the end. */
const struct sockaddr_storage *listener_address(const struct listener *list, size_t i);

/** Its port in host order. returns  0 for a Unix socket and beyond the end. */
uint16_t listener_port(const struct listener *list, size_t i);

/** Stop accepting for good. Clients wait in the backlog, for the next process of an upgrade. */
void listener_stop(struct listener *list);

/** Close all sockets and empty the list. No callback follows; the loop's next turn frees them. */
void listener_close(struct listener **list);

/**
 * Make a handle from malloc of an accepted TCP or Unix socket; libuv reads and writes both alike.
 * returns  NULL on failure; the descriptor is closed then.
 */
uv_tcp_t *listener_wrap(uv_loop_t *loop, int take_fd);

#endif
