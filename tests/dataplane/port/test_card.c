#include "tests/dataplane/port/test_card.h"

#include <criterion/criterion.h>
#include <rte_flow.h>
#include <rte_net.h>

#include "dataplane/packet/checksum.h"
#include "lictor/bytes.h"

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
#define WRAP(name, ...)                                                                            \
        __typeof__(name) __wrap_##name, __real_##name;                                             \
        int __wrap_##name(__VA_ARGS__)
#define DEMAND(condition, what)                                                                    \
        cr_expect(condition, "%s: %s (%s)", card->model->driver, what, card->model->source)

// From DPDK's interface for drivers.
struct rte_eth_dev *rte_eth_dev_allocated(const char *name);
int rte_eth_dev_callback_process(struct rte_eth_dev *dev, enum rte_eth_event_type event,
                                 void *detail);

struct rte_flow {
        bool is_used;
        uint16_t vlan, udp_port;
        uint8_t address[16];
        size_t address_length;
};

struct test_card test_card;
static struct test_card *const card = &test_card;
static struct rte_ether_addr groups[4096];
static struct rte_flow flows[64];
static struct rte_mempool *pool;
static struct rte_mbuf *ring[4096];
static unsigned ring_count;
static void **queues;
static bool is_known_all_multicast; // what DPDK believes

void test_card_insert(const struct card_model *model)
{
        *card = (struct test_card){.model = model};
        is_known_all_multicast = false;
}

// What a reset, a recovery and a stop have in common.
static void forget_flows(void)
{
        memset(flows, 0, sizeof(flows));
        card->flow_count = 0;
}

static void reset(void)
{
        forget_flows();
        card->is_deaf = card->is_mute = card->is_clogged = card->is_isolated = false;
        card->takes_all_multicast = is_known_all_multicast = false;
        card->is_half_closed = false;
        card->group_count = card->mtu = 0;
        card->stats = (struct rte_eth_stats){0};
}

static void control_call(void)
{
        DEMAND(!card->is_recovering, "a control call during a recovery");
}

void test_card_raise(enum rte_eth_event_type event)
{
        card->is_recovering = event == RTE_ETH_EVENT_ERR_RECOVERING;
        card->is_deaf = card->is_mute = event != RTE_ETH_EVENT_RECOVERY_SUCCESS;
        card->group_count = 0;
        if (event != RTE_ETH_EVENT_INTR_RMV || card->conf.intr_conf.rmv)
                rte_eth_dev_callback_process(rte_eth_dev_allocated(TEST_CARD_DEVICE), event, NULL);
}

static bool is_steered(const uint8_t *frame)
{
        const bool is_tagged = load_be16(frame + 12) == RTE_ETHER_TYPE_VLAN;
        const uint8_t *ip = frame + (is_tagged ? 18 : 14);
        const bool is_ipv4 = load_be16(ip - 2) == RTE_ETHER_TYPE_IPV4;

        if (!is_ipv4 && load_be16(ip - 2) != RTE_ETHER_TYPE_IPV6)
                return false;
        for (const struct rte_flow *f = flows; f < flows + ARRAY_LEN(flows); f++)
                if (f->is_used && f->address_length == (is_ipv4 ? 4 : 16) &&
                    (f->vlan == 0 || (is_tagged && f->vlan == (load_be16(frame + 14) & 0xfff))) &&
                    memcmp(ip + (is_ipv4 ? 16 : 24), f->address, f->address_length) == 0 &&
                    (f->udp_port == 0 || (ip[is_ipv4 ? 9 : 6] == IPPROTO_UDP &&
                                          load_be16(ip + (is_ipv4 ? 22 : 42)) == f->udp_port)))
                        return true;
        return false;
}

static bool passes_filter(const uint8_t *frame)
{
        bool passes = frame[0] != 0x33 || card->takes_all_multicast;

        for (unsigned i = 0; i < card->group_count; i++)
                passes |= memcmp(&groups[i], frame, 6) == 0;
        return passes;
}

enum arrival test_card_arrive(const void *frame, unsigned length)
{
        const unsigned room = rte_pktmbuf_data_room_size(pool) - RTE_PKTMBUF_HEADROOM;
        const uint8_t *bytes = frame;
        struct rte_mbuf *m;

