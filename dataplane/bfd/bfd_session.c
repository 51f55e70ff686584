#include "dataplane/bfd/bfd_session.h"

#include "lictor/bytes.h"
#include "lictor/random.h"

// Intervals are 75 to 90 % of the agreed one: RFC 5880 6.8.7 allows that with any multiplier, and
// it leaves room for a late turn.
#define JITTER_MIN_PERCENT 75u
#define JITTER_MAX_PERCENT 90u

static uint64_t larger(uint64_t a, uint64_t b)
{
        return a > b ? a : b;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
        return a < b ? a : b;
}

static bool is_same_timing(struct bfd_timing a, struct bfd_timing b)
{
        return a.desired_tx_us == b.desired_tx_us && a.required_rx_us == b.required_rx_us &&
               a.multiplier == b.multiplier;
}

// Begin a Poll Sequence if the state calls for another timing than is advertised (6.8.3).
static void advertise(struct bfd_session *s)
{
        struct bfd_timing due = s->wanted;

        if (s->state != BFD_UP)
                due.desired_tx_us = (uint32_t)larger(due.desired_tx_us, BFD_SLOW_INTERVAL_US);
        if (is_same_timing(due, s->advertised))
                return;
        s->advertised = due;
        s->is_polling = s->has_news = true;
        // Until the remote system has confirmed it, either timing must be met.
        if (s->state == BFD_UP) {
                due.desired_tx_us =
                    (uint32_t)smaller(due.desired_tx_us, s->effective.desired_tx_us);
                due.required_rx_us =
                    (uint32_t)larger(due.required_rx_us, s->effective.required_rx_us);
        }
        s->effective = due;
}

// A Final must belong to one Poll Sequence, so the next waits for a packet without that bit.
static void advertise_in_turn(struct bfd_session *s)
{
        if (s->state != BFD_UP || (!s->is_polling && (s->remote_flags & BFD_FINAL) == 0))
                advertise(s);
}

static void enter(struct bfd_session *s, enum bfd_state state, enum bfd_diagnostic diagnostic)
{
        s->state = (uint8_t)state;
        s->diagnostic = (uint8_t)diagnostic;
        s->has_news = true;
        advertise(s);
}

static void forget_remote(struct bfd_session *s)
{
        s->remote_discriminator = 0;
        s->remote_state = BFD_DOWN;
        s->remote_diagnostic = s->remote_flags = 0;
        s->remote.required_rx_us = 1;
}

void bfd_session_init(struct bfd_session *s, uint32_t discriminator, struct bfd_timing wanted,
                      uint64_t seed)
{
        *s = (struct bfd_session){.discriminator = discriminator, .wanted = wanted, .random = seed};
        s->sequence = (uint32_t)random_next(&s->random);
        forget_remote(s);
        enter(s, BFD_DOWN, BFD_NO_DIAGNOSTIC);
        s->is_polling = false;
}

void bfd_session_set_timing(struct bfd_session *s, struct bfd_timing wanted)
{
        s->wanted = wanted;
        advertise_in_turn(s);
}

bool bfd_session_is_settled(const struct bfd_session *s)
{
        return s->state != BFD_UP || (!s->is_polling && is_same_timing(s->advertised, s->wanted));
}

void bfd_session_hold(struct bfd_session *s, enum bfd_diagnostic diagnostic)
{
        s->is_held = diagnostic != BFD_NO_DIAGNOSTIC;
        if (s->is_held && (s->state != BFD_DOWN || s->diagnostic != diagnostic))
                enter(s, BFD_DOWN, diagnostic);
}

bool bfd_window_admits(struct bfd_window window, enum bfd_auth_type type,
                       const struct bfd_packet *packet)
{
        const uint32_t ahead = packet->sequence - window.sequence;

        return type == BFD_AUTH_NONE || !window.is_known ||
               (ahead <= 3u * packet->multiplier && (ahead > 0 || type == BFD_AUTH_KEYED_SHA1));
}

// The state machine of 6.2.
static void follow_remote(struct bfd_session *s)
{
        const enum bfd_state remote = s->remote_state;

        if (s->state == BFD_DOWN) {
                if (remote == BFD_DOWN && !s->is_held)
                        enter(s, BFD_INIT, s->diagnostic);
                else if (remote == BFD_INIT && !s->is_held)
                        enter(s, BFD_UP, BFD_NO_DIAGNOSTIC);
        } else if (remote == BFD_ADMIN_DOWN || (remote == BFD_DOWN && s->state == BFD_UP)) {
                enter(s, BFD_DOWN, BFD_NEIGHBOUR_DOWN);
        } else if (remote != BFD_DOWN && s->state == BFD_INIT) {
                enter(s, BFD_UP, BFD_NO_DIAGNOSTIC);
        }
}

