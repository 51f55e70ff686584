#include "dataplane/port/handover/fd_store.h"

#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

// More than the limits on addresses, workers and ports allow together.
#define OFFER_MAX 256u

struct kept {
        struct kept *next;
        char name[FD_STORE_NAME_MAX];
        struct fd_store_item item;
};

struct offer {
        int fd;
        ino_t inode; // tells the socket from a later file with its number; 0: unused
};

static struct {
        pthread_mutex_t lock;
        struct kept *items; // the oldest first
        struct offer offers[OFFER_MAX];
        atomic_bool is_shared;
} fd_store = {.lock = PTHREAD_MUTEX_INITIALIZER};

void descriptors_close(struct descriptor_list *list)
{
        for (unsigned i = 0; i < list->count; i++)
                if (list->fds[i] >= 0)
                        close(list->fds[i]);
        list->count = 0;
}

ssize_t descriptors_receive(int socket, void *bytes, size_t size, int flags,
                            struct descriptor_list *list)
{
        _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(list->fds))];
        const size_t room = (FD_STORE_FD_MAX - list->count) * sizeof(int);
        struct iovec piece = {bytes, size};
        struct msghdr header = {.msg_iov = &piece,
                                .msg_iovlen = 1,
                                .msg_control = control,
                                .msg_controllen = CMSG_LEN(room)};
        const ssize_t length = recvmsg(socket, &header, flags | MSG_CMSG_CLOEXEC);
        const struct cmsghdr *rights = length < 0 ? NULL : CMSG_FIRSTHDR(&header);

        if (rights != NULL && rights->cmsg_type == SCM_RIGHTS) {
                const size_t received = rights->cmsg_len - CMSG_LEN(0);

                memcpy(list->fds + list->count, CMSG_DATA(rights), received);
                list->count += (unsigned)(received / sizeof(int));
        }
        return length;
}

int fd_store_add(const char *name, struct fd_store_item *take_item)
{
        struct kept *kept = calloc(1, sizeof(*kept)), **link = &fd_store.items;

        if (kept == NULL) {
                descriptors_close(&take_item->descriptors);
                return -ENOMEM;
        }
        snprintf(kept->name, sizeof(kept->name), "%s", name);
        kept->item = *take_item;
        pthread_mutex_lock(&fd_store.lock);
        while (*link != NULL)
                link = &(*link)->next;
        *link = kept;
        pthread_mutex_unlock(&fd_store.lock);
        return 0;
}

union address {
        struct sockaddr any;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
        struct sockaddr_un un;
};

static bool is_bound_to(const struct fd_store_item *item, int type, const void *address)
{
        const struct sockaddr_in *in = address;
        const struct sockaddr_in6 *in6 = address;
        const struct sockaddr_un *un = address;
        const int fd = item->descriptors.count == 1 ? item->descriptors.fds[0] : -1;
        union address bound = {.un = {0}};
        int its_type = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &its_type, &(socklen_t){sizeof(int)}) < 0 ||
            its_type != type || getsockname(fd, &bound.any, &(socklen_t){sizeof(bound)}) < 0 ||
            bound.any.sa_family != un->sun_family)
                return false;
        if (bound.any.sa_family == AF_UNIX)
                return strncmp(bound.un.sun_path, un->sun_path, sizeof(un->sun_path)) == 0;
        if (bound.any.sa_family == AF_INET)
                return bound.in.sin_port == in->sin_port &&
                       bound.in.sin_addr.s_addr == in->sin_addr.s_addr;
        return bound.in6.sin6_port == in6->sin6_port &&
               bound.in6.sin6_scope_id == in6->sin6_scope_id &&
               IN6_ARE_ADDR_EQUAL(&bound.in6.sin6_addr, &in6->sin6_addr);
}

// @name, @address  NULL: any.
static bool take(const char *name, int type, const void *address, struct fd_store_item *out)
{
        bool is_found = false;

        pthread_mutex_lock(&fd_store.lock);
        for (struct kept **link = &fd_store.items; *link != NULL; link = &(*link)->next) {
                struct kept *kept = *link;

                is_found = (name == NULL || strcmp(kept->name, name) == 0) &&
                           (address == NULL || is_bound_to(&kept->item, type, address));
                if (is_found) {
                        *out = kept->item;
                        *link = kept->next;
                        free(kept);
                        break;
                }
        }
        pthread_mutex_unlock(&fd_store.lock);
        return is_found;
}

bool fd_store_take(const char *name, struct fd_store_item *out)
{
        return take(name, 0, NULL, out);
}

int fd_store_take_socket(int type, const void *address)
{
        struct fd_store_item item;

        return take(FD_STORE_SOCKET, type, address, &item) ? item.descriptors.fds[0] : -1;
}

void fd_store_clear(void)
{
        struct fd_store_item item;

        while (take(NULL, 0, NULL, &item))
                descriptors_close(&item.descriptors);
}

void fd_store_give(const struct fd_store_sink *sink, const char *name, const void *bytes,
                   size_t length, int fd)
{
        struct fd_store_item item = {.descriptors = {fd >= 0, {fd}}, .length = length};

        if (length > 0)
                memcpy(item.bytes, bytes, length);
        sink->give(sink->arg, name, &item);
}

static ino_t socket_inode(int fd)
{
        struct stat info;

        return fstat(fd, &info) == 0 && S_ISSOCK(info.st_mode) ? info.st_ino : 0;
}

static bool is_open(const struct offer *offer)
{
        return offer->inode != 0 && socket_inode(offer->fd) == offer->inode;
}

void fd_store_offer_socket(int fd)
{
        pthread_mutex_lock(&fd_store.lock);
        for (unsigned i = 0; i < OFFER_MAX; i++) {
                if (!is_open(&fd_store.offers[i])) {
                        fd_store.offers[i] = (struct offer){fd, socket_inode(fd)};
                        break;
                }
        }
        pthread_mutex_unlock(&fd_store.lock);
}

void fd_store_give_sockets(const struct fd_store_sink *sink)
{
        struct offer offers[OFFER_MAX];

        pthread_mutex_lock(&fd_store.lock);
        memcpy(offers, fd_store.offers, sizeof(offers));
        pthread_mutex_unlock(&fd_store.lock);
        for (unsigned i = 0; i < OFFER_MAX; i++)
                if (is_open(&offers[i]))
                        fd_store_give(sink, FD_STORE_SOCKET, NULL, 0, offers[i].fd);
}

bool fd_store_is_shared(void)
{
        return atomic_load(&fd_store.is_shared);
}

void fd_store_set_shared(bool is_shared)
{
        atomic_store(&fd_store.is_shared, is_shared);
}
