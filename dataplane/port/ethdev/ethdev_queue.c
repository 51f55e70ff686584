#include "dataplane/port/ethdev/ethdev_queue.h"

#include <linux/if_tun.h>
#include <netinet/in.h>
#include <rte_ethdev.h>
#include <rte_ip.h>
#include <rte_mbuf.h>
#include <rte_net.h>
#include <rte_tcp.h>
#include <rte_udp.h>
#include <string.h>
#include <sys/uio.h>

#include "dataplane/packet/checksum.h"
#include "dataplane/port/ethdev/mbuf_packet.h"

#define SHORTEST_FRAME (RTE_ETHER_MIN_LEN - RTE_ETHER_CRC_LEN)

static struct ethdev_queue *queue_of(struct port_queue *q)
{
        return (struct ethdev_queue *)q;
}

static void count(uint64_t *counter, unsigned n)
{
        __atomic_store_n(counter, *counter + n, __ATOMIC_RELAXED);
}

static unsigned ethdev_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct ethdev_queue *e = queue_of(q);
        struct rte_mbuf *mbufs[PORT_BURST_MAX];
        unsigned received = rte_eth_rx_burst(e->port_id, e->queue_id, mbufs, (uint16_t)n);

        if (received == 0)
                return 0;
        count(&e->progress.received, received);
        for (unsigned i = 0; i < received; i++)
                rte_prefetch0(rte_pktmbuf_mtod(mbufs[i], void *));
        for (unsigned i = 0; i < received; i++) {
                // Failure leaves the chain, of which the classifier then sees the head.
                if (unlikely(mbufs[i]->nb_segs > 1))
                        (void)rte_pktmbuf_linearize(mbufs[i]);
                mbuf_to_packet(mbufs[i], &packets[i]);
        }
        return received;
}

static uint16_t *checksum_field(struct rte_mbuf *m, uint32_t l4_type, uint32_t l4_offset)
{
        if (l4_type == RTE_PTYPE_L4_TCP)
                return rte_pktmbuf_mtod_offset(m, uint16_t *,
                                               l4_offset + offsetof(struct rte_tcp_hdr, cksum));
        if (l4_type == RTE_PTYPE_L4_UDP)
                return rte_pktmbuf_mtod_offset(
                    m, uint16_t *, l4_offset + offsetof(struct rte_udp_hdr, dgram_cksum));
        return NULL;
}

// The length of a TCP segment or UDP datagram without padding, or 0 when it is cut short.
static uint32_t l4_length(const struct rte_mbuf *m, const uint8_t *ip, uint32_t l2_length,
                          uint32_t l4_offset)
{
        const uint32_t l3_length = l4_offset - l2_length;
        const uint32_t whole = ip[0] >> 4 == 4 ? load_be16(ip + 2) : 40u + load_be16(ip + 4);

        return whole < l3_length || whole > m->pkt_len - l2_length ? 0 : whole - l3_length;
}

void ethdev_complete_checksum(struct rte_mbuf *m)
{
        struct rte_net_hdr_lens lengths;
        uint32_t type, l4_offset, length;
        const uint8_t *ip;
        uint16_t *field, raw, sum;

        if ((m->ol_flags & RTE_MBUF_F_RX_L4_CKSUM_MASK) != RTE_MBUF_F_RX_L4_CKSUM_NONE)
                return;
        type = rte_net_get_ptype(m, &lengths, RTE_PTYPE_ALL_MASK) & RTE_PTYPE_L4_MASK;
        l4_offset = (uint32_t)lengths.l2_len + lengths.l3_len;
        field = checksum_field(m, type, l4_offset);
        if (field == NULL || m->data_len < l4_offset + lengths.l4_len)
                return;
        ip = rte_pktmbuf_mtod_offset(m, const uint8_t *, lengths.l2_len);
        length = l4_length(m, ip, lengths.l2_len, l4_offset);
        if (length == 0)
                return;
        *field = 0;
        if (rte_raw_cksum_mbuf(m, l4_offset, length, &raw) < 0)
                return;
        sum = (uint16_t)~checksum_fold(
            raw + checksum_pseudo_header(ip, ip[0] >> 4,
                                         type == RTE_PTYPE_L4_TCP ? IPPROTO_TCP : IPPROTO_UDP,
                                         (uint16_t)length));
        *field = sum == 0 && type == RTE_PTYPE_L4_UDP ? 0xffff : sum;
}

