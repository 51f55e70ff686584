#ifndef CONTROL_DNS_RECURSOR_SERVERS_H
#define CONTROL_DNS_RECURSOR_SERVERS_H

/**
 * The addresses of recursors. A host name is looked up when it is configured, and again in the
 * background while it is used; its last address stays when a look-up fails.
 */

#include "control/base/hosts/lookup.h"
#include "control/base/log/log.h"
#include "control/dns/recursor.h"

struct recursor_server {
        struct recursor_servers *all;
        union name_address address;
        bool has_address;
        char host[256]; /* "": given by its address */
        uint16_t port;
        struct host_lookup *lookup;
        uint64_t refresh_ms;
        struct log_limit warnings;
};

/* Zeroed, with a loop, it is empty. */
struct recursor_servers {
        uv_loop_t *loop;
        const struct log *log;
        struct hosts *hosts; /* not the agent's, whose places the names of checks may fill */
        struct recursor_server *items;
        size_t count;
};

/** Replace the servers. returns  0 or a negative errno, and then nothing has changed. */
int recursor_servers_set(struct recursor_servers *all, const struct recursor_config *config);
/** End their look-ups and free them. */
void recursor_servers_fini(struct recursor_servers *all);

/** Where to ask a server now; NULL when its name has never been found. */
const struct sockaddr *recursor_server_address(struct recursor_server *server);

/** The address of an answer to use: the first of IPv4, or else the first; NULL without any. */
const union name_address *recursor_pick_address(const struct host_answer *answer);

#endif
