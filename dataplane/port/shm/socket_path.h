#ifndef LICTOR_SHM_SOCKET_PATH_H
#define LICTOR_SHM_SOCKET_PATH_H

/** Files of the UNIX sockets that ports use, which stay behind when a program is killed. */

#include "dataplane/port/port_error.h"

/**
 * Tell whether a program has the socket at path open. It notices nothing: a connection would be
 * taken for a peer.
 * returns  1; 0 when there is no socket or only its file; or a negative errno.
 */
int socket_path_is_open(const char *path);

/**
 * Remove the file of a socket that no program has open, so that a port can listen at path. Files of
 * other kinds stay.
 * returns  0 or a negative errno with the error line written, -EADDRINUSE when a program listens.
 */
int socket_path_claim(const char *device, const char *path, const struct port_error *error);

#endif