static unsigned ethdev_send(struct port_queue *q, const struct port_packet take_packets[],
                            unsigned n)
{
        struct ethdev_queue *e = queue_of(q);
        struct rte_mbuf *mbufs[PORT_BURST_MAX];
        unsigned sent;

        for (unsigned i = 0; i < n; i++)
                mbufs[i] = mbuf_from_packet(&take_packets[i]);
        sent = rte_eth_tx_burst(e->port_id, e->queue_id, mbufs, (uint16_t)n);
        if (unlikely(sent < n))
                rte_pktmbuf_free_bulk(&mbufs[sent], n - sent);
        return sent;
}

static void ethdev_drop(struct port_queue *q, const struct port_packet take_packets[], unsigned n)
{
        (void)q;
        for (unsigned i = 0; i < n; i++)
                rte_pktmbuf_free(take_packets[i].handle);
}

static bool ethdev_retain(struct port_queue *q, const struct port_packet *packet,
                          struct port_retained *slot)
{
        (void)q;
        slot->packet = *packet;
        return true;
}

static bool ethdev_send_retained(struct port_queue *q, const struct port_retained *slot)
{
        return queue_of(q)->attached->send(q, &slot->packet, 1) == 1;
}

static void ethdev_drop_retained(struct port_queue *q, const struct port_retained *slot)
{
        ethdev_drop(q, &slot->packet, 1);
}

// The packets of the last receive were copied to a port without mbufs: free them first.
static unsigned copying_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct ethdev_queue *e = queue_of(q);
        unsigned received;

        rte_pktmbuf_free_bulk(e->lent, e->lent_count);
        received = ethdev_receive(q, packets, n);
        for (unsigned i = 0; i < received; i++)
                e->lent[i] = packets[i].handle;
        e->lent_count = (uint16_t)received;
        return received;
}

// returns  how many found a buffer.
static unsigned copy_frames(const struct ethdev_queue *e, const struct port_packet frames[],
                            unsigned n, struct rte_mbuf *out[])
{
        unsigned copied = 0;

        for (unsigned i = 0; i < n; i++) {
                const struct port_packet *p = &frames[i];
                struct rte_mbuf *m = rte_pktmbuf_alloc(e->pool);
                uint8_t *data = m == NULL ? NULL : (void *)rte_pktmbuf_append(m, p->length);

                if (data == NULL) {
                        rte_pktmbuf_free(m);
                        continue;
                }
                memcpy(data, p->data, p->length);
                out[copied++] = m;
        }
        return copied;
}

static unsigned copying_send(struct port_queue *q, const struct port_packet take_packets[],
                             unsigned n)
{
        struct ethdev_queue *e = queue_of(q);
        struct rte_mbuf *mbufs[PORT_BURST_MAX];
        const unsigned copied = copy_frames(e, take_packets, n, mbufs);
        const unsigned sent = rte_eth_tx_burst(e->port_id, e->queue_id, mbufs, (uint16_t)copied);

        rte_pktmbuf_free_bulk(&mbufs[sent], copied - sent);
        return sent;
}

// The bonding driver queues LACP's frames until the next burst is sent.
static unsigned lacp_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct rte_mbuf *none = NULL;

        (void)rte_eth_tx_burst(queue_of(q)->port_id, queue_of(q)->queue_id, &none, 0);
        return ethdev_receive(q, packets, n);
}

static unsigned card_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct ethdev_queue *e = queue_of(q);
        const unsigned received = ethdev_receive(q, packets, n);

        count(&e->progress.polls, 1);
        e->backlog = received == n ? e->backlog + received : 0;
        if (unlikely(e->backlog >= e->long_backlog)) {
                e->backlog = 0;
                count(&e->progress.backlogs, 1);
        }
        for (unsigned i = 0; i < received; i++) {
                struct rte_mbuf *m = packets[i].handle;

                // The host's igb driver has the NIC strip the tags of a VF that joins a VLAN.
                if (e->restores_tags && (m->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) != 0 &&
                    rte_vlan_insert(&m) == 0)
                        mbuf_to_packet(m, &packets[i]);
                // Some cards call a datagram without a checksum bad, the 82599 for one.
                if (unlikely(packets[i].checksums.udp == FRAME_CHECKSUM_BAD))
                        packets[i].checksums.udp = FRAME_CHECKSUM_UNKNOWN;
        }
        return received;
}