        if (card->is_isolated && !is_steered(frame))
                return ARRIVAL_TO_KERNEL;
        if (!card->is_isolated && !passes_filter(frame))
                return ARRIVAL_FILTERED;
        if (length > card->mtu + 18u) {
                card->stats.ierrors++;
                return ARRIVAL_LOST;
        }
        if (card->is_deaf || ring_count == card->rx_ring) {
                card->stats.imissed += !card->model->lacks_drop_counter;
                return ARRIVAL_LOST;
        }
        DEMAND(length + 4 <= room - room % RTE_MAX(card->model->buffer_unit, 1u),
               "a frame is split, and scattered receive is off");
        ring[ring_count++] = m = rte_pktmbuf_alloc(pool);
        memcpy(rte_pktmbuf_append(m, (uint16_t)length), frame, length);
        if (card->model->rejects_zero_checksum && bytes[14] == 0x45 && load_be16(bytes + 40) == 0)
                m->ol_flags |= RTE_MBUF_F_RX_L4_CKSUM_BAD;
        return ARRIVAL_QUEUED;
}

static uint16_t receive(void *queue, struct rte_mbuf **out, uint16_t wanted)
{
        const uint16_t n = queue == queues[card->chosen_queue]
                               ? (uint16_t)RTE_MIN((unsigned)wanted, ring_count)
                               : 0;

        if (wanted % RTE_MAX(card->model->burst_multiple, 1) != 0)
                DEMAND(false, "a burst that its vector path rounds down");
        memcpy(out, ring, n * sizeof(struct rte_mbuf *));
        ring_count -= n;
        memmove(ring, ring + n, ring_count * sizeof(struct rte_mbuf *));
        return n;
}

static bool can_sum(const struct rte_mbuf *m)
{
        return !card->model->refuses_ipv6_checksum || (m->ol_flags & RTE_MBUF_F_TX_IPV6) == 0;
}

static uint16_t prepare(void *queue, struct rte_mbuf **mbufs, uint16_t n)
{
        uint16_t i = 0;

        (void)queue;
        while (i < n && can_sum(mbufs[i]) && rte_net_intel_cksum_prepare(mbufs[i]) == 0)
                i++;
        return i;
}

static void put_on_wire(const struct rte_mbuf *m)
{
        uint8_t *ip = card->sent + m->l2_len, *udp = ip + m->l3_len;

        card->sent_length = m->data_len;
        memcpy(card->sent, rte_pktmbuf_mtod(m, void *), m->data_len);
        DEMAND(m->pkt_len >= card->model->shortest_frame, "a frame too short for it");
        if ((m->ol_flags & RTE_MBUF_F_TX_UDP_CKSUM) == 0 || !can_sum(m))
                return;
        DEMAND(card->conf.txmode.offloads & RTE_ETH_TX_OFFLOAD_UDP_CKSUM, "an offload that is off");
        checksum_store(udp + 6, (uint16_t)~rte_raw_cksum(udp, load_be16(udp + 4)));
        if ((m->ol_flags & RTE_MBUF_F_TX_IP_CKSUM) != 0)
                checksum_store(ip + 10, (uint16_t)~rte_raw_cksum(ip, m->l3_len));
}

static uint16_t transmit(void *queue, struct rte_mbuf **mbufs, uint16_t n)
{
        (void)queue;
        if (card->is_clogged)
                return 0;
        for (uint16_t i = 0; i < n && !card->is_mute; i++, card->stats.opackets++)
                put_on_wire(mbufs[i]);
        rte_pktmbuf_free_bulk(mbufs, n);
        return n;
}

WRAP(rte_eth_dev_info_get, uint16_t id, struct rte_eth_dev_info *info)
{
        static const uint32_t flags[] = {0, RTE_ETH_DEV_INTR_RMV};
        const struct card_model *m = card->model;
        const int ret = __real_rte_eth_dev_info_get(id, info);

        info->driver_name = m->driver;
        info->dev_flags = &flags[m->event == RTE_ETH_EVENT_INTR_RMV];
        info->rx_offload_capa = m->rx_offloads;
        info->tx_offload_capa = m->tx_offloads;
        info->flow_type_rss_offloads = m->rss;
        info->hash_key_size = (uint8_t)m->key_size;
        info->max_rx_pktlen = m->max_frame;
        info->max_mtu = m->max_mtu != 0 ? m->max_mtu : UINT16_MAX;
        return card->is_half_closed ? -EIO : ret;
}

