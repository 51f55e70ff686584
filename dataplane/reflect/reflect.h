#ifndef LICTOR_REFLECT_H
#define LICTOR_REFLECT_H

/**
 * Answers probes in place, on addresses that are bound to a service: ARP, NDP, ICMP echo, UDP,
 * S-BFD, and TCP without a connection table. Pure; reflector.h runs it on lcores.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dataplane/packet/frame.h"
#include "lictor/siphash.h"

#define REFLECT_BINDING_MAX    4096u
#define REFLECT_SBFD_PORT      7784u
#define REFLECT_COOKIE_EPOCH_S 64u /* a SYN cookie is valid in its epoch and the next */
#define REFLECT_LINE_MAX       16u

enum reflect_state {
        REFLECT_UNKNOWN, /* the agent has not caught up with its cluster */
        REFLECT_UP,
        REFLECT_DRAIN,
        REFLECT_MAINT,
        REFLECT_DOWN,
        REFLECT_STATE_COUNT
};

struct reflect_health {
        uint8_t state;          /* enum reflect_state */
        uint8_t weight_percent; /* 1 to 100 when up, else 0 */
};

/** "up", "drain" and so on. */
const char *reflect_state_name(enum reflect_state state);

/** Write the reply to HAProxy's agent-check, with its newline and no NUL. returns  its length. */
size_t reflect_agent_line(struct reflect_health health, char out[REFLECT_LINE_MAX]);

/* An address and what is answered on it. Ports and a discriminator of 0 are off. */
struct reflect_binding {
        uint8_t address[16]; /* IPv4 in the first four bytes, then zeros */
        uint8_t ip_version;
        uint16_t vlan; /* of the hosts that have it */
        uint16_t tcp_port;
        uint16_t http_port;
        uint16_t agent_port;
        uint16_t udp_port;
        uint32_t sbfd_discriminator;
};

/* Bindings by address. Only their health changes. */
struct reflect_table;

/**
 * @bindings  copied; at most REFLECT_BINDING_MAX, with distinct addresses. Their health is unknown.
 * returns    to be freed with free(); NULL without memory.
 */
struct reflect_table *reflect_table_create(const struct reflect_binding bindings[], size_t count);

/** @index  as given at creation. context  one writer, beside any number of readers. */
void reflect_table_set_health(struct reflect_table *table, size_t index,
                              struct reflect_health health);

/** The number of its bindings. */
size_t reflect_table_count(const struct reflect_table *table);

/**
 * frame_announce() for one binding.
 * @host    any of the port's.
 * returns  0 from the number of bindings on, and on a port without its VLAN.
 */
unsigned reflect_announce(const struct reflect_table *table, size_t index,
                          const struct frame_host *host,
                          struct frame_announcement out[FRAME_ANNOUNCEMENT_MAX]);

enum reflect_verdict {
        REFLECT_ANSWER_NEIGHBOUR,
        REFLECT_ANSWER_ECHO,
        REFLECT_ANSWER_UDP,
        REFLECT_ANSWER_SBFD,
        REFLECT_ANSWER_SYN,
        REFLECT_ANSWER_RESET,
        REFLECT_ANSWER_HTTP,
        REFLECT_ANSWER_AGENT,
        REFLECT_ANSWER_CLOSE,
        REFLECT_DROP_NO_REPLY_DUE, /* bare ACKs and resets */
        REFLECT_DROP_NOT_UP,
        REFLECT_DROP_MALFORMED,
        REFLECT_DROP_BAD_CHECKSUM,
        REFLECT_DROP_BAD_SOURCE,
        REFLECT_DROP_BAD_COOKIE,
        REFLECT_DROP_BAD_DISCRIMINATOR,
        REFLECT_DROP_NOT_A_PROBE, /* it may be a reply, and answering that could start a loop */
        REFLECT_DROP_CLOSED_PORT,
        REFLECT_DROP_UNSUPPORTED, /* fragments, IP options, other protocols */
        REFLECT_DROP_NO_ROOM,     /* in the buffer or in the peer's window */
        REFLECT_DROP_CONFLICT,    /* another station claims the address */
        REFLECT_UNBOUND,          /* not for a bound address */
};

static inline bool reflect_is_answer(enum reflect_verdict verdict)
{
        return verdict <= REFLECT_ANSWER_CLOSE;
}

/** The label for metrics, e.g. "bad_cookie". */
const char *reflect_verdict_name(enum reflect_verdict verdict);

struct reflect_env {
        const struct reflect_table *table;
        const struct frame_host *host;
        const uint8_t *cookie_key; /* LICTOR_SIPHASH_KEY_SIZE secret bytes */
        uint32_t now_s;            /* monotonic */
};

/**
 * Rewrite a probe into its answer; any other frame stays unchanged. Only a peer that returns a SYN
 * cookie gets more bytes than it sent, apart from frame_classify()'s exception for NDP.
 * @length    of the frame, which may be malformed; set to the answer's.
 * @capacity  bytes writable at data, at least *length.
 */
enum reflect_verdict reflect_frame(const struct reflect_env *env, uint8_t *data, uint16_t *length,
                                   uint16_t capacity, struct frame_checksums checksums);

#endif