// Do in software what an answer's flags ask of the card. Its UDP checksum holds the
// pseudo-header's.
static void fill_checksums(struct rte_mbuf *m)
{
        uint8_t *ip = rte_pktmbuf_mtod_offset(m, uint8_t *, m->l2_len), *udp = ip + m->l3_len;
        const uint16_t length = load_be16(udp + offsetof(struct rte_udp_hdr, dgram_len));
        const uint16_t sum = (uint16_t)~checksum_fold(checksum_add(0, udp, length));

        checksum_store(udp + offsetof(struct rte_udp_hdr, dgram_cksum), sum != 0 ? sum : 0xffff);
        if ((m->ol_flags & RTE_MBUF_F_TX_IP_CKSUM) != 0)
                checksum_store(ip + offsetof(struct rte_ipv4_hdr, hdr_checksum),
                               (uint16_t)~checksum_fold(checksum_add(0, ip, m->l3_len)));
        m->ol_flags &= MBUF_BUFFER_FLAGS;
}

// A driver may offer an offload and refuse it for some packets, as ENA's does for IPv6.
static void prepare_offloads(const struct ethdev_queue *e, struct rte_mbuf *mbufs[], unsigned n)
{
        for (unsigned i = 0; i < n; i++) {
                i += rte_eth_tx_prepare(e->port_id, e->queue_id, &mbufs[i], (uint16_t)(n - i));
                if (i < n && (mbufs[i]->ol_flags & RTE_MBUF_F_TX_UDP_CKSUM) != 0)
                        fill_checksums(mbufs[i]);
        }
}

// bnxt's cards need frames of 52 bytes, and only its scalar path pads them.
static void pad(struct rte_mbuf *m)
{
        const uint16_t missing = (uint16_t)(SHORTEST_FRAME - m->pkt_len);
        char *end = rte_pktmbuf_append(m, missing);

        if (end != NULL)
                memset(end, 0, missing);
}

static unsigned card_transmit(struct ethdev_queue *e, struct rte_mbuf *take_mbufs[], unsigned n)
{
        unsigned sent;

        for (unsigned i = 0; i < n; i++)
                if (unlikely(take_mbufs[i]->pkt_len < SHORTEST_FRAME))
                        pad(take_mbufs[i]);
        if (e->base.fills_checksums)
                prepare_offloads(e, take_mbufs, n);
        sent = rte_eth_tx_burst(e->port_id, e->queue_id, take_mbufs, (uint16_t)n);
        count(&e->progress.accepted, sent);
        if (unlikely(sent < n)) {
                count(&e->progress.refused, n - sent);
                rte_pktmbuf_free_bulk(&take_mbufs[sent], n - sent);
        }
        return sent;
}

static unsigned card_send(struct port_queue *q, const struct port_packet take_packets[], unsigned n)
{
        struct rte_mbuf *mbufs[PORT_BURST_MAX];

        for (unsigned i = 0; i < n; i++)
                mbufs[i] = mbuf_from_packet(&take_packets[i]);
        return card_transmit(queue_of(q), mbufs, n);
}

static unsigned card_send_copies(struct port_queue *q, const struct port_packet frames[],
                                 unsigned n)
{
        struct rte_mbuf *mbufs[PORT_BURST_MAX];

        return card_transmit(queue_of(q), mbufs, copy_frames(queue_of(q), frames, n, mbufs));
}

static unsigned tap_send_copies(struct port_queue *q, const struct port_packet frames[], unsigned n)
{
        struct tun_pi header = {0};
        unsigned sent = 0;

        for (unsigned i = 0; i < n; i++) {
                const struct iovec parts[] = {{&header, sizeof(header)},
                                              {frames[i].data, frames[i].length}};

                sent += writev(queue_of(q)->tap_fd, parts, ARRAY_LEN(parts)) > 0;
        }
        return sent;
}

