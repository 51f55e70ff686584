#ifndef LICTOR_HEARTBEAT_BEAT_SENDER_H
#define LICTOR_HEARTBEAT_BEAT_SENDER_H

/** The sending end of `lictor beat`: a grant and a socket. */

#include "control/cli/common/client.h"
#include "lictor/beat.h"

struct beat_sender {
        /* Set by the caller. */
        const char *address; /* instead of the grant's, or NULL */
        size_t check_count;  /* more than one go in a host datagram */
        uint8_t load;
        int fd; /* -1 at first; closed by the caller */
        /* From the last grant. */
        struct lictor_beat beat;
        uint64_t accepted;
        uint64_t ttl_us;
        int port;
        int missing_count; /* checks that the agent no longer has */
        bool has_changed;  /* the grant has, since the last datagram */
};

/** Monotonic time. */
uint64_t beat_sender_now_us(void);

/** Take a grant, the first or a later one. returns  false after saying why not on stderr. */
bool beat_sender_adopt(struct beat_sender *sender, const struct client_reply *reply);

/** Send a datagram. returns  false if this or the one before is known not to have arrived. */
bool beat_sender_send(struct beat_sender *sender, enum lictor_beat_status status);

#endif
