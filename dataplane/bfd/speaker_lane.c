// What lcores and the sockets' thread do alike. The rules of the hot path hold.

#include <time.h>

#include "dataplane/bfd/speaker_internal.h"
#include "dataplane/worker/worker.h"
#include "lictor/units.h"

// The detection time that routers are asked for while the process changes.
#define STRETCHED_US 2000000u
#define RETRY_US     1000u

uint64_t bfd_now_us(void)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (uint64_t)((now.tv_sec * NS_PER_S + now.tv_nsec) / NS_PER_US);
}

static bool is_on_network(const struct bfd_peer *peer, const struct frame_link *link)
{
        return peer->link.ip_version == link->ip_version && peer->link.vlan == link->vlan;
}

bool bfd_peer_has_link(const struct bfd_peer *peer, const struct frame_link *link, uint32_t scope)
{
        return is_on_network(peer, link) && peer->scope == scope &&
               memcmp(peer->link.remote, link->remote, sizeof(link->remote)) == 0 &&
               memcmp(peer->link.local, link->local, sizeof(link->local)) == 0;
}

// Addresses select a session only until the router knows its discriminator (RFC 5881 3).
static const struct bfd_entry *find_entry(const struct bfd_table *table,
                                          const struct bfd_arrival *arrival, uint32_t discriminator)
{
        for (const struct bfd_entry *e = table->entries; e < table->entries + table->count; e++)
                if (discriminator != 0 ? e->peer->discriminator == discriminator &&
                                             is_on_network(e->peer, &arrival->link)
                                       : bfd_peer_has_link(e->peer, &arrival->link, arrival->scope))
                        return e;
        return NULL;
}

static enum bfd_verdict check(const struct bfd_table *table, const struct bfd_arrival *arrival,
                              struct bfd_packet *packet, const struct bfd_entry **entry)
{
        struct bfd_window window;

        // Also with authentication, where RFC 5881 5 leaves the choice: it spares the hash.
        if (arrival->hop_limit != BFD_HOP_LIMIT)
                return BFD_DROP_BAD_TTL;
        if (!bfd_packet_read(arrival->payload, arrival->length, packet))
                return BFD_DROP_MALFORMED;
        *entry = find_entry(table, arrival, packet->your_discriminator);
        if (*entry == NULL)
                return find_entry(table, arrival, 0) != NULL ? BFD_DROP_BAD_DISCRIMINATOR
                                                             : BFD_DROP_NO_SESSION;
        if (packet->your_discriminator == 0 && packet->state > BFD_DOWN)
                return BFD_DROP_BAD_DISCRIMINATOR;
        if (!bfd_packet_verify(&(*entry)->auth, arrival->payload, packet))
                return BFD_DROP_BAD_AUTH;
        __atomic_load(&(*entry)->peer->window, &window, __ATOMIC_RELAXED);
        return bfd_window_admits(window, (*entry)->auth.type, packet) ? BFD_ACCEPTED
                                                                      : BFD_DROP_BAD_SEQUENCE;
}

void bfd_peer_publish(struct bfd_peer *peer, bool is_stretched)
{
        struct bfd_session *s = &peer->session;
        const struct bfd_status last = peer->status;
        const bool has_fallen = last.state == BFD_UP && s->state != BFD_UP;
        struct bfd_status status = {
            .state = s->state,
            .diagnostic = s->diagnostic,
            .remote_state = s->remote_state,
            .remote_diagnostic = s->remote_diagnostic,
            .is_heard = s->remote_discriminator != 0,
            .is_stretched = is_stretched && bfd_session_is_settled(s),
            .fall_diagnostic = has_fallen ? s->diagnostic : last.fall_diagnostic,
        };

        __atomic_store(&peer->status, &status, __ATOMIC_RELAXED);
        __atomic_store(&peer->window, &s->window, __ATOMIC_RELAXED);
        __atomic_store_n(&peer->detection_us, bfd_session_detection_us(s), __ATOMIC_RELAXED);
        counter_add_release(&peer->falls, has_fallen);
}

static uint64_t overloads_of(const struct bfd_speaker *speaker)
{
        uint64_t sum = 0;

        for (size_t i = 0; i < speaker->lane_count; i++)
                sum += counter_read(&speaker->lanes[i].overloads);
        return sum;
}

static void deliver(struct bfd_lane *lane, const struct bfd_entry *entry,
                    const struct bfd_delivery *delivery, uint64_t now_us)
{
        struct bfd_peer *peer = entry->peer;
        const enum bfd_verdict verdict =
            bfd_session_receive(&peer->session, &delivery->packet, entry->auth.type, now_us);

        counter_add(&lane->counts[verdict], 1);
        if (verdict != BFD_ACCEPTED)
                return;
        atomic_store_explicit(&peer->mac, delivery->mac, memory_order_relaxed);
        peer->overloads = overloads_of(lane->speaker);
        bfd_peer_publish(peer, peer->status.is_stretched);
}