enum bfd_verdict bfd_session_receive(struct bfd_session *s, const struct bfd_packet *packet,
                                     enum bfd_auth_type type, uint64_t now_us)
{
        if (packet->your_discriminator != s->discriminator &&
            (packet->your_discriminator != 0 || packet->state > BFD_DOWN))
                return BFD_DROP_BAD_DISCRIMINATOR;
        if (!bfd_window_admits(s->window, type, packet))
                return BFD_DROP_BAD_SEQUENCE;
        s->window = (struct bfd_window){packet->sequence, type != BFD_AUTH_NONE};
        s->heard_us = s->detecting_since_us = now_us;
        s->has_news |= s->remote_discriminator != packet->my_discriminator;
        s->remote_discriminator = packet->my_discriminator;
        s->remote_state = packet->state;
        s->remote_diagnostic = packet->diagnostic;
        s->remote_flags = packet->flags;
        s->remote =
            (struct bfd_timing){packet->desired_tx_us, packet->required_rx_us, packet->multiplier};
        s->owes_final |= (packet->flags & BFD_POLL) != 0;
        if ((packet->flags & BFD_FINAL) != 0 && s->is_polling) {
                s->is_polling = false;
                s->effective = s->advertised;
        }
        follow_remote(s);
        advertise_in_turn(s);
        return BFD_ACCEPTED;
}

uint64_t bfd_session_detection_us(const struct bfd_session *s)
{
        return s->remote.multiplier * larger(s->effective.required_rx_us, s->remote.desired_tx_us);
}

void bfd_session_excuse_silence(struct bfd_session *s, uint64_t now_us)
{
        s->detecting_since_us = now_us;
}

static uint64_t expiry_us(const struct bfd_session *s)
{
        return s->remote_discriminator != 0 ? s->detecting_since_us + bfd_session_detection_us(s)
                                            : BFD_NEVER;
}

// A remote system that has restarted begins with any sequence number (6.8.1).
static uint64_t window_expiry_us(const struct bfd_session *s)
{
        return s->window.is_known ? s->heard_us + 2 * bfd_session_detection_us(s) : BFD_NEVER;
}

// 6.8.7
static uint64_t transmission_us(const struct bfd_session *s)
{
        const bool is_on_demand = (s->remote_flags & BFD_DEMAND) != 0 && s->state == BFD_UP &&
                                  s->remote_state == BFD_UP && !s->is_polling;

        if (s->owes_final || s->has_news)
                return 0;
        if (is_on_demand || s->remote.required_rx_us == 0)
                return BFD_NEVER;
        return s->sent_us + larger(s->effective.desired_tx_us, s->remote.required_rx_us) *
                                s->jitter_percent / 100;
}

bool bfd_session_step(struct bfd_session *s, uint64_t now_us, struct bfd_packet *out)
{
        if (now_us >= window_expiry_us(s))
                s->window.is_known = false;
        if (now_us >= expiry_us(s)) {
                forget_remote(s);
                if (s->state != BFD_DOWN)
                        enter(s, BFD_DOWN, BFD_DETECTION_EXPIRED);
        }
        if (now_us < transmission_us(s))
                return false;
        *out = (struct bfd_packet){
            .state = s->state,
            .diagnostic = s->diagnostic,
            .flags = BFD_INDEPENDENT,
            .multiplier = s->advertised.multiplier,
            .my_discriminator = s->discriminator,
            .your_discriminator = s->remote_discriminator,
            .desired_tx_us = s->advertised.desired_tx_us,
            .required_rx_us = s->advertised.required_rx_us,
            .sequence = s->sequence,
        };
        if (s->owes_final)
                out->flags |= BFD_FINAL;
        else if (s->is_polling)
                out->flags |= BFD_POLL;
        return true;
}

void bfd_session_sent(struct bfd_session *s, const struct bfd_packet *packet, uint64_t now_us)
{
        s->sequence++;
        // A Final is sent beside the schedule.
        if ((packet->flags & BFD_FINAL) != 0) {
                s->owes_final = false;
                return;
        }
        s->has_news = false;
        s->sent_us = now_us;
        s->jitter_percent =
            (uint8_t)(JITTER_MIN_PERCENT +
                      random_next(&s->random) % (JITTER_MAX_PERCENT - JITTER_MIN_PERCENT + 1));
}

