#ifndef LICTOR_HANDOVER_FD_STORE_H
#define LICTOR_HANDOVER_FD_STORE_H

/**
 * What one process passes to its successor in an upgrade: named items with descriptors. Like the
 * descriptor table, it is process-wide. Names and bytes of items are part of the upgrade protocol.
 *
 * context  any thread but a worker.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#define FD_STORE_NAME_MAX  256u
#define FD_STORE_BYTES_MAX 512u
#define FD_STORE_FD_MAX    8u
#define FD_STORE_SOCKET    "socket" /* the name of bound sockets */

struct descriptor_list {
        unsigned count;
        int fds[FD_STORE_FD_MAX]; /* -1: taken */
};

struct fd_store_item {
        struct descriptor_list descriptors;
        size_t length;
        uint8_t bytes[FD_STORE_BYTES_MAX];
};

/* Receives items for a successor; they and their descriptors are borrowed. */
struct fd_store_sink {
        void (*give)(void *arg, const char *name, const struct fd_store_item *item);
        void *arg;
};

/** Close those that were not taken, and empty the list. */
void descriptors_close(struct descriptor_list *list);
/** As recv(), adding the descriptors that come to @list; those beyond its room are closed. */
ssize_t descriptors_receive(int socket, void *bytes, size_t size, int flags,
                            struct descriptor_list *list);

/** Keep a predecessor's item; its descriptors change hands in any case. returns  0 or -ENOMEM. */
int fd_store_add(const char *name, struct fd_store_item *take_item);
/** Take the oldest item of a name. returns  false when there is none. */
bool fd_store_take(const char *name, struct fd_store_item *out);
/** Close what nobody has taken. */
void fd_store_clear(void);

/** Give an item of @length bytes, at most FD_STORE_BYTES_MAX. @fd  -1: none. */
void fd_store_give(const struct fd_store_sink *sink, const char *name, const void *bytes,
                   size_t length, int fd);

/** Take a predecessor's socket of a type that is bound to an address. returns  it, or -1. */
int fd_store_take_socket(int type, const void *address);
/** Note a bound socket for successors. It stays the caller's, who may close it without notice. */
void fd_store_offer_socket(int fd);
/** Give all offered sockets that are still open. */
void fd_store_give_sockets(const struct fd_store_sink *sink);

/**
 * Whether another process has this one's sockets and devices, too. Closing one must then leave it
 * working: no shutdown(), no unlink(), no farewell to a peer.
 */
bool fd_store_is_shared(void);
void fd_store_set_shared(bool is_shared);

#endif
