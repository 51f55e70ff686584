#ifndef LICTOR_BFD_SPEAKER_H
#define LICTOR_BFD_SPEAKER_H

/**
 * Runs single-hop BFD sessions (RFC 5881): on the lcores of a runtime, or where it has none on
 * kernel sockets, with a thread of their own. An upgrade passes them to the next process.
 *
 * context  the control thread.
 */

#include <arpa/inet.h>
#include <net/if.h>

#include "dataplane/bfd/bfd_session.h"
#include "dataplane/packet/frame_originate.h"
#include "dataplane/port/port_error.h"

#define BFD_PORT        3784u
#define BFD_SESSION_MAX 64u

struct bfd_speaker;
struct runtime;

struct bfd_settings {
        struct frame_link link; /* on sockets a local address of zeros is the kernel's choice */
        char interface[IF_NAMESIZE]; /* on sockets, of link-local addresses; otherwise "" */
        uint8_t port_index;          /* on lcores */
        struct bfd_timing timing;
        struct bfd_auth auth;
};

/* Eight bytes, so that it can be copied atomically. */
struct bfd_status {
        _Alignas(8) uint8_t state; /* enum bfd_state */
        uint8_t diagnostic;
        uint8_t remote_state; /* Down while it is silent */
        uint8_t remote_diagnostic;
        bool is_heard;
        bool is_stretched;       /* the remote system has confirmed bfd_speaker_stretch() */
        uint8_t fall_diagnostic; /* why it last left the state Up */
        uint8_t unused;
};

struct bfd_report {
        struct frame_link link;
        const char *interface;  /* borrowed until the next configuration */
        uint32_t discriminator; /* tells a session from all others, also across reloads */
        struct bfd_status status;
        uint64_t falls; /* times it has left the state Up */
        uint64_t sent;
        uint64_t detection_us;
};

/** One of a link's two addresses as text. returns  out. */
static inline const char *bfd_address_text(const struct frame_link *link, const uint8_t *address,
                                           char out[INET6_ADDRSTRLEN])
{
        return inet_ntop(link->ip_version == 4 ? AF_INET : AF_INET6, address, out,
                         INET6_ADDRSTRLEN);
}

/** Begin without sessions, once the runtime runs. returns  0 or a negative errno. */
int bfd_speaker_create(struct runtime *rt, struct bfd_speaker **out);

/** Fall silent on sockets and leave upgrades. Free it once the lcores have stopped. NULL is
 * allowed. */
void bfd_speaker_stop(struct bfd_speaker *speaker);
void bfd_speaker_destroy(struct bfd_speaker *take_speaker);

/**
 * Replace the sessions, without waiting for those who run them. One whose link stays goes on, and
 * so does one of a predecessor's.
 * @settings  copied; at most BFD_SESSION_MAX.
 * @holds     for each, as for bfd_speaker_hold().
 * returns    0, or a negative errno with the error line written and nothing changed.
 */
int bfd_speaker_configure(struct bfd_speaker *speaker, const struct bfd_settings settings[],
                          const enum bfd_diagnostic holds[], size_t count,
                          const struct port_error *error);

/** Hold a session Down, or with BFD_NO_DIAGNOSTIC no longer. @index  as configured. */
void bfd_speaker_hold(struct bfd_speaker *speaker, size_t index, enum bfd_diagnostic diagnostic);

/** Ask routers for a detection time that outlasts the switch to another process, or no longer. */
void bfd_speaker_stretch(struct bfd_speaker *speaker, bool is_stretched);

/** returns  false from the number of sessions on. */
bool bfd_speaker_report(const struct bfd_speaker *speaker, size_t index, struct bfd_report *out);

/** Packets received with a verdict since the start. */
uint64_t bfd_speaker_count(const struct bfd_speaker *speaker, enum bfd_verdict verdict);

#endif