static unsigned tap_send(struct port_queue *q, const struct port_packet take_packets[], unsigned n)
{
        const unsigned sent = tap_send_copies(q, take_packets, n);

        ethdev_drop(q, take_packets, n);
        return sent;
}

// The mbufs are those of the device that went away.
static unsigned detached_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct ethdev_queue *e = queue_of(q);

        (void)packets;
        (void)n;
        rte_pktmbuf_free_bulk(e->lent, e->lent_count);
        e->lent_count = 0;
        return 0;
}

// A copying queue's are no mbufs and have no handle to free.
static unsigned detached_send(struct port_queue *q, const struct port_packet take_packets[],
                              unsigned n)
{
        ethdev_drop(q, take_packets, n);
        return 0;
}

static unsigned detached_send_copies(struct port_queue *q, const struct port_packet frames[],
                                     unsigned n)
{
        (void)q;
        (void)frames;
        (void)n;
        return 0;
}

static bool detached_send_retained(struct port_queue *q, const struct port_retained *slot)
{
        ethdev_drop(q, &slot->packet, 1);
        return false;
}

#define MBUF_OPERATIONS(receive_, send_, send_copies_)                                             \
        {                                                                                          \
                .receive = (receive_), .send = (send_), .send_copies = (send_copies_),             \
                .drop = ethdev_drop, .retain = ethdev_retain,                                      \
                .send_retained = ethdev_send_retained, .drop_retained = ethdev_drop_retained       \
        }

static const struct port_operations ethdev_operations =
    MBUF_OPERATIONS(ethdev_receive, ethdev_send, copying_send);
static const struct port_operations lacp_operations =
    MBUF_OPERATIONS(lacp_receive, ethdev_send, copying_send);
static const struct port_operations card_operations =
    MBUF_OPERATIONS(card_receive, card_send, card_send_copies);
static const struct port_operations tap_operations =
    MBUF_OPERATIONS(ethdev_receive, tap_send, tap_send_copies);

static const struct port_operations detached_operations = {
    .receive = detached_receive,
    .send = detached_send,
    .send_copies = detached_send_copies,
    .drop = ethdev_drop,
    .retain = ethdev_retain,
    .send_retained = detached_send_retained,
    .drop_retained = ethdev_drop_retained,
};

static const struct port_operations copying_operations = {
    .receive = copying_receive,
    .send = copying_send,
};

void ethdev_queue_serve_card(struct ethdev_queue *q, uint16_t rx_ring, bool restores_tags)
{
        q->long_backlog = rx_ring / 4;
        q->restores_tags = restores_tags;
        q->base.operations = q->attached = &card_operations;
}

void ethdev_queue_bypass_tap(struct ethdev_queue *q, int tap_fd)
{
        q->tap_fd = tap_fd;
        q->base.operations = q->attached = &tap_operations;
}

void ethdev_queue_serve_lacp(struct ethdev_queue *q)
{
        q->base.operations = q->attached = &lacp_operations;
}

void ethdev_queue_detach(struct ethdev_queue *q)
{
        __atomic_store_n(&q->base.operations, &detached_operations, __ATOMIC_RELEASE);
}

void ethdev_queue_attach(struct ethdev_queue *q, uint16_t port_id, struct rte_mempool *pool)
{
        q->port_id = port_id;
        q->pool = pool;
        __atomic_store_n(&q->base.operations, q->attached, __ATOMIC_RELEASE);
}

void ethdev_copying_queue_init(struct ethdev_queue *q, uint16_t port_id, uint16_t queue_id,
                               struct rte_mempool *pool)
{
        *q = (struct ethdev_queue){
            .base = {.operations = &copying_operations, .carries_frames = true},
            .attached = &copying_operations,
            .port_id = port_id,
            .queue_id = queue_id,
            .pool = pool,
        };
}

void ethdev_queue_init(struct ethdev_queue *q, uint16_t port_id, uint16_t queue_id,
                       struct rte_mempool *pool, bool fills_checksums)
{
        *q = (struct ethdev_queue){
            .base =
                {
                    .operations = &ethdev_operations,
                    .carries_frames = true,
                    .fills_checksums = fills_checksums,
                },
            .attached = &ethdev_operations,
            .port_id = port_id,
            .queue_id = queue_id,
            .pool = pool,
        };
}