WRAP(rte_eth_dev_configure, uint16_t id, uint16_t rx, uint16_t tx, const struct rte_eth_conf *conf)
{
        const struct card_model *m = card->model;
        const struct rte_eth_rss_conf *rss = &conf->rx_adv_conf.rss_conf;

        control_call();
        DEMAND((conf->rxmode.offloads & ~m->rx_offloads) == 0, "a receive offload that it lacks");
        DEMAND((conf->txmode.offloads & ~m->tx_offloads) == 0, "a transmit offload that it lacks");
        DEMAND((rss->rss_hf & ~m->rss) == 0, "a hash that it lacks");
        DEMAND(conf->rxmode.mq_mode == RTE_ETH_MQ_RX_NONE || m->rss != 0, "RSS, which it lacks");
        DEMAND(rx == 1 || (~rss->rss_hf & m->rss_required) == 0, "a hash without what it requires");
        DEMAND(rss->rss_key == NULL || rss->rss_key_len == m->key_size, "a key of the wrong size");
        if (conf->rxmode.mtu > (m->max_mtu != 0 ? m->max_mtu : m->max_frame - 18))
                return -EINVAL;
        card->conf = *conf;
        if (!m->needs_mtu_call)
                card->mtu = (uint16_t)conf->rxmode.mtu;
        return __real_rte_eth_dev_configure(id, rx, tx, &(struct rte_eth_conf){0});
}

static uint16_t adjust(uint16_t count)
{
        const struct card_model *m = card->model;
        const unsigned align = RTE_MAX(m->ring_align, 1u),
                       aligned = (count + align - 1) / align * align;

        return (uint16_t)(aligned > m->ring_max ? m->ring_max
                                                : RTE_MAX(aligned, (unsigned)m->ring_min));
}

WRAP(rte_eth_dev_adjust_nb_rx_tx_desc, uint16_t id, uint16_t *rx, uint16_t *tx)
{
        (void)id;
        *rx = adjust(*rx);
        *tx = adjust(*tx);
        return 0;
}

static uint16_t checked_ring(uint16_t count)
{
        DEMAND(count == adjust(count), "a ring outside its limits");
        DEMAND(!card->model->needs_power_of_two || rte_is_power_of_2(count), "an odd ring");
        return count;
}

WRAP(rte_eth_rx_queue_setup, uint16_t id, uint16_t queue, uint16_t count, unsigned node,
     const struct rte_eth_rxconf *conf, struct rte_mempool *buffers)
{
        card->rx_ring = checked_ring(count);
        DEMAND(rte_mempool_avail_count(buffers) > count, "a pool that cannot fill the ring");
        if (queue == 0)
                pool = buffers;
        return __real_rte_eth_rx_queue_setup(id, queue, count, node, conf, buffers);
}

WRAP(rte_eth_tx_queue_setup, uint16_t id, uint16_t queue, uint16_t count, unsigned node,
     const struct rte_eth_txconf *conf)
{
        card->tx_ring = checked_ring(count);
        return __real_rte_eth_tx_queue_setup(id, queue, count, node, conf);
}

WRAP(rte_eth_dev_set_mtu, uint16_t id, uint16_t mtu)
{
        (void)id;
        DEMAND(!card->is_started, "an MTU for a started device");
        DEMAND(!card->is_isolated, "a change of the kernel's MTU");
        if (card->model->lacks_mtu_call)
                return -ENOTSUP;
        if (card->model->true_max_mtu != 0 && mtu > card->model->true_max_mtu)
                return -EINVAL;
        card->mtu = mtu;
        return 0;
}

WRAP(rte_eth_dev_start, uint16_t id)
{
        struct rte_eth_fp_ops *bursts = &rte_eth_fp_ops[id];
        const int ret = card->is_pf_down ? -EIO : __real_rte_eth_dev_start(id);

        if (ret < 0)
                return ret;
        DEMAND(card->mtu != 0, "no MTU has reached the device");
        queues = bursts->rxq.data;
        bursts->rx_pkt_burst = receive;
        bursts->tx_pkt_burst = transmit;
        bursts->tx_pkt_prepare = prepare;
        card->is_started = true;
        card->starts++;
        return ret;
}

WRAP(rte_eth_dev_stop, uint16_t id)
{
        control_call();
        rte_pktmbuf_free_bulk(ring, ring_count);
        ring_count = 0;
        forget_flows();
        card->is_started = false;
        if (card->model->lacks_removal)
                reset();
        return __real_rte_eth_dev_stop(id);
}

