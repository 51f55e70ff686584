// A port's whole life on each card of test_card_models.c.

#include <criterion/criterion.h>
#include <rte_log.h>

#include "dataplane/port/ethdev/device/cards.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/port_ethdev.h"
#include "tests/dataplane/packet/frame_builder.h"
#include "tests/dataplane/port/test_card.h"

// Declares m.
#define EACH_CARD()                                                                                \
        for (const struct card_model *m = card_models; m < card_models + card_model_count; m++)
#define EXPECT(condition)                                                                          \
        cr_expect(condition, "%s: %s; %s", test_card.model->source, #condition, text)

static char text[512];
static const struct port_error error = {text, sizeof(text)};
static struct ethdev_port *port;
static struct port_queue *queue;
static uint64_t now_ms;
static struct announce_timer timer;
static struct ethdev_destination wanted[70];
static size_t wanted_count;

static void start_eal(void)
{
        static const char *const eal[] = {"--no-huge", "--no-pci", "--no-telemetry", "-m", "256"};

        cr_assert_eq(eal_start(eal, ARRAY_LEN(eal), &error), 0, "%s", text);
}

TestSuite(cards, .init = start_eal);

static int try_card(const struct card_model *model, struct ethdev_config config)
{
        int ret;

        ethdev_port_close(port);
        port = NULL;
        text[0] = '\0';
        timer = (struct announce_timer){0};
        test_card_insert(model);
        config.device = TEST_CARD_DEVICE;
        config.queue_max = config.queue_count = config.queue_count != 0 ? config.queue_count : 1;
        wanted[0] = (struct ethdev_destination){.is_ipv4 = true, .udp_port = DNS_PORT};
        wanted[1] = (struct ethdev_destination){.udp_port = DNS_PORT};
        memcpy(wanted[0].address, HOST_IP, 4);
        memcpy(wanted[1].address, HOST_IP6, 16);
        wanted_count = 2;
        ret = ethdev_port_open(&config, &port, &error);
        if (ret < 0)
                return ret;
        queue = ethdev_port_queue(port, 0);
        return ethdev_port_set_filters(port, wanted, wanted_count, &error);
}

static void open_card(const struct card_model *model, struct ethdev_config config)
{
        cr_assert_eq(try_card(model, config), 0, "%s: %s", model->source, text);
}

static const struct card_model *model_of(const char *driver)
{
        const struct card_model *m = card_models;

        while (strcmp(m->driver, driver) != 0)
                m++;
        return m;
}

// What the recovery thread does.
static void keep(uint64_t after_ms)
{
        (void)ethdev_port_keep(port, now_ms += after_ms);
        if (announce_timer_step(&timer, now_ms, ethdev_port_link(port), false) ==
                ANNOUNCE_TIMER_REOPEN &&
            ethdev_port_reopen(port, &error) < 0)
                announce_timer_postpone_card(&timer, now_ms);
        if (ethdev_port_lacks_filters(port))
                EXPECT(ethdev_port_set_filters(port, wanted, wanted_count, &error) == 0);
}

static struct ethdev_status status(void)
{
        struct ethdev_status now;

        ethdev_port_status(port, &now);
        return now;
}

// What a worker does. returns  whether the answer has left, with right checksums.
static bool is_answered(struct build frame)
{
        const struct frame_host host = test_host(false);
        struct port_packet packets[PORT_BURST_MAX], *p = packets;
        struct frame_info info;

        test_card.sent_length = 0;
        (void)test_card_arrive(frame.bytes, frame.length);
        if (port_operations(queue)->receive(queue, packets, PORT_BURST_MAX) != 1)
                return false;
        EXPECT(frame_classify(&host, p->data, p->length, p->capacity, p->checksums, &info) ==
               FRAME_DNS);
        p->length =
            frame_finish_answer(&host, p->data, &info, info.message_length, queue->fills_checksums);
        if (queue->fills_checksums) {
                p->l2_length = (uint8_t)info.l2_length;
                p->l3_length = (uint8_t)info.l3_length;
                p->ip_version = info.ip_version;
        }
        (void)port_operations(queue)->send(queue, p, 1);
        return test_card.sent_length > 0 && checksums_right(test_card.sent, 14);
}

static bool answers(void)
{
        return is_answered(query4("a question of odd length.", 25)) &&
               is_answered(query6("twelve bytes", 12));
}

static void drain(void)
{
        struct port_packet packets[PORT_BURST_MAX];
        unsigned n;

        while ((n = port_operations(queue)->receive(queue, packets, PORT_BURST_MAX)) > 0)
                port_operations(queue)->drop(queue, packets, n);
}

static enum arrival solicit(const uint8_t address[16])
{
        uint8_t frame[86] = {0x33,        0x33,        0xff,        address[13],
                             address[14], address[15], [12] = 0x86, 0xdd};
        const enum arrival arrival = test_card_arrive(frame, sizeof(frame));

        drain();
        return arrival;
}

Test(cards, answer_on_their_vector_paths_by_default_and_with_offloads_on_request)
{
        EACH_CARD()
        {
                struct build unsummed = query4("twelve bytes", 12);
                uint8_t arp[42] = {0xff};

                open_card(m, (struct ethdev_config){.queue_count = 2});
                EXPECT(card_of_driver(m->driver) != NULL);
                EXPECT((test_card.conf.txmode.offloads & m->scalar_tx_offloads) == 0);
                EXPECT((m->rss & RTE_ETH_RSS_NONFRAG_IPV6_UDP &
                        ~test_card.conf.rx_adv_conf.rss_conf.rss_hf) == 0);
                EXPECT(ethdev_port_mtu(port) == (m->true_max_mtu != 0 ? m->true_max_mtu : 1500));
                EXPECT(answers());
                memset(unsummed.bytes + 40, 0, 2);
                EXPECT(is_answered(unsummed));
                EXPECT(port_operations(queue)->send_copies(
                           queue, &(struct port_packet){.data = arp, .length = sizeof(arp)}, 1) ==
                       1);
                EXPECT(solicit(wanted[1].address) ==
                       (m->is_bifurcated ? ARRIVAL_TO_KERNEL : ARRIVAL_QUEUED));

                open_card(m, (struct ethdev_config){.tuning = {.rx_ring = 8192,
                                                               .tx_ring = 64,
                                                               .with_tx_checksum = true,
                                                               .without_rx_checksum = true}});
                EXPECT(queue->fills_checksums ==
                       ((m->tx_offloads & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM) != 0));
                EXPECT(test_card.conf.rxmode.offloads == 0);
                EXPECT(test_card.rx_ring == RTE_MIN(m->ring_max, 8192) &&
                       status().rx_ring == test_card.rx_ring);
                EXPECT(test_card.tx_ring == RTE_MAX(m->ring_min, 64));
                EXPECT(answers());
        }
}

Test(cards, take_frames_of_their_largest_mtu_in_one_piece_and_refuse_a_larger)
{
        static uint8_t frame[TEST_CARD_FRAME];
        struct port_packet packets[PORT_BURST_MAX];

        memcpy(frame, query4("twelve bytes", 12).bytes, 54);
        EACH_CARD()
        {
                const unsigned largest = m->true_max_mtu != 0 ? m->true_max_mtu
                                         : m->max_mtu != 0    ? m->max_mtu
                                                              : m->max_frame - 18;
                const uint16_t mtu = (uint16_t)RTE_MIN(largest, 9000u);

                open_card(m, (struct ethdev_config){.mtu = mtu,
                                                    .tuning = {.rx_ring = 64, .tx_ring = 64}});
                EXPECT(test_card_arrive(frame, mtu + 14u) == ARRIVAL_QUEUED);
                cr_assert_eq(port_operations(queue)->receive(queue, packets, PORT_BURST_MAX), 1);
                EXPECT(packets[0].length == mtu + 14);
                port_operations(queue)->drop(queue, packets, 1);
                if (largest <= 9000)
                        EXPECT(
                            try_card(m, (struct ethdev_config){.mtu = (uint16_t)(largest + 1)}) ==
                                -EINVAL &&
                            strstr(text, "\"mtu\"") != NULL);
        }
}

static void expect_recovery(enum ethdev_fault fault, uint64_t faults)
{
        EXPECT(status().last_fault == fault && status().faults == faults);
        EXPECT(ethdev_port_link(port) == ANNOUNCE_TIMER_UP && answers());
        EXPECT(test_card.is_isolated || solicit(wanted[1].address) == ARRIVAL_QUEUED);
}

Test(cards, answer_again_after_their_events)
{
        EACH_CARD()
        {
                if (m->event == RTE_ETH_EVENT_UNKNOWN)
                        continue;
                open_card(m, (struct ethdev_config){0});
                test_card_raise(m->event);
                EXPECT(!answers());
                keep(100);
                if (m->event == RTE_ETH_EVENT_INTR_RESET) {
                        expect_recovery(ETHDEV_FAULT_RESET, 1);
                        test_card.refuses_reset = true;
                        test_card_raise(m->event);
                        keep(100);
                        expect_recovery(ETHDEV_FAULT_RESET, 2);
                } else if (m->event == RTE_ETH_EVENT_INTR_RMV) {
                        EXPECT(ethdev_port_link(port) == ANNOUNCE_TIMER_GONE &&
                               !test_card.is_started);
                        keep(500);
                        expect_recovery(ETHDEV_FAULT_REMOVED, 1);
                } else {
                        keep(5000);
                        EXPECT(ethdev_port_link(port) == ANNOUNCE_TIMER_DOWN);
                        test_card_raise(RTE_ETH_EVENT_RECOVERY_SUCCESS);
                        keep(100);
                        expect_recovery(ETHDEV_FAULT_NONE, 0);
                        EXPECT(test_card.starts == 1 && test_card.group_count > 0);
                        test_card_raise(m->event);
                        test_card_raise(RTE_ETH_EVENT_RECOVERY_FAILED);
                        keep(100);
                        expect_recovery(ETHDEV_FAULT_RECOVERY_FAILED, 1);
                }
        }
}

// The other half of the second is the driver's.
Test(cards, answer_within_half_a_second_of_their_link_whenever_that_returns)
{
        open_card(model_of("net_iavf"), (struct ethdev_config){0});
        for (unsigned outage = 1; outage <= 12; outage++) {
                test_card.is_pf_down = true;
                test_card_raise(RTE_ETH_EVENT_INTR_RESET);
                for (unsigned step = 0; step < outage; step++)
                        keep(ANNOUNCE_TIMER_STEP_MS);
                EXPECT(ethdev_port_link(port) == ANNOUNCE_TIMER_GONE);
                test_card.is_pf_down = false;
                for (unsigned step = 0; step < 500 / ANNOUNCE_TIMER_STEP_MS; step++)
                        keep(ANNOUNCE_TIMER_STEP_MS);
                expect_recovery(ETHDEV_FAULT_RESET, outage);
        }
}

static void ask_for_seconds(unsigned seconds)
{
        for (unsigned i = 0; i < seconds; i++) {
                (void)answers();
                keep(1000);
        }
}

Test(cards, are_reopened_when_their_queues_stop_without_an_event)
{
        EACH_CARD()
        {
                open_card(m, (struct ethdev_config){0});
                ask_for_seconds(4);
                test_card.is_mute = true;
                ask_for_seconds(3);
                expect_recovery(ETHDEV_FAULT_TX_STALLED, 1);
                test_card.is_clogged = true;
                ask_for_seconds(4);
                expect_recovery(ETHDEV_FAULT_TX_STALLED, 2);
                if (m->lacks_drop_counter)
                        continue;
                test_card.is_deaf = true;
                ask_for_seconds(4);
                expect_recovery(ETHDEV_FAULT_RX_STALLED, 3);
        }
}

// Seconds in which so many frames reach one of two queues, and the card drops others.
static void lose_for_seconds(unsigned seconds, uint16_t index, unsigned arrivals)
{
        const struct build frame = query4("twelve bytes", 12);

        test_card.chosen_queue = index;
        for (unsigned s = 0; s < seconds; s++) {
                for (unsigned i = 0; i < arrivals; i++)
                        (void)test_card_arrive(frame.bytes, frame.length);
                test_card.stats.imissed++;
                for (unsigned i = 0; i < 2; i++) {
                        queue = ethdev_port_queue(port, i);
                        drain();
                }
                keep(1000);
        }
}

Test(cards, are_reopened_for_one_dead_queue_but_not_for_an_idle_one)
{
        open_card(model_of("net_ice"), (struct ethdev_config){.queue_count = 2});
        lose_for_seconds(1, 1, 1);
        lose_for_seconds(5, 0, ETHDEV_RING_DEFAULT);
        EXPECT(status().faults == 0);
        lose_for_seconds(3, 0, 100);
        EXPECT(status().faults == 1 && status().last_fault == ETHDEV_FAULT_RX_STALLED);
        lose_for_seconds(10, 0, 100);
        EXPECT(status().faults == 1);
}

Test(cards, count_their_losses_and_are_not_blamed_for_a_still_lcore_or_a_pulled_cable)
{
        const struct build frame = query4("twelve bytes", 12);

        open_card(model_of("net_ena"), (struct ethdev_config){.tuning.rx_ring = 128});
        for (unsigned i = 1; i <= 1000; i++) {
                (void)test_card_arrive(frame.bytes, frame.length);
                keep(10);
        }
        test_card.stats.rx_nombuf = 2;
        test_card.stats.ierrors = 3;
        test_card.stats.oerrors = 4;
        keep(1000);
        drain();
        test_card.has_no_link = test_card.is_clogged = true;
        ask_for_seconds(5);
        EXPECT(status().faults == 0 && ethdev_port_link(port) == ANNOUNCE_TIMER_DOWN);
        test_card.has_no_link = false;
        // The card's own counters begin anew.
        test_card_raise(RTE_ETH_EVENT_INTR_RESET);
        keep(1000);
        test_card.stats.imissed = 8;
        keep(1000);
        cr_expect_arr_eq(queue->lost, ((uint64_t[]){1000 - 128 + 8, 2, 3, 4}),
                         4 * sizeof(uint64_t));
}

static void want_more(size_t count)
{
        for (; wanted_count < count; wanted_count++)
                wanted[wanted_count] =
                    (struct ethdev_destination){.address = {0xfd, [15] = (uint8_t)wanted_count}};
}

Test(cards, say_when_an_untrusted_vf_has_too_many_groups_and_keep_the_first)
{
        open_card(model_of("net_iavf"), (struct ethdev_config){0});
        want_more(15);
        EXPECT(ethdev_port_set_filters(port, wanted, wanted_count, &error) == 0);
        EXPECT(solicit(wanted[14].address) == ARRIVAL_QUEUED);
        want_more(16);
        EXPECT(ethdev_port_set_filters(port, wanted, wanted_count, &error) < 0 &&
               strstr(text, "trust on") != NULL);
        EXPECT(solicit(wanted[1].address) == ARRIVAL_QUEUED &&
               solicit(wanted[15].address) == ARRIVAL_FILTERED);

        open_card(model_of("net_bnxt"), (struct ethdev_config){0});
        EXPECT(solicit((const uint8_t *)OTHER_IP6) == ARRIVAL_QUEUED);
}

static enum arrival send_to(const char *address, uint8_t protocol, uint16_t to_port, uint16_t vlan)
{
        struct build b = {0};
        enum arrival arrival;

        build_ether(&b, HOST_MAC, CLIENT_MAC, vlan != 0 ? 0x8100 : 0x0800);
        if (vlan != 0)
                build_vlan(&b, vlan, 0x0800);
        build_ipv4(&b, CLIENT_IP, address, protocol);
        build_udp(&b, CLIENT_PORT, to_port);
        arrival = test_card_arrive(b.bytes, b.length);
        drain();
        return arrival;
}

Test(cards, that_are_bifurcated_leave_all_other_traffic_to_the_kernel)
{
        const struct card_model *mlx5 = model_of("mlx5_pci");

        open_card(mlx5, (struct ethdev_config){0});
        EXPECT(!ethdev_port_has_neighbours(port));
        EXPECT(send_to(HOST_IP, IPPROTO_UDP, DNS_PORT, 0) == ARRIVAL_QUEUED);
        EXPECT(send_to(HOST_IP, IPPROTO_TCP, 22, 0) == ARRIVAL_TO_KERNEL);
        EXPECT(send_to(HOST_IP, IPPROTO_TCP, DNS_PORT, 0) == ARRIVAL_TO_KERNEL);
        EXPECT(send_to(HOST_IP, IPPROTO_UDP, 8301, 0) == ARRIVAL_TO_KERNEL);
        EXPECT(send_to(OTHER_IP, IPPROTO_UDP, DNS_PORT, 0) == ARRIVAL_TO_KERNEL);

        wanted[0] =
            (struct ethdev_destination){.address = {10, 99, 0, 3}, .is_ipv4 = true, .vlan = 7};
        EXPECT(ethdev_port_set_filters(port, wanted, 2, &error) == 0 && test_card.flow_count == 2);
        EXPECT(send_to(HOST_IP, IPPROTO_UDP, DNS_PORT, 0) == ARRIVAL_TO_KERNEL);
        EXPECT(send_to(HOST_IP2, IPPROTO_TCP, 80, 7) == ARRIVAL_QUEUED);
        EXPECT(send_to(HOST_IP2, IPPROTO_TCP, 80, 8) == ARRIVAL_TO_KERNEL);
        want_more(70);
        EXPECT(ethdev_port_set_filters(port, wanted, wanted_count, &error) < 0 &&
               strstr(text, "table full") != NULL);
        EXPECT(is_answered(query6("twelve bytes", 12)));

        EXPECT(try_card(mlx5, (struct ethdev_config){.mac = (const uint8_t *)OTHER_MAC}) ==
               -EINVAL);
        open_card(mlx5, (struct ethdev_config){.tuning.without_isolation = true});
        EXPECT(send_to(HOST_IP, IPPROTO_TCP, 22, 0) == ARRIVAL_QUEUED);
}

Test(cards, have_their_warnings_and_errors_kept_for_the_log)
{
        const int type = rte_log_register("test.card");
        struct eal_line line;

        while (eal_take_line(&line))
                ;
        rte_log_set_level((uint32_t)type, RTE_LOG_DEBUG);
        rte_log(RTE_LOG_INFO, (uint32_t)type, "chatter\n");
        rte_log(RTE_LOG_WARNING, (uint32_t)type, "a warning.\n");
        for (unsigned i = 0; i < 40; i++)
                rte_log(RTE_LOG_ERR, (uint32_t)type, "error %u\n", i);
        cr_assert(eal_take_line(&line));
        cr_expect(!line.is_error && strcmp(line.text, "a warning") == 0 && line.lost == 9);
        cr_assert(eal_take_line(&line));
        cr_expect(line.is_error && strcmp(line.text, "error 0") == 0 && line.lost == 0);
}

static void append_line(void *arg, const struct eal_line *line)
{
        char *end = strchr(arg, '\0');

        snprintf(end, sizeof(text) - strlen(arg), "%s|", line->text);
}

Test(cards, hand_over_the_words_of_a_panic_at_once_with_those_before_it)
{
        const int type = rte_log_register("test.card");
        struct eal_line line;

        while (eal_take_line(&line))
                ;
        eal_on_last_words(append_line, text);
        rte_log(RTE_LOG_CRIT, (uint32_t)type, "grave\n");
        cr_expect_str_empty(text);
        rte_log(RTE_LOG_CRIT, (uint32_t)type, "PANIC in f():\n");
        rte_log(RTE_LOG_CRIT, (uint32_t)type, "why\n");
        cr_expect_str_eq(text, "grave|PANIC in f():|why|");
}

Test(devices, are_told_apart_by_their_names)
{
        static const struct {
                const char *device, *name;
                enum device_bus bus;
        } cases[] = {
            {"0000:3b:00.0", "0000:3b:00.0", DEVICE_BUS_PCI},
            {"pci:3B:00.1,mprq_en=1", "0000:3b:00.1", DEVICE_BUS_PCI},
            {"10000:01:00.0", "10000:01:00.0", DEVICE_BUS_PCI},
            {"vmbus:000D3A1E-47DA-000d-3a1e-47da000d3a1e,latency=20",
             "000d3a1e-47da-000d-3a1e-47da000d3a1e", DEVICE_BUS_VMBUS},
            {"net_tap_A,iface=a", "net_tap_A", DEVICE_BUS_VIRTUAL},
            {"0000:3b:00.0_representor_1", "0000:3b:00.0_representor_1", DEVICE_BUS_OTHER},
            {"", "", DEVICE_BUS_OTHER},
        };
        char name[DEVICE_NAME_MAX];

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_expect_eq(device_bus(cases[i].device), cases[i].bus, "%s", cases[i].device);
                cr_expect_str_eq(device_bus_name(cases[i].device, name), cases[i].name);
        }
        cr_expect_null(card_of_driver("net_virtio_user"));
        cr_expect_str_eq(card_of_pci_id(0x8086, 0x1889)->driver, "net_iavf");
        cr_expect_str_eq(card_of_pci_id(0x8086, 0x15c5)->driver, "net_ixgbe_vf");
        cr_expect_str_eq(card_of_pci_id(0x8086, 0x15d1)->driver, "net_ixgbe");
        cr_expect_null(card_of_pci_id(0x10ec, 0x1889));
}
