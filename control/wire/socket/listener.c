#include "control/wire/socket/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "dataplane/port/handover/fd_store.h"

// Accepted in one turn of the loop, so that a flood of connections does not starve the rest.
#define ACCEPT_BURST 64
// How long accepting rests when a client can be neither accepted nor refused.
#define PAUSE_MS 100

struct listener {
        struct listener *next;
        struct listener_options options;
        struct sockaddr_storage address;
        uv_poll_t poll;
        uv_timer_t pause;
        int fd;
        unsigned handles_open;
        bool is_stopped;
};

// A client must be accepted even to be refused. All listeners keep one descriptor back for that.
static _Thread_local struct {
        int fd;
        unsigned users;
} reserve = {.fd = -1};

// --- Accepting.

static void fill_reserve(void)
{
        if (reserve.fd < 0 && reserve.users > 0)
                reserve.fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
}

static void free_reserve(void)
{
        if (reserve.fd >= 0)
                close(reserve.fd);
        reserve.fd = -1;
}

// returns  0, or the errno of accept().
static int refuse_one(const struct listener *listener)
{
        int fd, error;

        free_reserve();
        fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        error = fd < 0 ? errno : 0;
        if (fd >= 0 && listener->options.refuse != NULL)
                listener->options.refuse(listener->options.arg, fd);
        else if (fd >= 0)
                close(fd);
        fill_reserve();
        return error;
}

// returns  0, or the errno of accept().
static int accept_one(const struct listener *listener)
{
        struct sockaddr_storage peer = {0};
        socklen_t len = sizeof(peer);
        const int fd =
            accept4(listener->fd, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd < 0)
                return errno == EMFILE || errno == ENFILE ? refuse_one(listener) : errno;
        listener->options.accept(listener->options.arg, fd, &peer);
        return 0;
}

static void on_readable(uv_poll_t *poll, int status, int events);

static void on_pause_over(uv_timer_t *timer)
{
        struct listener *listener = timer->data;

        fill_reserve();
        uv_poll_start(&listener->poll, UV_READABLE, on_readable);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
        struct listener *listener = poll->data;
        int error = -status;

        (void)events;
        for (unsigned i = 0; i < ACCEPT_BURST && error == 0 && !listener->is_stopped; i++)
                error = accept_one(listener);
        // The socket stays readable, so trying again at once would keep the loop busy.
        if (error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM) {
                uv_poll_stop(poll);
                uv_timer_start(&listener->pause, on_pause_over, PAUSE_MS, 0);
        }
}

static void free_handle(uv_handle_t *handle)
{
        free(handle);
}

uv_tcp_t *listener_wrap(uv_loop_t *loop, int take_fd)
{
        uv_tcp_t *tcp = malloc(sizeof(*tcp));

        if (tcp != NULL) {
                uv_tcp_init(loop, tcp);
                if (uv_tcp_open(tcp, take_fd) == 0)
                        return tcp;
                uv_close((uv_handle_t *)tcp, free_handle);
        }
        close(take_fd);
        return NULL;
}

// --- Binding.

// returns  NULL unless the address names a file.
static const char *path_of(const void *address)
{
        const struct sockaddr_un *local = address;

        if (((const struct sockaddr *)address)->sa_family != AF_UNIX)
                return NULL;
        return local->sun_path[0] != '\0' ? local->sun_path : NULL;
}

static bool is_unnamed(const struct sockaddr *address)
{
        return address->sa_family == AF_UNIX && path_of(address) == NULL;
}

static socklen_t length_of(const struct sockaddr *address)
{
        if (address->sa_family == AF_UNIX)
                return is_unnamed(address) ? sizeof(sa_family_t) : sizeof(struct sockaddr_un);
        return address->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                              : sizeof(struct sockaddr_in);
}

// Any other kind of file at that path stays.
static void remove_socket_file(const void *address)
{
        const char *path = path_of(address);
        struct stat info;

        if (path != NULL && lstat(path, &info) == 0 && S_ISSOCK(info.st_mode))
                unlink(path);
}

