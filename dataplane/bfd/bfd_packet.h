#ifndef LICTOR_BFD_PACKET_H
#define LICTOR_BFD_PACKET_H

/** BFD control packets (RFC 5880 4.1) and their keyed SHA-1 section (4.4, 6.7.4). Pure. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BFD_PACKET_SIZE 24u
#define BFD_PACKET_MAX  52u /* with a SHA-1 section */
#define BFD_SECRET_SIZE 20u
#define BFD_KEY_MAX     4u

enum bfd_state { BFD_ADMIN_DOWN, BFD_DOWN, BFD_INIT, BFD_UP };

enum bfd_diagnostic {
        BFD_NO_DIAGNOSTIC = 0,
        BFD_DETECTION_EXPIRED = 1,
        BFD_NEIGHBOUR_DOWN = 3,
        BFD_FORWARDING_RESET = 4,
        BFD_PATH_DOWN = 5,
        BFD_CONCATENATED_PATH_DOWN = 6,
        BFD_ADMINISTRATIVELY_DOWN = 7,
};

enum bfd_flag {
        BFD_POLL = 0x20,
        BFD_FINAL = 0x10,
        BFD_INDEPENDENT = 0x08, /* of the control plane */
        BFD_AUTHENTICATED = 0x04,
        BFD_DEMAND = 0x02,
        BFD_MULTIPOINT = 0x01,
};

struct bfd_packet {
        uint8_t state;      /* enum bfd_state */
        uint8_t diagnostic; /* enum bfd_diagnostic, or any other of five bits */
        uint8_t flags;      /* enum bfd_flag */
        uint8_t multiplier;
        uint32_t my_discriminator;
        uint32_t your_discriminator;
        uint32_t desired_tx_us;
        uint32_t required_rx_us;
        uint32_t sequence; /* of the authentication section */
};

enum bfd_auth_type { BFD_AUTH_NONE = 0, BFD_AUTH_KEYED_SHA1 = 4, BFD_AUTH_METICULOUS_SHA1 = 5 };

struct bfd_key {
        uint8_t id;
        uint8_t secret[BFD_SECRET_SIZE]; /* padded with zeros */
};

struct bfd_auth {
        uint8_t type; /* enum bfd_auth_type */
        uint8_t key_count;
        struct bfd_key keys[BFD_KEY_MAX]; /* the first signs; each is accepted */
        /* The caller's, so that the data plane needs no library for it. Lcores call it. */
        bool (*sha1)(const uint8_t *data, size_t length, uint8_t digest[BFD_SECRET_SIZE]);
};

/* What becomes of a received packet. */
enum bfd_verdict {
        BFD_ACCEPTED,
        BFD_DROP_MALFORMED,
        BFD_DROP_BAD_TTL,
        BFD_DROP_NO_SESSION,
        BFD_DROP_BAD_DISCRIMINATOR,
        BFD_DROP_BAD_AUTH,
        BFD_DROP_BAD_SEQUENCE,
        BFD_DROP_OVERFLOW, /* of a socket's buffer, or on the way to another lcore */
        BFD_VERDICT_COUNT
};

/** Labels for metrics and logs, e.g. "bad_ttl", "init" and "path_down". Any number is allowed. */
const char *bfd_verdict_name(enum bfd_verdict verdict);
const char *bfd_state_name(enum bfd_state state);
const char *bfd_diagnostic_name(unsigned diagnostic);

/**
 * Read the mandatory section of a UDP payload.
 * returns  whether it passes the checks of RFC 5880 6.8.6 that S-BFD has, too.
 */
bool bfd_packet_read(const uint8_t *data, size_t length, struct bfd_packet *out);

/**
 * Check the authentication of a payload that was read into @packet, and set its sequence number.
 * Whether that number is due is the session's to say.
 */
bool bfd_packet_verify(const struct bfd_auth *auth, const uint8_t *data, struct bfd_packet *packet);

/**
 * Write a packet, which asks for no echo packets.
 * @auth    NULL: none, and BFD_PACKET_SIZE bytes at @out suffice; otherwise BFD_PACKET_MAX.
 * returns  its length; 0 if SHA-1 has failed.
 */
size_t bfd_packet_write(const struct bfd_packet *packet, const struct bfd_auth *auth, uint8_t *out);

#endif
