#ifndef LICTOR_TEST_CARD_H
#define LICTOR_TEST_CARD_H

/**
 * A driver that plays a card from a table of its limits and habits, and fails the running test
 * when a port breaks one.
 *
 * Distributions do not ship DPDK's headers for drivers. So it takes over a registered ethdev,
 * net_null0: the linker's --wrap gives it the control functions, rte_eth_fp_ops the bursts.
 * Probing, removal and the delivery of events are DPDK's own.
 */

#include <rte_ethdev.h>
#include <stdbool.h>

#define TEST_CARD_DEVICE "net_null0"
#define TEST_CARD_FRAME  9728u

struct card_model {
        const char *driver;
        const char *source; /* below DPDK's drivers/net; 22.11 and 24.11 unless it says otherwise */
        uint64_t rx_offloads, tx_offloads;
        uint64_t scalar_tx_offloads; /* which turn the vector path off */
        uint64_t rss, rss_required;
        uint32_t max_frame;
        uint16_t max_mtu;      /* as reported; 0: not at all */
        uint16_t true_max_mtu; /* 0: the same */
        uint16_t key_size;
        uint16_t ring_min, ring_max, ring_align;
        uint16_t burst_multiple; /* of what its vector path receives */
        uint16_t buffer_unit;    /* to which it rounds buffers down */
        uint16_t shortest_frame; /* that it sends unpadded */
        uint16_t group_max;      /* 0: it has no list of multicast groups */
        enum rte_eth_event_type event;
        bool needs_power_of_two; /* of descriptors, at least on its vector path */
        bool ignores_all_multicast, list_ends_all_multicast;
        bool lacks_mtu_call, needs_mtu_call;
        bool refuses_ipv6_checksum; /* in tx_prepare; unprepared, such packets leave wrong */
        bool rejects_zero_checksum;
        bool lacks_reset, lacks_removal, lacks_drop_counter;
        bool is_bifurcated;
};

extern const struct card_model card_models[];
extern const size_t card_model_count;

/* The card, to be looked at and disturbed. */
extern struct test_card {
        const struct card_model *model;
        struct rte_eth_conf conf;
        struct rte_eth_stats stats;
        uint16_t rx_ring, tx_ring, mtu;
        uint16_t chosen_queue; /* which gets all frames */
        bool has_no_link, refuses_reset;
        bool is_pf_down; /* it can be neither reset nor started */
        /* These end with a reset. */
        bool is_deaf, is_mute, is_clogged, is_half_closed;
        bool is_recovering, is_started, is_isolated, takes_all_multicast;
        unsigned starts, group_count, flow_count;
        uint8_t sent[TEST_CARD_FRAME]; /* the last frame, as it is on the wire */
        unsigned sent_length;
} test_card;

/** Plug in a new card; no port may be open. */
void test_card_insert(const struct card_model *model);

enum arrival { ARRIVAL_QUEUED, ARRIVAL_FILTERED, ARRIVAL_TO_KERNEL, ARRIVAL_LOST };

/** A frame comes from the wire. */
enum arrival test_card_arrive(const void *frame, unsigned length);

/** Raise an event as a driver does. Any but a recovery's success makes the card deaf and mute. */
void test_card_raise(enum rte_eth_event_type event);

#endif