// returns  the descriptor, or a negative errno.
static int bind_new(const struct sockaddr *address, bool is_dual_stack)
{
        const int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        const int on = 1, is_v6_only = !is_dual_stack;
        int ret = 0;

        if (fd < 0)
                return -errno;
        remove_socket_file(address);
        if (address->sa_family != AF_UNIX)
                ret = setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
        if (ret == 0 && address->sa_family == AF_INET6)
                ret = setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &is_v6_only, sizeof(is_v6_only));
        if (ret == 0 && bind(fd, address, length_of(address)) == 0)
                return fd;
        ret = -errno;
        close(fd);
        return ret;
}

// returns  0, or -1 with errno.
static int set_permissions(const char *path, const struct unix_permissions *wanted)
{
        if (path == NULL || wanted == NULL)
                return 0;
        if ((wanted->user != UNIX_PERMISSION_KEEP || wanted->group != UNIX_PERMISSION_KEEP) &&
            chown(path, wanted->user, wanted->group) < 0)
                return -1;
        return wanted->mode != UNIX_PERMISSION_KEEP ? chmod(path, wanted->mode) : 0;
}

// During an upgrade the other process still listens at the file.
static void close_socket(int take_fd, const void *address)
{
        if (!fd_store_is_shared())
                remove_socket_file(address);
        close(take_fd);
}

static int start(struct listener *listener, const void *address)
{
        socklen_t len = sizeof(listener->address);

        if (set_permissions(path_of(address), listener->options.permissions) < 0 ||
            listen(listener->fd, SOMAXCONN) < 0 ||
            getsockname(listener->fd, (struct sockaddr *)&listener->address, &len) < 0)
                return -errno;
        return uv_poll_init(listener->options.loop, &listener->poll, listener->fd);
}

int listener_open(struct listener **list, const struct listener_options *options,
                  const void *address)
{
        int fd = is_unnamed(address) ? -1 : fd_store_take_socket(SOCK_STREAM, address);
        struct listener *listener;
        int ret = -ENOMEM;

        if (fd < 0)
                fd = bind_new(address, options->is_dual_stack);
        if (fd < 0)
                return fd;
        listener = malloc(sizeof(*listener));
        if (listener != NULL) {
                *listener = (struct listener){.options = *options, .fd = fd, .handles_open = 2};
                ret = start(listener, address);
        }
        if (ret < 0) {
                close_socket(fd, address);
                free(listener);
                return ret;
        }
        if (!is_unnamed(address))
                fd_store_offer_socket(fd);
        uv_timer_init(options->loop, &listener->pause);
        listener->poll.data = listener->pause.data = listener;
        reserve.users++;
        on_pause_over(&listener->pause);
        while (*list != NULL)
                list = &(*list)->next;
        *list = listener;
        return 0;
}

const struct sockaddr_storage *listener_address(const struct listener *list, size_t i)
{
        for (; list != NULL && i > 0; i--)
                list = list->next;
        return list != NULL ? &list->address : NULL;
}

uint16_t listener_port(const struct listener *list, size_t i)
{
        const struct sockaddr_storage *address = listener_address(list, i);

        if (address == NULL || address->ss_family == AF_UNIX)
                return 0;
        return ntohs(address->ss_family == AF_INET6
                         ? ((const struct sockaddr_in6 *)address)->sin6_port
                         : ((const struct sockaddr_in *)address)->sin_port);
}

// --- Closing.

void listener_stop(struct listener *list)
{
        for (; list != NULL; list = list->next) {
                list->is_stopped = true;
                uv_poll_stop(&list->poll);
                uv_timer_stop(&list->pause);
        }
}

static void on_closed(uv_handle_t *handle)
{
        struct listener *listener = handle->data;

        if (--listener->handles_open == 0)
                free(listener);
}

void listener_close(struct listener **list)
{
        listener_stop(*list);
        for (struct listener *listener = *list; listener != NULL; listener = listener->next) {
                uv_close((uv_handle_t *)&listener->poll, on_closed);
                uv_close((uv_handle_t *)&listener->pause, on_closed);
                close_socket(listener->fd, &listener->address);
                if (--reserve.users == 0)
                        free_reserve();
        }
        *list = NULL;
}
