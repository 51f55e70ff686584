#ifndef LICTOR_BFD_SESSION_H
#define LICTOR_BFD_SESSION_H

/**
 * One BFD session in asynchronous mode and the active role (RFC 5880 6.8). Pure: the caller passes
 * received packets and a monotonic time in microseconds, and sends what is due.
 */

#include "dataplane/bfd/bfd_packet.h"

#define BFD_SLOW_INTERVAL_US 1000000u /* the shortest while a session is not Up */
#define BFD_NEVER            UINT64_MAX
#define BFD_SAVED_SIZE       60u

struct bfd_timing {
        uint32_t desired_tx_us;
        uint32_t required_rx_us;
        uint8_t multiplier;
};

/* The last sequence number accepted. Eight bytes, so that it can be copied atomically. */
struct bfd_window {
        _Alignas(8) uint32_t sequence;
        uint32_t is_known;
};

struct bfd_session {
        uint8_t state;      /* enum bfd_state; never AdminDown, which routers ignore (RFC 5882) */
        uint8_t diagnostic; /* enum bfd_diagnostic */
        uint8_t remote_state;
        uint8_t remote_diagnostic;
        uint8_t remote_flags;
        bool is_held;    /* Down, whatever the remote system says (6.8.18) */
        bool is_polling; /* until a Final confirms the advertised timing */
        bool owes_final;
        bool has_news; /* the next packet differs from the last, and does not wait */
        uint8_t jitter_percent;
        uint32_t discriminator;
        uint32_t remote_discriminator; /* 0: the remote system is silent */
        struct bfd_timing wanted;      /* for the state Up */
        struct bfd_timing advertised;
        struct bfd_timing effective; /* lags where a change must be confirmed first (6.8.3) */
        struct bfd_timing remote;
        uint32_t sequence; /* of the next packet */
        struct bfd_window window;
        uint64_t sent_us;
        uint64_t heard_us;
        uint64_t detecting_since_us;
        uint64_t random;
};

/** Begin in the state Down. @discriminator  not 0. @seed  of sequence number and jitter. */
void bfd_session_init(struct bfd_session *s, uint32_t discriminator, struct bfd_timing wanted,
                      uint64_t seed);

/** Ask for another timing, which a Poll Sequence negotiates without disturbing the session. */
void bfd_session_set_timing(struct bfd_session *s, struct bfd_timing wanted);

/** Whether the remote system has confirmed the wanted timing, or need not as it is not Up. */
bool bfd_session_is_settled(const struct bfd_session *s);

/** Hold the session Down with a diagnostic; BFD_NO_DIAGNOSTIC lets it come up again. */
void bfd_session_hold(struct bfd_session *s, enum bfd_diagnostic diagnostic);

/** Whether the sequence number of a verified packet may follow the last one (6.7.4). */
bool bfd_window_admits(struct bfd_window window, enum bfd_auth_type type,
                       const struct bfd_packet *packet);

/** Take a packet that was read and verified. One that is not accepted changes nothing. */
enum bfd_verdict bfd_session_receive(struct bfd_session *s, const struct bfd_packet *packet,
                                     enum bfd_auth_type type, uint64_t now_us);

/** The silence after which the remote system counts as gone; 0 before its first packet. */
uint64_t bfd_session_detection_us(const struct bfd_session *s);

/** Begin the detection time anew: the silence so far may be this system's own fault. */
void bfd_session_excuse_silence(struct bfd_session *s, uint64_t now_us);

/**
 * Let time pass. returns  whether a packet is due, which @out then holds. It stays due until
 * bfd_session_sent() is told of it.
 */
bool bfd_session_step(struct bfd_session *s, uint64_t now_us, struct bfd_packet *out);
void bfd_session_sent(struct bfd_session *s, const struct bfd_packet *packet, uint64_t now_us);

/** When the next step is due unless something is received or changed first, or BFD_NEVER. */
uint64_t bfd_session_deadline_us(const struct bfd_session *s);

/** Write a session for another process. Later releases may only add to these bytes. */
void bfd_session_save(const struct bfd_session *s, uint8_t out[BFD_SAVED_SIZE]);

/**
 * Go on with a saved session, whose timers begin anew. @s  initialized; keeps its wanted timing.
 * returns  false, with @s unchanged, for bytes that are no session.
 */
bool bfd_session_restore(struct bfd_session *s, const uint8_t *saved, size_t length,
                         uint64_t now_us);

#endif
