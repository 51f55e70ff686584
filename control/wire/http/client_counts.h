#ifndef LICTOR_WIRE_HTTP_CLIENT_COUNTS_H
#define LICTOR_WIRE_HTTP_CLIENT_COUNTS_H

#include <stdbool.h>
#include <sys/socket.h>

/** How many connections each client address has open. Control thread. */
struct http_client_counts {
        void *root; /* a search tree of struct http_client_count; zero: nobody */
};

struct http_client_count;

/**
 * Count one more connection of an address, whatever its port.
 * @limit   the most it may have.
 * @out     for http_client_counts_release() when the connection ends; NULL for an address that is
 * neither IPv4 nor IPv6, which is not counted. returns  0, -EUSERS when it has that many already,
 * or -ENOMEM.
 */
int http_client_counts_take(struct http_client_counts *peers, const struct sockaddr *address,
                            unsigned limit, struct http_client_count **out);
/** @take_peer  may be NULL. */
void http_client_counts_release(struct http_client_counts *peers,
                                struct http_client_count *take_peer);

#endif
