#ifndef LICTOR_HOSTS_ANSWER_H
#define LICTOR_HOSTS_ANSWER_H

// The addresses of a host name, or why there are none. Pure.

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

#define HOST_ADDRESSES_MAX 64u // of one name; further ones are left out

union name_address {
        struct sockaddr any;
        struct sockaddr_in four;
        struct sockaddr_in6 six;
};

struct host_answer {
        int error; // 0 or a negative errno
        uint32_t count;
        union name_address addresses[]; // in the order in which they are to be tried
};

/**
 * Copy an answer.
 * @port    for its addresses.
 * returns  memory to be freed, or NULL without.
 */
struct host_answer *host_answer_copy(const struct host_answer *answer, uint16_t port);

/**
 * Put addresses of IPv4 and IPv6 in turns, beginning with the first one's family, each family in
 * the order it has: when one family's network is down, the second attempt succeeds.
 */
void host_answer_alternate(struct host_answer *answer);

#endif