static bool post(struct bfd_peer *peer, const struct bfd_delivery *delivery)
{
        unsigned posted;
        bool has_room;

        if (atomic_exchange_explicit(&peer->is_posting, true, memory_order_acquire))
                return false;
        posted = atomic_load_explicit(&peer->posted, memory_order_relaxed);
        has_room =
            posted - atomic_load_explicit(&peer->taken, memory_order_acquire) < BFD_INBOX_SIZE;
        if (has_room) {
                peer->inbox[posted % BFD_INBOX_SIZE] = *delivery;
                atomic_store_explicit(&peer->posted, posted + 1, memory_order_release);
        }
        atomic_store_explicit(&peer->is_posting, false, memory_order_release);
        return has_room;
}

enum bfd_verdict bfd_lane_receive(struct bfd_lane *lane, const struct bfd_arrival *arrival)
{
        struct bfd_delivery delivery = {.mac = arrival->mac};
        const struct bfd_entry *entry;
        enum bfd_verdict verdict =
            check(bfd_table_of(lane->speaker), arrival, &delivery.packet, &entry);

        if (verdict == BFD_ACCEPTED && entry->peer->owner == lane)
                deliver(lane, entry, &delivery, bfd_now_us());
        else if (verdict == BFD_ACCEPTED && !post(entry->peer, &delivery))
                verdict = BFD_DROP_OVERFLOW;
        if (verdict != BFD_ACCEPTED)
                counter_add(&lane->counts[verdict], 1);
        return verdict;
}

static void empty_inbox(struct bfd_lane *lane, const struct bfd_entry *entry, uint64_t now_us)
{
        struct bfd_peer *peer = entry->peer;
        const unsigned posted = atomic_load_explicit(&peer->posted, memory_order_acquire);

        for (unsigned i = atomic_load_explicit(&peer->taken, memory_order_relaxed); i != posted;
             i++) {
                deliver(lane, entry, &peer->inbox[i % BFD_INBOX_SIZE], now_us);
                atomic_store_explicit(&peer->taken, i + 1, memory_order_release);
        }
}

// A multiplier takes effect with the next packet, and leaves the intervals as they are.
static struct bfd_timing stretched(struct bfd_timing timing)
{
        const uint32_t multiplier = STRETCHED_US / timing.desired_tx_us;

        if (multiplier > timing.multiplier)
                timing.multiplier = multiplier < UINT8_MAX ? (uint8_t)multiplier : UINT8_MAX;
        return timing;
}

// A full receive ring loses the router's packets among the questions. Were that taken for the
// router's silence, overload would withdraw one agent after the other.
static void excuse_overload(const struct bfd_lane *lane, struct bfd_peer *peer, uint64_t now_us)
{
        const uint64_t overloads = overloads_of(lane->speaker);

        if (overloads != peer->overloads)
                bfd_session_excuse_silence(&peer->session, now_us);
        peer->overloads = overloads;
}

// A Final and a packet of the schedule may be due together.
static void send_due(const struct bfd_lane *lane, const struct bfd_entry *entry, uint64_t now_us)
{
        struct bfd_peer *peer = entry->peer;
        uint8_t payload[BFD_PACKET_MAX];
        struct bfd_packet packet;

        for (unsigned i = 0; i < 2 && bfd_session_step(&peer->session, now_us, &packet); i++) {
                const size_t length = bfd_packet_write(&packet, &entry->auth, payload);

                if (length == 0 || !lane->send(peer, payload, length, now_us)) {
                        peer->retry_us = now_us + RETRY_US;
                        return;
                }
                bfd_session_sent(&peer->session, &packet, now_us);
        }
}

static uint64_t deadline_us(const struct bfd_peer *peer)
{
        const uint64_t due_us = bfd_session_deadline_us(&peer->session);

        return due_us > peer->retry_us ? due_us : peer->retry_us;
}

uint64_t bfd_lane_run(struct bfd_lane *lane, uint64_t now_us)
{
        const struct bfd_table *table = bfd_table_of(lane->speaker);
        const bool is_stretched =
            atomic_load_explicit(&lane->speaker->is_stretched, memory_order_relaxed);
        uint64_t next_us = BFD_NEVER;

        for (const struct bfd_entry *e = table->entries; e < table->entries + table->count; e++) {
                struct bfd_peer *peer = e->peer;

                if (peer->owner != lane)
                        continue;
                bfd_session_hold(&peer->session,
                                 atomic_load_explicit(&peer->hold, memory_order_relaxed));
                bfd_session_set_timing(&peer->session,
                                       is_stretched ? stretched(e->timing) : e->timing);
                empty_inbox(lane, e, now_us);
                if (now_us >= deadline_us(peer)) {
                        excuse_overload(lane, peer, now_us);
                        send_due(lane, e, now_us);
                }
                bfd_peer_publish(peer, is_stretched);
                if (deadline_us(peer) < next_us)
                        next_us = deadline_us(peer);
        }
        return next_us;
}
