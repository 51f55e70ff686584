#ifndef LICTOR_SHM_PEER_SOCKET_H
#define LICTOR_SHM_PEER_SOCKET_H

/**
 * The UNIX socket on which one peer at a time sets up a shared-memory port, and its thread.
 *
 * The peer's messages are kept with their descriptors. In an upgrade the successor gets the socket
 * and hears them again, so the peer notices nothing and releases share no state of their own.
 */

#include "dataplane/port/handover/fd_store.h"
#include "dataplane/port/port_error.h"

/* Called with the port, by one thread at a time. */
struct peer_protocol {
        const char *name;
        int socket_type;
        /* The length of a message, as far as its first bytes tell. */
        size_t (*length)(const uint8_t *bytes, size_t length);
        /* returns  whether a new peer replaces the present one. NULL: always. */
        bool (*admit)(void *port, int peer);
        /*
         * Take a message, and those of its descriptors that the port needs.
         * @peer    gets the reply once the rings are published; -1: a replay, which does neither.
         * returns  the subject, of which only the last message is kept; negative to hang up.
         */
        int (*hear)(void *port, struct fd_store_item *message, int peer);
        /* Give workers the rings that are ready, where they stand. returns  false to hang up. */
        bool (*publish)(void *port);
        /* Take all rings from the workers, and wait until they have let go. */
        void (*withdraw)(void *port);
        /* Forget the peer, whose rings are withdrawn. Also called before the first. */
        void (*reset)(void *port);
        /* The port closes for good. May be NULL. */
        void (*part)(int peer);
};

struct peer_socket;

/**
 * Listen on a path, in place of a killed program, or connect to it for as long as it takes.
 * returns  0, or a negative errno with the error line written.
 */
int peer_socket_open(const char *path, bool is_client, const struct peer_protocol *protocol,
                     void *port, struct peer_socket **out, const struct port_error *error);
/** NULL is allowed. */
void peer_socket_close(struct peer_socket *take_socket);

/** Send a whole message without waiting. @peer  -1 counts as success. */
bool peer_say(int peer, const void *message, size_t length);

/** Close the descriptor at @place, if any, and put there that of a message, or -1 for NULL. */
void peer_take_descriptor(int *place, struct fd_store_item *message);

#endif