WRAP(rte_eth_dev_reset, uint16_t id)
{
        (void)id;
        if (card->model->lacks_reset)
                return -ENOTSUP;
        // As after iavf_dev_reset, when iavf_dev_init has failed.
        card->is_half_closed = card->refuses_reset || card->is_pf_down;
        if (card->is_half_closed)
                return -EIO;
        reset();
        return 0;
}

WRAP(rte_eth_dev_close, uint16_t id)
{
        DEMAND(!card->is_started, "closing a started device");
        DEMAND(!card->model->lacks_removal, "closing a device that cannot be probed again");
        reset();
        return __real_rte_eth_dev_close(id);
}

WRAP(rte_eth_link_get_nowait, uint16_t id, struct rte_eth_link *link)
{
        (void)id;
        control_call();
        *link = (struct rte_eth_link){.link_speed = 25000, .link_status = !card->has_no_link};
        return 0;
}

WRAP(rte_eth_stats_get, uint16_t id, struct rte_eth_stats *stats)
{
        (void)id;
        control_call();
        *stats = card->stats;
        return 0;
}

WRAP(rte_eth_allmulticast_enable, uint16_t id)
{
        (void)id;
        if (!is_known_all_multicast)
                card->takes_all_multicast = !card->model->ignores_all_multicast;
        is_known_all_multicast = true;
        return 0;
}

WRAP(rte_eth_allmulticast_disable, uint16_t id)
{
        (void)id;
        card->takes_all_multicast = is_known_all_multicast = false;
        return 0;
}

WRAP(rte_eth_dev_set_mc_addr_list, uint16_t id, struct rte_ether_addr *list, uint32_t count)
{
        (void)id;
        control_call();
        if (card->model->group_max == 0)
                return -ENOTSUP;
        if (count > card->model->group_max)
                return -EINVAL;
        memcpy(groups, list, count * sizeof(*list));
        card->group_count = count;
        card->takes_all_multicast &= !card->model->list_ends_all_multicast;
        return 0;
}

WRAP(rte_flow_isolate, uint16_t id, int set, struct rte_flow_error *error)
{
        (void)id;
        (void)error;
        DEMAND(card->model->is_bifurcated && !card->is_started, "isolation");
        card->is_isolated = set != 0;
        return 0;
}

static void read_item(const struct rte_flow_item *item, struct rte_flow *f)
{
        const uint8_t *header = item->spec;

        if (item->type == RTE_FLOW_ITEM_TYPE_VLAN)
                f->vlan = load_be16(header);
        else if (item->type == RTE_FLOW_ITEM_TYPE_UDP)
                f->udp_port = load_be16(header + 2);
        else if (item->type == RTE_FLOW_ITEM_TYPE_IPV4)
                memcpy(f->address, header + 16, f->address_length = 4);
        else if (item->type == RTE_FLOW_ITEM_TYPE_IPV6)
                memcpy(f->address, header + 24, f->address_length = 16);
        else
                DEMAND(item->type == RTE_FLOW_ITEM_TYPE_ETH, "an item that it cannot match");
}

__typeof__(rte_flow_create) __wrap_rte_flow_create;
struct rte_flow *__wrap_rte_flow_create(uint16_t id, const struct rte_flow_attr *attr,
                                        const struct rte_flow_item pattern[],
                                        const struct rte_flow_action actions[],
                                        struct rte_flow_error *error)
{
        const struct rte_flow_action_rss *rss = actions[0].conf;
        struct rte_flow *f = flows;

        (void)id;
        DEMAND(card->is_started && attr->ingress && attr->group == 0, "a rule at the wrong place");
        DEMAND(actions[0].type == RTE_FLOW_ACTION_TYPE_RSS && rss->queue_num > 0 &&
                   (rss->types & ~card->model->rss) == 0,
               "an action that it refuses");
        if (card->flow_count == ARRAY_LEN(flows)) {
                error->message = "table full";
                return NULL;
        }
        while (f->is_used)
                f++;
        *f = (struct rte_flow){.is_used = true};
        for (; pattern->type != RTE_FLOW_ITEM_TYPE_END; pattern++)
                read_item(pattern, f);
        card->flow_count++;
        return f;
}

WRAP(rte_flow_destroy, uint16_t id, struct rte_flow *flow, struct rte_flow_error *error)
{
        (void)id;
        (void)error;
        DEMAND(flow->is_used, "a rule that is gone");
        flow->is_used = false;
        card->flow_count--;
        return 0;
}

WRAP(rte_flow_flush, uint16_t id, struct rte_flow_error *error)
{
        (void)id;
        (void)error;
        forget_flows();
        return 0;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
