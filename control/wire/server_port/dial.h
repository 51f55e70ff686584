#ifndef LICTOR_SERVER_PORT_DIAL_H
#define LICTOR_SERVER_PORT_DIAL_H

/**
 * Connecting to another server's port, from this agent's own address.
 *
 * context  the loop's thread.
 */

#include "control/wire/socket/connection.h"

/**
 * As connection_open().
 * @address  "ip:port" or "[ip]:port".
 * returns   NULL for no such address, or when connecting cannot begin; no event follows then.
 */
struct connection *dial_start(uv_loop_t *loop, const char *address,
                              const struct connection_security *security,
                              const struct connection_events *events);

/**
 * Have the connections of this process come from an address, where that can reach the server.
 * @host      numeric; a wildcard leaves the choice to the kernel, as it is at first.
 * @lan, wan  whether that holds for servers of this datacenter, and for those of others.
 */
void dial_set_source(const char *host, bool lan, bool wan);

/** The same for a handle without a socket that another module connects within the datacenter. */
void dial_bind(uv_tcp_t *tcp, const struct sockaddr *to);

/** Read an address of dial_start's form. returns 0 or -EINVAL. */
int dial_address_parse(const char *text, struct sockaddr_storage *out);

#endif