uint64_t bfd_session_deadline_us(const struct bfd_session *s)
{
        return smaller(transmission_us(s), smaller(expiry_us(s), window_expiry_us(s)));
}

// A saved session is single bytes, then words in network byte order.
enum {
        STATE_AT = 0,
        DIAGNOSTIC_AT = 1,
        REMOTE_STATE_AT = 2,
        REMOTE_DIAGNOSTIC_AT = 3,
        REMOTE_FLAGS_AT = 4,
        IS_POLLING_AT = 5,
        OWES_FINAL_AT = 6,
        IS_WINDOW_KNOWN_AT = 7,
        DISCRIMINATOR_AT = 8,
        REMOTE_DISCRIMINATOR_AT = 12,
        SEQUENCE_AT = 16,
        WINDOW_AT = 20,
        ADVERTISED_AT = 24,
        EFFECTIVE_AT = 36,
        REMOTE_AT = 48,
};

static void save_timing(uint8_t *out, struct bfd_timing timing)
{
        store_be32(out, timing.desired_tx_us);
        store_be32(out + 4, timing.required_rx_us);
        store_be32(out + 8, timing.multiplier);
}

static struct bfd_timing saved_timing(const uint8_t *saved)
{
        return (struct bfd_timing){load_be32(saved), load_be32(saved + 4),
                                   (uint8_t)load_be32(saved + 8)};
}

void bfd_session_save(const struct bfd_session *s, uint8_t out[BFD_SAVED_SIZE])
{
        out[STATE_AT] = s->state;
        out[DIAGNOSTIC_AT] = s->diagnostic;
        out[REMOTE_STATE_AT] = s->remote_state;
        out[REMOTE_DIAGNOSTIC_AT] = s->remote_diagnostic;
        out[REMOTE_FLAGS_AT] = s->remote_flags;
        out[IS_POLLING_AT] = s->is_polling;
        out[OWES_FINAL_AT] = s->owes_final;
        out[IS_WINDOW_KNOWN_AT] = (uint8_t)s->window.is_known;
        store_be32(out + DISCRIMINATOR_AT, s->discriminator);
        store_be32(out + REMOTE_DISCRIMINATOR_AT, s->remote_discriminator);
        store_be32(out + SEQUENCE_AT, s->sequence);
        store_be32(out + WINDOW_AT, s->window.sequence);
        save_timing(out + ADVERTISED_AT, s->advertised);
        save_timing(out + EFFECTIVE_AT, s->effective);
        save_timing(out + REMOTE_AT, s->remote);
}

bool bfd_session_restore(struct bfd_session *s, const uint8_t *saved, size_t length,
                         uint64_t now_us)
{
        if (length < BFD_SAVED_SIZE || saved[STATE_AT] < BFD_DOWN || saved[STATE_AT] > BFD_UP ||
            saved[DIAGNOSTIC_AT] > BFD_ADMINISTRATIVELY_DOWN || saved[REMOTE_STATE_AT] > BFD_UP ||
            load_be32(saved + DISCRIMINATOR_AT) == 0 ||
            saved_timing(saved + ADVERTISED_AT).multiplier == 0)
                return false;
        s->state = saved[STATE_AT];
        s->diagnostic = saved[DIAGNOSTIC_AT];
        s->remote_state = saved[REMOTE_STATE_AT];
        s->remote_diagnostic = saved[REMOTE_DIAGNOSTIC_AT];
        s->remote_flags = saved[REMOTE_FLAGS_AT];
        s->is_polling = saved[IS_POLLING_AT] != 0;
        s->owes_final = saved[OWES_FINAL_AT] != 0;
        s->discriminator = load_be32(saved + DISCRIMINATOR_AT);
        s->remote_discriminator = load_be32(saved + REMOTE_DISCRIMINATOR_AT);
        s->sequence = load_be32(saved + SEQUENCE_AT);
        s->window =
            (struct bfd_window){load_be32(saved + WINDOW_AT), saved[IS_WINDOW_KNOWN_AT] != 0};
        s->advertised = saved_timing(saved + ADVERTISED_AT);
        s->effective = saved_timing(saved + EFFECTIVE_AT);
        s->remote = saved_timing(saved + REMOTE_AT);
        s->heard_us = s->detecting_since_us = now_us;
        s->has_news = true;
        advertise_in_turn(s);
        return true;
}
